using System.Net;
using Barnabas.Broker.Configuration;
using Barnabas.Broker.Tls;
using Barnabas.Network.Security;
using Barnabas.Network.Serving;
using Barnabas.Network.Tls;
using static Barnabas.Broker.Configuration.Definitions.ListenersConfigs;

namespace Barnabas.Broker.Http;

/// <summary>The Kafka listeners whose logins the schema registry accepts, and from where it accepts them. Immutable.</summary>
internal sealed class RegistryListeners
{
    private readonly NodeTls _tls;
    private readonly ListenerEndpoint? _withCertificates;

    public RegistryListeners(BrokerConfiguration configuration, NodeTls tls)
    {
        (Configuration, _tls) = (configuration, tls);
        ListenerEndpoint[] open =
        [
            .. ProtectiveSettings.FixedListeners(configuration.WithListenersOfFile()).UnionBy(configuration.Listeners, static listener => listener.Name)
                .Where(listener => !configuration.ControllerListenerNames.Contains(listener.Name)),
        ];
        Chosen = Name is null ? Choose(open) : Array.FindAll(open, listener => listener.Name.Equals(Name, StringComparison.OrdinalIgnoreCase));
        _withCertificates = Array.Find(Chosen, listener => ClientAuthOf(listener) != ClientAuth.None);
    }

    public BrokerConfiguration Configuration { get; }

    public ListenerEndpoint[] Chosen { get; }

    /// <summary>Judges the certificates of the registry's clients; null if they need not be asked for one.</summary>
    public TlsServer? CertificateCheck => _withCertificates is null ? null : _tls.Of(_withCertificates.Name).Server;

    private string? Name => Configuration.SchemaRegistryListenerName is { Length: > 0 } name ? name : null;

    /// <summary>A listener on loopback may have weak logins, because no other machine can reach it.</summary>
    public ListenerEndpoint[] OpenTo(IPAddress peer) => IPAddress.IsLoopback(peer) ? Chosen : Array.FindAll(Chosen, static listener => !IsOnLoopback(listener));

    /// <summary>Who the listener's TLS would take the client for; null if it would refuse the connection.</summary>
    public KafkaPrincipal? PrincipalByTls(ListenerEndpoint listener, HttpCall call) =>
        (listener == _withCertificates ? call.Certified : null) ?? (ClientAuthOf(listener) == ClientAuth.Required ? null : KafkaPrincipal.Anonymous);

    /// <summary>Why the registry does not answer on this connection, whatever the credentials; null if it does.</summary>
    public string? ErrorOf(HttpCall call)
    {
        if (Name is not null && Chosen is [])
        {
            return $"Broker {Configuration.NodeId} has no listener {Name} for clients. Correct {SchemaRegistryListenerName}.";
        }

        bool isLocal = IPAddress.IsLoopback(call.Peer);
        if (Name is null)
        {
            bool hasLogin = Array.Exists(Chosen, Authenticates) || (call.Certified is not null && call.Certified != KafkaPrincipal.Anonymous);
            string opening =
                $"set {SchemaRegistryListenerName} to the Kafka listener that it should be as open as, such as {Chosen.FirstOrDefault()?.Name}";
            return !hasLogin && (!isLocal || call.IsProxied)
                    ? $"This cluster has no logins, so its schema registry answers only on loopback. For other machines, {opening}."
                : !isLocal && !call.HasTls ? $"Other machines need TLS for the schema registry. Begin barnabas.http.listener with https://, or {opening}."
                : !isLocal && OpenTo(call.Peer) is []
                    ? $"The listeners whose logins the schema registry accepts are bound to loopback, so it answers only there. "
                        + $"Name another one in {SchemaRegistryListenerName}."
                : null;
        }

        return isLocal ? null
            : IsOnLoopback(Chosen[0]) ? $"The listener {Name} of {SchemaRegistryListenerName} is bound to loopback, so the schema registry answers only there."
            : Chosen[0].SecurityProtocol.HasTls && !call.HasTls
                ? $"The listener {Name} of {SchemaRegistryListenerName} has TLS, so other machines need it too. Begin barnabas.http.listener with https://."
            : null;
    }

    private static bool IsOnLoopback(ListenerEndpoint listener) => HostNames.IsLoopback(listener.Host);

    /// <summary>If any listener authenticates, an open one does not count: it is usually the brokers' own, where ANONYMOUS is a super user.</summary>
    private ListenerEndpoint[] Choose(ListenerEndpoint[] open)
    {
        var chosen = Prefer(open, Authenticates);
        chosen = Prefer(chosen, listener => listener.Name.Equals(Configuration.ConsoleListenerName, StringComparison.OrdinalIgnoreCase));
        return Prefer(chosen, listener => listener.Name != Configuration.InterBrokerListenerName);

        static ListenerEndpoint[] Prefer(ListenerEndpoint[] all, Predicate<ListenerEndpoint> better) => Array.FindAll(all, better) is [_, ..] some ? some : all;
    }

    private bool Authenticates(ListenerEndpoint listener) => listener.SecurityProtocol.HasSasl || ClientAuthOf(listener) == ClientAuth.Required;

    private ClientAuth ClientAuthOf(ListenerEndpoint listener) => listener.SecurityProtocol.HasTls ? _tls.Of(listener.Name).ClientAuth : ClientAuth.None;
}
