using Barnabas.Broker.Checks;
using Barnabas.Broker.Lifecycle;
using Barnabas.Metadata.Images;
using Barnabas.Metadata.Status;
using Barnabas.Network.Sasl;
using Barnabas.Network.Sasl.Jaas;
using Barnabas.Network.Sasl.Scram;
using Barnabas.Network.Serving;
using Barnabas.Protocol.MetadataRecords;
using static Barnabas.Broker.Configuration.Definitions.SaslConfigs;

namespace Barnabas.Broker.Authentication;

/// <summary>
/// Reports that the other brokers would refuse this broker's SCRAM login. Its open sessions go on, so nothing else shows
/// the problem before the next restart. Thread-safe.
/// </summary>
internal sealed class NodeLoginCheck(string listener, ScramHash hash, string user, string password, Func<MetadataImage> image)
{
    /// <summary>The last comparison, which is kept because it costs thousands of hashes.</summary>
    private volatile Comparison? _last;

    /// <summary>Returns null unless the node logs in to other brokers with a SCRAM password.</summary>
    public static NodeLoginCheck? Of(BrokerOptions options, Func<MetadataImage> image)
    {
        if (!options.Configuration.IsBroker || !options.Configuration.ExpectsOtherNodes)
        {
            return null;
        }

        string name = options.Configuration.InterBrokerListenerName;
        var settings = options.Configuration.OfListener(name);
        string mechanism = settings.Text(SaslMechanismInterBrokerProtocol.Name)!;
        if (!settings.Protocol.HasSasl || mechanism is not (SaslMechanisms.ScramSha256 or SaslMechanisms.ScramSha512))
        {
            return null;
        }

        JaasEntry? login = new ListenerSasl(options, name).FindJaas(mechanism);
        if (login?["username"] is not { } user || login["password"] is not { } password || login["tokenauth"] is not null)
        {
            return null;
        }

        return new NodeLoginCheck(name, ScramHash.Of(mechanism), user, password, image);
    }

    public void Run(Inspection inspection)
    {
        MetadataImage current = image();
        if (current.Cluster.Broker(inspection.NodeId) is null)
        {
            // The node has not read the metadata yet.
            return;
        }

        string login = $"Brokers log in to listener {listener} as the user {user}";
        const string Effect = "New connections between brokers fail, as after a restart.";
        if (!current.Scram.Credentials.TryGetValue((user, hash.Code), out UserScramCredentialRecord? stored))
        {
            Problem problem = ProblemKind.NodeLoginInvalid.Of(
                $"{login}, which has no credential for {hash.Mechanism}. {Effect}",
                "Restart no node. Add the user again, with the password in the nodes' files.");
            inspection.Report(problem with { Nodes = [inspection.NodeId] });
        }
        else if (!Accepts(stored))
        {
            Problem problem = ProblemKind.NodeLoginInvalid.Of(
                $"{login}, but with another password than the stored one. {Effect}",
                "Store the password in the nodes' files again. Or put the new password into these nodes' files, and restart them.");
            inspection.Report(problem with { Nodes = [inspection.NodeId], AllowsRestarts = true });
        }
    }

    private bool Accepts(UserScramCredentialRecord stored)
    {
        Comparison? last = _last;
        if (last is null || !ReferenceEquals(last.Stored, stored))
        {
            byte[] salted = hash.SaltedPassword(password, stored.Salt.Span, stored.Iterations);
            last = new Comparison(stored, stored.StoredKey.Span.SequenceEqual(hash.StoredKey(salted)));
            _last = last;
        }

        return last.IsAccepted;
    }

    private sealed record Comparison(UserScramCredentialRecord Stored, bool IsAccepted);
}
