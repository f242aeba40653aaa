using System.Net;
using Barnabas.Broker.Configuration;
using Barnabas.Broker.Configuration.Definitions;
using Barnabas.Broker.Tls;
using Barnabas.Client.Administration;
using Barnabas.Client.Security;
using Barnabas.Metadata.Images;
using Barnabas.Network.Brokers;
using Barnabas.Network.Sasl;
using Barnabas.Network.Security;
using Barnabas.Network.Serving;
using Barnabas.Network.Tls;
using Barnabas.WebConsole.Serving;
using Microsoft.Extensions.Logging.Abstractions;
using static Barnabas.Broker.Configuration.Definitions.TlsConfigs;
using HttpContext = Microsoft.AspNetCore.Http.HttpContext;

namespace Barnabas.WebConsole.Sessions;

/// <summary>The Kafka listener through which the console's users reach the brokers, like any other client. Immutable.</summary>
internal sealed class ConsoleListener(BrokerConfiguration configuration, ClusterImage cluster, Endpoint listener)
{
    private const int CallTimeoutMs = 15_000;

    private static readonly string[] PasswordMechanisms = [SaslMechanisms.ScramSha512, SaslMechanisms.ScramSha256, SaslMechanisms.Plain];

    public int NodeId => configuration.NodeId;

    public string ListenerName => listener.Name;

    public bool HasLogin => Protocol.HasSasl;

    public bool TakesPasswords => HasLogin && Mechanisms.Any();

    private SecurityProtocol Protocol => (SecurityProtocol)listener.SecurityProtocol;

    private ListenerSettings Settings => configuration.OfListener(listener.Name);

    /// <summary>This node if it is a broker, since another one may hang.</summary>
    private IEnumerable<BrokerRegistration> FirstContacts => cluster.Broker(NodeId) is { } own ? [own] : cluster.Brokers.Values;

    private bool IsBetweenBrokers => listener.Name == configuration.InterBrokerListenerName;

    private bool IsAllowed =>
        configuration.Get(KeyOfName(configuration)) is not { Length: > 0 } name || name.Equals(listener.Name, StringComparison.OrdinalIgnoreCase);

    /// <summary>A node that is only a controller knows just the advertised host.</summary>
    private bool IsOnLoopback =>
        HostNames.IsLoopback(configuration.Listeners.FirstOrDefault(bound => bound.Name == listener.Name)?.Host ?? listener.Host);

    private bool TakesTokens => HasLogin && Settings.Get(SaslConfigs.SaslEnabledMechanisms)?.Contains(SaslMechanisms.OAuthBearer) == true;

    private bool Authenticates => HasLogin || NeedsCertificate;

    /// <summary>With SASL, only the key with the listener's prefix counts (KIP-684).</summary>
    private bool NeedsCertificate =>
        Protocol.HasTls
        && (!HasLogin || Settings.NameOf(SslClientAuth.Name) != SslClientAuth.Name)
        && "required".Equals(Settings.Text(SslClientAuth.Name), StringComparison.OrdinalIgnoreCase);

    /// <summary>Lowest first. The console has no certificate to present.</summary>
    private (bool NeedsCertificate, bool IsBetweenBrokers, bool LacksTls) Rank => (NeedsCertificate, IsBetweenBrokers, !Protocol.HasTls);

    /// <summary>A node that is only a controller does not know which mechanisms the brokers offer.</summary>
    private IEnumerable<string> Mechanisms =>
        configuration.IsBroker
            ? PasswordMechanisms.Intersect(Settings.Get(SaslConfigs.SaslEnabledMechanisms) ?? [])
            : PasswordMechanisms;

