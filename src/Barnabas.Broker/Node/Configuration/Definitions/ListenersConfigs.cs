using static Barnabas.Broker.Configuration.ConfigImportance;
using static Barnabas.Broker.Configuration.ConfigUpdateMode;
using static Barnabas.Broker.Configuration.Definitions.Declare;

namespace Barnabas.Broker.Configuration.Definitions;

/// <summary>Listeners, advertised addresses and connection limits.</summary>
internal static class ListenersConfigs
{
    public static IReadOnlyList<ConfigDefinition> All { get; } =
    [
        List("listeners", High, PerBroker).Default("PLAINTEXT://:9092").DistinctNonEmpty().ActedOn()
            .Doc("Addresses to listen on: NAME://host:port, separated by commas; an empty host means every interface."),
        List("advertised.listeners", High).DistinctNonEmpty().ActedOn()
            .Doc("Addresses given to clients, if they differ from listeners."),
        String("listener.security.protocol.map", Low, PerBroker)
            .Default("SASL_SSL:SASL_SSL,PLAINTEXT:PLAINTEXT,SSL:SSL,SASL_PLAINTEXT:SASL_PLAINTEXT").ActedOn()
            .Doc("Security protocol of each listener name, as NAME:PROTOCOL pairs."),
        String("inter.broker.listener.name", Medium).ActedOn()
            .Doc("Listener for connections between brokers."),
        String("security.inter.broker.protocol", Medium).Default("PLAINTEXT").OneOf("PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL").ActedOn()
            .Doc("Security protocol between brokers if inter.broker.listener.name is not set."),
        List("controller.listener.names", High).DistinctNonEmpty().Required().ActedOn()
            .Doc("Listeners of the controller quorum; brokers use the first one."),
        String("control.plane.listener.name", High).Only39()
            .Doc("Separate listener for requests from a controller in ZooKeeper mode."),
        List("early.start.listeners", High).Distinct().ActedOn()
            .Doc("Listeners that accept connections before the authorizer is ready."),
        Int("socket.listen.backlog.size", Medium).Default(50).AtLeast(1).ActedOn()
            .Doc("Connections that may wait to be accepted."),
        Int("socket.send.buffer.bytes", High).Default(102_400).ActedOn()
            .Doc("SO_SNDBUF of server sockets; -1 uses the system's default."),
        Int("socket.receive.buffer.bytes", High).Default(102_400).ActedOn()
            .Doc("SO_RCVBUF of server sockets; -1 uses the system's default."),
        Int("socket.request.max.bytes", High).Default(104_857_600).AtLeast(1).ActedOn()
            .Doc("Largest request accepted; a client that sends a larger one is disconnected."),
        Long("socket.connection.setup.timeout.ms", Medium).Default(10_000).ActedOn()
            .Doc("Initial time limit for connecting to another node."),
        Long("socket.connection.setup.timeout.max.ms", Medium).Default(30_000).ActedOn()
            .Doc("Longest time limit for connecting to another node, after repeated failures."),
        Int("num.network.threads", High, ClusterWide).Default(3).AtLeast(1).NotNeeded("the broker sizes its network threads itself")
            .Doc("Threads per listener that move data between sockets and the request queue."),
        Int("queued.max.requests", High).Default(500).AtLeast(1).ActedOn()
            .Doc("Most requests in progress before the broker stops reading more."),
        Long("queued.max.request.bytes", Medium).Default(-1).ActedOn()
            .Doc("Most bytes of requests in progress before the broker stops reading more; -1 means no limit."),
        Int("max.connections", Medium, ClusterWide).Default(int.MaxValue).AtLeast(0).ActedOn()
            .Doc("Most connections open at a time on this node."),
        Int("max.connections.per.ip", Medium, ClusterWide).Default(int.MaxValue).AtLeast(0).ActedOn()
            .Doc("Most connections open at a time from one address."),
        String("max.connections.per.ip.overrides", Medium, ClusterWide).Default("").ActedOn()
            .Doc("Exceptions to max.connections.per.ip, as host:count pairs."),
        Int("max.connection.creation.rate", Medium, ClusterWide).Default(int.MaxValue).AtLeast(0).ActedOn()
            .Doc("Most new connections accepted per second."),
        Long("connections.max.idle.ms", Medium).Default(600_000).ActedOn()
            .Doc("Close a connection that has been idle for this long."),
        Long("connections.max.reauth.ms", Medium).Default(0).ActedOn()
            .Doc("How long a SASL session lasts before it must authenticate again; 0 means no limit."),
        Int("connection.failed.authentication.delay.ms", Low).Default(100).AtLeast(0).ActedOn()
            .Doc("Delay before a connection is closed after failed authentication."),
        String("barnabas.http.listener", Medium).Default("").Internal().ActedOn()
            .Doc("Where the web console, metrics and health checks are served: host:port, https://host:port, or auto (127.0.0.1:9080). Empty for nowhere."),
        String("barnabas.console.listener.name", Low).Default("").Internal().ActedOn()
            .Doc("The Kafka listener through which the web console reaches the brokers. Empty to let it choose."),
        List("barnabas.http.host.names", Low).Default("").Internal().ActedOn()
            .Doc("Further host names by which the web console and the schema registry may be called, such as that of a proxy."),
        String("barnabas.schema.registry.listener.name", Medium).Default("").Internal().ActedOn()
            .Doc("Makes the schema registry as open as this Kafka listener, with the same logins. If empty, other machines need a login and TLS."),
    ];
}
