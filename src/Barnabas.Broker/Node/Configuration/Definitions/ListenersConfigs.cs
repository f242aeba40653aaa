using static Barnabas.Broker.Configuration.ConfigImportance;
using static Barnabas.Broker.Configuration.ConfigUpdateMode;

namespace Barnabas.Broker.Configuration.Definitions;

/// <summary>Listeners, advertised addresses and connection limits.</summary>
internal static class ListenersConfigs
{
    public static readonly ThemeBuilder Theme = new("Listeners");

    public static readonly ConfigKey<IReadOnlyList<string>> Listeners =
        Theme.List("listeners", High, PerBroker).Default("PLAINTEXT://:9092").DistinctNonEmpty().ActedOn()
            .Doc("Addresses to listen on: NAME://host:port, separated by commas; an empty host means every interface. "
                + "A single node without advertised.listeners defaults to localhost.");

    public static readonly ConfigKey<IReadOnlyList<string>?> AdvertisedListeners =
        Theme.List("advertised.listeners", High).DistinctNonEmpty().ActedOn()
            .Doc("Addresses given to clients, if they differ from listeners.");

    public static readonly ConfigKey<string> ListenerSecurityProtocolMap =
        Theme.String("listener.security.protocol.map", Low, PerBroker)
            .Default("SASL_SSL:SASL_SSL,PLAINTEXT:PLAINTEXT,SSL:SSL,SASL_PLAINTEXT:SASL_PLAINTEXT").ActedOn()
            .Doc("Security protocol of each listener name, as NAME:PROTOCOL pairs.");

    public static readonly ConfigKey<string?> InterBrokerListenerName =
        Theme.String("inter.broker.listener.name", Medium).ActedOn()
            .Doc("Listener for connections between brokers.");

    public static readonly ConfigKey<string> SecurityInterBrokerProtocol =
        Theme.String("security.inter.broker.protocol", Medium).Default("PLAINTEXT")
            .OneOf("PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL").ActedOn()
            .Doc("Security protocol between brokers if inter.broker.listener.name is not set.");

    public static readonly ConfigKey<IReadOnlyList<string>?> ControllerListenerNames =
        Theme.List("controller.listener.names", High).DistinctNonEmpty().Required().ActedOn()
            .Doc("Listeners of the controller quorum; brokers use the first one.");

    public static readonly ConfigKey<string?> ControlPlaneListenerName =
        Theme.String("control.plane.listener.name", High).Only39()
            .Doc("Separate listener for requests from a controller in ZooKeeper mode.");

    public static readonly ConfigKey<IReadOnlyList<string>?> EarlyStartListeners =
        Theme.List("early.start.listeners", High).Distinct().ActedOn()
            .Doc("Listeners that accept connections before the authorizer is ready.");

    public static readonly ConfigKey<int> SocketListenBacklogSize =
        Theme.Int("socket.listen.backlog.size", Medium).Default(50).AtLeast(1).ActedOn()
            .Doc("Connections that may wait to be accepted. Unless it is set, the system's limit applies.");

    public static readonly ConfigKey<int> SocketSendBufferBytes =
        Theme.Int("socket.send.buffer.bytes", High).Default(102_400).ActedOn()
            .Doc("SO_SNDBUF of server sockets; -1 uses the system's default.");

    public static readonly ConfigKey<int> SocketReceiveBufferBytes =
        Theme.Int("socket.receive.buffer.bytes", High).Default(102_400).ActedOn()
            .Doc("SO_RCVBUF of server sockets; -1 uses the system's default.");

    public static readonly ConfigKey<int> SocketRequestMaxBytes =
        Theme.Int("socket.request.max.bytes", High).Default(104_857_600).AtLeast(1).ActedOn()
            .Doc("Largest request accepted; a client that sends a larger one is disconnected.");

    public static readonly ConfigKey<long> SocketConnectionSetupTimeoutMs =
        Theme.Long("socket.connection.setup.timeout.ms", Medium).Default(10_000).ActedOn()
            .Doc("Initial time limit for connecting to another node.");

    public static readonly ConfigKey<long> SocketConnectionSetupTimeoutMaxMs =
        Theme.Long("socket.connection.setup.timeout.max.ms", Medium).Default(30_000).ActedOn()
            .Doc("Longest time limit for connecting to another node, after repeated failures.");

    public static readonly ConfigKey<int> NumNetworkThreads =
        Theme.Int("num.network.threads", High, ClusterWide).Default(3).AtLeast(1)
            .NotNeeded("the broker sizes its network threads itself")
            .Doc("Threads per listener that move data between sockets and the request queue.");

    public static readonly ConfigKey<int> QueuedMaxRequests =
        Theme.Int("queued.max.requests", High).Default(500).AtLeast(1).ActedOn()
            .Doc("Most requests in progress before the broker stops reading more.");

