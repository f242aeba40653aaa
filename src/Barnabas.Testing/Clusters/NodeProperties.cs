using System.Globalization;
using Barnabas.Testing.Security;

namespace Barnabas.Testing.Clusters;

/// <summary>The configuration of a broker in a test's cluster. Stateless.</summary>
internal static class NodeProperties
{
    private const string BetweenBrokers = "BROKERS";
    private const string BetweenControllers = "CONTROLLERS";

    /// <summary>The ports on each broker's own host of the <see cref="MemoryNetwork"/>.</summary>
    private const int BrokerPort = 9092, ControllerPort = 9093;

    /// <summary>Whether this listener is for other brokers rather than clients.</summary>
    public static bool IsBetweenNodes(string listenerName) => listenerName is BetweenBrokers or BetweenControllers;

    /// <summary>The broker's host in the <see cref="MemoryNetwork"/>.</summary>
    public static string HostOf(int brokerId) => string.Create(CultureInfo.InvariantCulture, $"broker-{brokerId}");

    /// <param name="brokerId">The broker's id, starting at 1.</param>
    /// <param name="options">The cluster's options.</param>
    /// <param name="port">The port for clients; 0 for any free port.</param>
    /// <param name="dataDirectory">The log directory.</param>
    /// <param name="security">Null for a plaintext cluster.</param>
    public static Dictionary<string, string> Of(int brokerId, KafkaClusterOptions options, int port, string dataDirectory, ClusterSecurity? security)
    {
        string listener = security?.Listener ?? "PLAINTEXT";
        var properties = new Dictionary<string, string>(StringComparer.Ordinal)
        {
            ["node.id"] = brokerId.ToString(CultureInfo.InvariantCulture),
            ["listeners"] = $"{listener}://127.0.0.1:{port}",
            ["log.dirs"] = dataDirectory,
            ["offsets.topic.replication.factor"] = "1",
            ["offsets.topic.num.partitions"] = "4",
            ["transaction.state.log.num.partitions"] = "4",
            ["transaction.state.log.replication.factor"] = "1",
            ["share.coordinator.state.topic.num.partitions"] = "4",
            ["share.coordinator.state.topic.replication.factor"] = "1",
            ["share.coordinator.state.topic.min.isr"] = "1",
            ["group.initial.rebalance.delay.ms"] = "0",
            ["group.share.assignment.interval.ms"] = "0",
            ["barnabas.share.release.backoff.ms"] = "10",
            ["log.retention.ms"] = "-1",
            ["barnabas.sick.brokers.bypass.enable"] = "false",
        };
        if (options.Brokers > 1)
        {
            Join(properties, brokerId, options.Brokers, listener);
        }

        if (options.Racks.Count > 0)
        {
            properties["broker.rack"] = options.Racks[(brokerId - 1) % options.Racks.Count];
        }

        security?.Configure(properties);
        foreach (var (key, value) in options.Configuration)
        {
            if (value.Length > 0 || !properties.Remove(key))
            {
                properties[key] = value;
            }
        }

        return properties;
    }

    private static void Join(Dictionary<string, string> properties, int brokerId, int brokers, string listener)
    {
        string copies = Math.Min(brokers, 3).ToString(CultureInfo.InvariantCulture);
        // With three copies the cluster can lose a broker, and still has each acknowledged record twice.
        string inSync = brokers > 2 ? "2" : "1";
        string host = HostOf(brokerId);
        properties["process.roles"] = "broker,controller";
        properties["listeners"] += $",{BetweenBrokers}://{host}:{BrokerPort},{BetweenControllers}://{host}:{ControllerPort}";
        properties["listener.security.protocol.map"] = $"{listener}:{listener},{BetweenBrokers}:PLAINTEXT,{BetweenControllers}:PLAINTEXT";
        properties["inter.broker.listener.name"] = BetweenBrokers;
        properties["controller.listener.names"] = BetweenControllers;
        properties["controller.quorum.voters"] = string.Join(',', Enumerable.Range(1, brokers).Select(static id => $"{id}@{HostOf(id)}:{ControllerPort}"));
        // Messages within a process have no latency, so elections can be fast too.
        properties["controller.quorum.election.timeout.ms"] = "50";
        properties["controller.quorum.election.backoff.max.ms"] = "50";
        properties["default.replication.factor"] = copies;
        properties["min.insync.replicas"] = inSync;
        properties["offsets.topic.replication.factor"] = copies;
        properties["transaction.state.log.replication.factor"] = copies;
        properties["transaction.state.log.min.isr"] = inSync;
        properties["share.coordinator.state.topic.replication.factor"] = copies;
        properties["share.coordinator.state.topic.min.isr"] = inSync;
    }
}