    /// <summary>
    /// Prefers a listener with passwords: one for clients, and then one with TLS. If clients authenticate in other ways only, an open listener is not used
    /// instead: it is usually the brokers' own, where ANONYMOUS is a super user.
    /// </summary>
    public static ConsoleListener Choose(BrokerConfiguration configuration, ClusterImage cluster, IPAddress peer)
    {
        var (all, allowed) = CandidatesOf(configuration, cluster);
        var withPasswords = Array.FindAll(allowed, static candidate => candidate.TakesPasswords);
        if (BestFor(peer, withPasswords, all) is { } best)
        {
            return best;
        }

        if (ConsoleSignInRules.HasProvider(configuration))
        {
            return ChooseForTokens(configuration, cluster, peer);
        }

        if (withPasswords is [var first, ..])
        {
            throw first.OnlyOnLoopback("passwords");
        }

        if (IsOpen(configuration) && !allowed[0].Authenticates && Array.Find(all, static other => other.Authenticates) is { } secured)
        {
            throw new Refusal(
                $"The listener {secured.ListenerName} has logins, so the console does not use {allowed[0].ListenerName}, which has none. "
                    + $"Name a listener with passwords in {ListenersConfigs.ConsoleOpenListenerName}.",
                HttpStatusCode.Forbidden);
        }

        // A controller also cannot tell whether the brokers' TLS listeners require certificates.
        return all.Any(candidate => candidate.Authenticates || (!configuration.IsBroker && candidate.Protocol.HasTls))
            ? throw new Refusal(
                "The console signs users in by password. Enable SCRAM-SHA-512, SCRAM-SHA-256 or PLAIN on a listener that it may use. "
                    + $"On a broker with OAUTHBEARER, you can set {ListenersConfigs.ConsoleOidcIssuer} instead.",
                HttpStatusCode.Forbidden)
            : allowed.MinBy(static candidate => (candidate.Protocol.HasTls, candidate.IsBetweenBrokers))!;
    }

    /// <summary>The listener for the access tokens of an identity provider, by the same preferences as for passwords.</summary>
    public static ConsoleListener ChooseForTokens(BrokerConfiguration configuration, ClusterImage cluster, IPAddress peer)
    {
        var (all, allowed) = CandidatesOf(configuration, cluster);
        return Array.FindAll(allowed, static candidate => candidate.TakesTokens) is [var first, ..] withTokens
            ? BestFor(peer, withTokens, all) ?? throw first.OnlyOnLoopback("tokens")
            : throw new Refusal(
                $"{ListenersConfigs.ConsoleOidcIssuer} is set, but no listener that the console may use takes tokens. "
                    + $"Add OAUTHBEARER to the {SaslConfigs.SaslEnabledMechanisms} of a listener with SASL.",
                HttpStatusCode.Forbidden);
    }

    /// <summary>Whether the operator has made the console as open as a listener. No other listener is then chosen.</summary>
    public static bool IsOpen(BrokerConfiguration configuration) => configuration.Get(ListenersConfigs.ConsoleOpenListenerName).Length > 0;

    /// <summary>Refuses a peer that may not use the console through this listener.</summary>
    public void CheckPeer(HttpContext http, bool hasTls)
    {
        if (!IsOpen(configuration))
        {
            SiteRules.CheckPeer(http, HasLogin, hasTls);
            return;
        }

        string named = $"The listener {ListenerName} of {ListenersConfigs.ConsoleOpenListenerName}";
        if (IsOnLoopback && !SiteRules.IsLocal(http))
        {
            throw new Refusal($"{named} is bound to loopback, so the console answers only there. Name another listener.", HttpStatusCode.Forbidden);
        }

        if (Protocol.HasTls && !hasTls && !IPAddress.IsLoopback(SiteRules.PeerOf(http)))
        {
            throw new Refusal($"{named} has TLS, so other machines need it too. Begin {HttpAddress.Key} with https://.", HttpStatusCode.Forbidden);
        }
    }

    /// <summary>The mechanisms to try with a password, strongest first.</summary>
    public IEnumerable<SaslOptions> LoginsOf(string user, string password) => Mechanisms.Select(mechanism => mechanism switch
    {
        SaslMechanisms.ScramSha512 => SaslOptions.ScramSha512(user, password),
        SaslMechanisms.ScramSha256 => SaslOptions.ScramSha256(user, password),
        _ => SaslOptions.Plain(user, password),
    });

