using Barnabas.Broker.Checks;
using Barnabas.Broker.Configuration;
using Barnabas.Broker.Lifecycle;
using Barnabas.Metadata.Images;
using Barnabas.Metadata.Status;
using Barnabas.Network.Sasl.Scram;
using Barnabas.Protocol.MetadataRecords;

namespace Barnabas.Broker.Authentication;

/// <summary>
/// Reports that the other brokers would refuse this broker's SCRAM login. Its open sessions go on, so nothing else shows
/// the problem before the next restart. Thread-safe.
/// </summary>
internal sealed class NodeLoginCheck(BrokerConfiguration node, ScramHash hash, string user, string password, Func<MetadataImage> image)
{
    /// <summary>The last comparison, which is kept because it costs thousands of hashes.</summary>
    private volatile Comparison? _last;

    /// <summary>Returns null unless the node logs in to other brokers with a SCRAM password.</summary>
    public static NodeLoginCheck? Of(BrokerOptions options, Func<MetadataImage> image)
    {
        BrokerConfiguration node = options.Configuration;
        if (!node.IsBroker || new ListenerSasl(options, node.InterBrokerListenerName).FindScramLogin() is not var (mechanism, login))
        {
            return null;
        }

        if (login["username"] is not { } user || login["password"] is not { } password || login["tokenauth"] is not null)
        {
            return null;
        }

        return new NodeLoginCheck(node, ScramHash.Of(mechanism), user, password, image);
    }

    public void Run(Inspection inspection)
    {
        MetadataImage current = image();
        bool hasMetadata = current.Cluster.Broker(inspection.NodeId) is not null;
        if (!hasMetadata || !ListenerSasl.HasPeers(node, current.Cluster))
        {
            return;
        }

        string login = $"Brokers log in to listener {node.InterBrokerListenerName} as the user {user}";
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