    public static readonly ConfigKey<long> QueuedMaxRequestBytes =
        Theme.Long("queued.max.request.bytes", Medium).Default(-1).ActedOn()
            .Doc("Most bytes of requests in progress before the broker stops reading more; -1 means no limit.");

    public static readonly ConfigKey<int> MaxConnections =
        Theme.Int("max.connections", Medium, ClusterWide).Default(int.MaxValue).AtLeast(0).ActedOn()
            .Doc("Most connections open at a time on this node.");

    public static readonly ConfigKey<int> MaxConnectionsPerIp =
        Theme.Int("max.connections.per.ip", Medium, ClusterWide).Default(int.MaxValue).AtLeast(0).ActedOn()
            .Doc("Most connections open at a time from one address.");

    public static readonly ConfigKey<string> MaxConnectionsPerIpOverrides =
        Theme.String("max.connections.per.ip.overrides", Medium, ClusterWide).Default("").ActedOn()
            .Doc("Exceptions to max.connections.per.ip, as host:count pairs.");

    public static readonly ConfigKey<int> MaxConnectionCreationRate =
        Theme.Int("max.connection.creation.rate", Medium, ClusterWide).Default(int.MaxValue).AtLeast(0).ActedOn()
            .Doc("Most new connections accepted per second.");

    public static readonly ConfigKey<long> ConnectionsMaxIdleMs =
        Theme.Long("connections.max.idle.ms", Medium).Default(600_000).ActedOn()
            .Doc("Close a connection that has been idle for this long.");

    public static readonly ConfigKey<long> ConnectionsMaxReauthMs =
        Theme.Long("connections.max.reauth.ms", Medium).Default(0).ActedOn()
            .Doc("How long a SASL session lasts before it must authenticate again; 0 means no limit.");

    public static readonly ConfigKey<int> ConnectionFailedAuthenticationDelayMs =
        Theme.Int("connection.failed.authentication.delay.ms", Low).Default(100).AtLeast(0).ActedOn()
            .Doc("Delay before a connection is closed after failed authentication.");

    public static readonly ConfigKey<string> HttpListener =
        Theme.String("barnabas.http.listener", Medium).Default("").Internal().ActedOn()
            .Doc("Where the web console, metrics and health checks are served: host:port, https://host:port, or auto (127.0.0.1:9080). Empty for nowhere.");

    public static readonly ConfigKey<string> ConsoleListenerName =
        Theme.String("barnabas.console.listener.name", Low).Default("").Internal().ActedOn()
            .Doc("The Kafka listener through which the web console reaches the brokers. Empty to let it choose.");

    public static readonly ConfigKey<string> ConsoleOpenListenerName =
        Theme.String("barnabas.console.open.listener.name", Medium).Default("").Internal().ActedOn()
            .Doc("Makes the web console as open as this Kafka listener, through which it then reaches the brokers. If empty, other machines need a login and TLS.");

    public static readonly ConfigKey<bool> ConsoleReadOnly =
        Theme.Boolean("barnabas.console.read.only", Low).Default(false).Internal().ActedOn()
            .Doc("Makes this node's web console refuse every change, and its schema registry every change but new schemas.");

    public static readonly ConfigKey<string> ConsoleOidcIssuer =
        Theme.String("barnabas.console.oidc.issuer", Low).Default("").Internal().ActedOn()
            .Doc("The URL of the OpenID Connect provider at which users sign in to a broker's web console. Empty for none.");

    public static readonly ConfigKey<string> ConsoleOidcClientId =
        Theme.String("barnabas.console.oidc.client.id", Low).Default("").Internal().ActedOn()
            .Doc("The id under which the web console is registered at the OpenID Connect provider.");

    public static readonly ConfigKey<string?> ConsoleOidcClientSecret =
        Theme.Password("barnabas.console.oidc.client.secret", Low).Internal().ActedOn()
            .Doc("The web console's secret at the OpenID Connect provider, unless the console is a public client.");

    public static readonly ConfigKey<IReadOnlyList<string>> ConsoleOidcScopes =
        Theme.List("barnabas.console.oidc.scopes", Low).Default("").Internal().ActedOn()
            .Doc("The scopes that the web console requests besides openid. They must yield an access token that the brokers accept.");

    public static readonly ConfigKey<string> ConsolePublicUrl =
        Theme.String("barnabas.console.public.url", Low).Default("").Internal().ActedOn()
            .Doc("The URL at which browsers open the web console. The OpenID Connect provider returns them to /oidc/callback below it.");

    public static readonly ConfigKey<IReadOnlyList<string>> HttpHostNames =
        Theme.List("barnabas.http.host.names", Low).Default("").Internal().ActedOn()
            .Doc("Further host names by which the web console and the schema registry may be called, such as that of a proxy.");

    public static readonly ConfigKey<string> SchemaRegistryListenerName =
        Theme.String("barnabas.schema.registry.listener.name", Medium).Default("").Internal().ActedOn()
            .Doc("Makes the schema registry as open as this Kafka listener, with the same logins. If empty, other machines need a login and TLS.");
}