    public AdminOptions OptionsOf(SaslOptions? login, TimeProvider time) => new()
    {
        BootstrapServers = string.Join(',', FirstContacts.Select(broker => broker.Endpoint(listener.Name)).OfType<Endpoint>()
            .Select(static endpoint => $"{(endpoint.Host.Contains(':') ? $"[{endpoint.Host}]" : endpoint.Host)}:{endpoint.Port}")),
        ClientId = "barnabas-console",
        // The dialer adds TLS.
        SecurityProtocol = HasLogin ? SecurityProtocol.SaslPlaintext : SecurityProtocol.Plaintext,
        Dialer = Protocol.HasTls ? CreateTlsDialer(time) : null,
        Sasl = login,
        RequestTimeoutMs = CallTimeoutMs,
        DefaultApiTimeoutMs = CallTimeoutMs,
        Time = time,
        // Failures are shown to the user.
        Logging = NullLoggerFactory.Instance,
    };

    private static ConfigKey<string> KeyOfName(BrokerConfiguration configuration) =>
        IsOpen(configuration) ? ListenersConfigs.ConsoleOpenListenerName : ListenersConfigs.ConsoleListenerName;

    private static (ConsoleListener[] All, ConsoleListener[] Allowed) CandidatesOf(BrokerConfiguration configuration, ClusterImage cluster)
    {
        var broker = cluster.Broker(configuration.NodeId) ?? cluster.Brokers.Values.MinBy(static other => other.Fenced)
            ?? throw new Refusal("No broker has joined the cluster yet.", HttpStatusCode.ServiceUnavailable);
        ConsoleListener[] all = [.. broker.Endpoints.Select(endpoint => new ConsoleListener(configuration, cluster, endpoint))];
        var key = KeyOfName(configuration);
        return all.Where(static candidate => candidate.IsAllowed).ToArray() is [_, ..] named
            ? (all, named)
            : throw new Refusal($"Broker {broker.Id} has no listener {configuration.Get(key)}. Correct {key}.", HttpStatusCode.ServiceUnavailable);
    }

    private static ConsoleListener? BestFor(IPAddress peer, ConsoleListener[] candidates, ConsoleListener[] all) =>
        candidates.Where(candidate => IPAddress.IsLoopback(peer) || !candidate.IsPrivateAmong(all)).MinBy(static candidate => candidate.Rank);

    private Refusal OnlyOnLoopback(string credentials) => new(
        $"The listener {ListenerName} is bound to loopback, so the console takes its {credentials} only there. "
            + "Use an SSH tunnel, or name the listener in barnabas.console.listener.name.",
        HttpStatusCode.Forbidden);

    /// <summary>
    /// Whether the operator has kept this listener's passwords, which may be weak, from the network. If no other logins
    /// could have been meant for a console on the network, its address counts as consent, as naming the listener does.
    /// </summary>
    private bool IsPrivateAmong(ConsoleListener[] all) =>
        IsOnLoopback
        && configuration.Get(KeyOfName(configuration)).Length == 0
        && all.Any(other => !other.IsOnLoopback && (other.Authenticates || IsBetweenBrokers));

    /// <summary>Trusts what the node trusts, but never presents the node's certificate, which would give users the node's permissions.</summary>
    private TlsDialer CreateTlsDialer(TimeProvider time)
    {
        var settings = ListenerTls.SettingsOf(Settings);
        var client = new TlsClient(settings, identity: null, TlsTrust.Load(settings));
        return new(new SocketDialer(time), Current, time);

        // A session can outlive an authority.
        TlsClient Current()
        {
            try
            {
                if (configuration.Get(SslReloadIntervalMs) > 0)
                {
                    client = new TlsClient(settings, identity: null, TlsTrust.Load(settings));
                }
            }
            catch (SettingException)
            {
                // The former trust stays, as it does for the listeners, which log the reason.
            }

            return client;
        }
    }
}
