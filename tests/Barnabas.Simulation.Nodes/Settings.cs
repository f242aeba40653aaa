using Barnabas.Broker.Requests;
using Barnabas.Simulation.Nodes.Groups;
using Barnabas.Simulation.Nodes.Transactions;
using Barnabas.Simulation.Nodes.ZooKeeperMode;
using Barnabas.Storage.Context;
using Barnabas.Storage.Disk;

namespace Barnabas.Simulation.Nodes;

/// <summary>The conditions of a run, which its seed chooses.</summary>
/// <param name="Delay">About how long a message takes.</param>
/// <param name="SlowPercent">How many messages take much longer.</param>
/// <param name="BetweenFaults">The time from one fault to the next, on average.</param>
/// <param name="BytesBetweenSnapshots">How often the nodes write snapshots.</param>
internal sealed record Settings(TimeSpan Delay, int SlowPercent, TimeSpan BetweenFaults, long BytesBetweenSnapshots)
{
    public static readonly TimeSpan DiskTimeout = TimeSpan.FromSeconds(3);

    private const int MostMinBytes = 500;

    public static Settings Of(Random random, Features features, MetadataHome home = MetadataHome.KRaft) => new(
        TimeSpan.FromMilliseconds(0.2 + (10 * random.NextDouble() * random.NextDouble())),
        random.Next(10),
        TimeSpan.FromSeconds(0.5 + (5 * random.NextDouble())),
        random.Next(2) == 0 ? 2_000 : 20 << 20)
    {
        Home = home,
        Features = features,
        OnlyCrashingNode = features.HasFlag(Features.UnflushedRecords) ? random.Next(1, Machines.Count + 1) : null,
        Properties = PropertiesOf(random, features),
    };

    public int Brokers { get; init; } = Machines.Count;

    /// <summary>Whether the brokers name their racks: see <see cref="RackOf"/>.</summary>
    public bool HasRacks { get; init; }

    /// <summary>Whether a KRaft cluster has eligible leader replicas.</summary>
    public bool HasElr { get; init; } = true;

    public MetadataHome Home { get; init; }

    public Features Features { get; init; }

    public string MetadataDirectory => Has(Features.SeparateMetadataDisk) ? "/metadata" : "/disk1";

    /// <summary>
    /// If set, records are not flushed, and all other nodes stop only cleanly: with min.insync.replicas=2, Kafka promises to survive the unclean shutdown of one replica
    /// (KIP-966). Otherwise all nodes may lose their power at once, so every record is flushed, unless the run has
    /// <see cref="Features.KillsWithoutFlush"/>.
    /// </summary>
    public int? OnlyCrashingNode { get; init; }

    public bool FlushesEveryRecord => IsOneReplicaSafe && !Has(Features.KillsWithoutFlush);

    /// <summary>Whether a replica keeps all that it has acknowledged, because it flushes or because it never loses its power.</summary>
    public bool IsOneReplicaSafe => OnlyCrashingNode is null;

    /// <summary>
    /// Whether the last broker is no controller, and a fourth node votes in its place. Only such a broker may be replaced while it runs, because no quorum survives two
    /// voters with one identity.
    /// </summary>
    public bool HasPlainBroker => Has(Features.DuplicateProcesses);

    public NodeMistake Mistake { get; init; }

    /// <summary>A run writes far less than the default, so only a smaller value gives its logs resume points.</summary>
    internal long ResumePointBytes { get; init; } = StorageContext.DefaultResumePointBytes;

    internal JournalOptions Journal => Has(Features.Journal)
        ? new() { MinFileBytes = 4096, MaxFileBytes = 16_384, BlockBytes = 64, MaxEntryBytes = 1024, HasSeededIds = true }
        : JournalOptions.Off;

    /// <summary>Whether the disks have the rules of Windows, and a virus scanner.</summary>
    internal bool IsOnWindows { get; init; }

    /// <summary>Whether a paused process finds what was sent to it as soon as it wakes up, and not a little later.</summary>
    internal bool BuffersInPauses { get; init; }

    /// <summary>The remote store of all brokers, or null.</summary>
    internal SimulatedStore? Store { get; init; }

    /// <summary>The disks that a restore has filled for the nodes; null if they format their own.</summary>
    internal PowerCutDisk[]? RestoredDisks { get; init; }

    /// <summary>Whether <see cref="OnlyCrashingNode"/> also loses all its replicas at times.</summary>
    internal bool WipesDisks { get; init; }

    internal string[] LogDirectories => Has(Features.SeveralDirectories) ? ["/disk1", "/disk2"] : ["/disk1"];

    /// <summary>Further keys of each node's configuration.</summary>
    internal Dictionary<string, string> Properties { get; init; } = [];

    /// <summary>Replaces the handlers of a node's process.</summary>
    internal Func<Process, IApiHandler, IApiHandler> Decorate { get; init; } = static (_, handler) => handler;

    /// <summary>Each rack has one voter.</summary>
    public static int RackOf(int id) => id % Machines.Count;

    public bool Has(Features feature) => (Features & feature) != 0;

    /// <summary>Draws a consumer's <c>fetch.min.bytes</c>.</summary>
    internal int MinBytesOf(Random random) => Has(Features.FetchMinimums) && random.Next(2) == 0 ? random.Next(1, MostMinBytes) : 1;

    internal IDisk WithRules(IDisk disk, TimeProvider time, Random random) =>
        IsOnWindows ? new WindowsDisk(disk) { Scanner = new(random.Next()), Time = time } : disk;

    internal bool Forgets(string path) => Mistake == NodeMistake.ForgetfulDisks && path.EndsWith(".log", StringComparison.Ordinal);

    private static Dictionary<string, string> PropertiesOf(Random random, Features features)
    {
        Dictionary<string, string> properties = new()
        {
            ["replica.lag.time.max.ms"] = $"{random.Next(3000, 30_000)}",
            ["min.insync.replicas"] = (features & CoordinatorClients.Needing) != 0 ? "2" : "1",
            ["offsets.topic.num.partitions"] = $"{Routes.Partitions}",
            ["offsets.topic.replication.factor"] = $"{Machines.Count}",
            ["transaction.state.log.num.partitions"] = $"{Routes.Partitions}",
            ["transaction.state.log.replication.factor"] = $"{Machines.Count}",
            ["share.coordinator.state.topic.replication.factor"] = $"{Machines.Count}",
            ["transaction.abort.timed.out.transaction.cleanup.interval.ms"] = "500",
            ["unclean.leader.election.interval.ms"] = "2000",
            ["group.min.session.timeout.ms"] = $"{Member.SessionMs}",
            ["group.initial.rebalance.delay.ms"] = $"{random.Next(2) * 500}",
            ["group.consumer.heartbeat.interval.ms"] = $"{Member.HeartbeatMs}",
            ["group.consumer.min.heartbeat.interval.ms"] = $"{Member.HeartbeatMs}",
            ["group.consumer.session.timeout.ms"] = $"{Member.SessionMs}",
            ["group.consumer.min.session.timeout.ms"] = $"{Member.SessionMs}",
            ["group.consumer.assignment.interval.ms"] = $"{random.Next(2) * 1000}",
        };
        if (features.HasFlag(Features.ExpiringIds))
        {
            properties["transactional.id.expiration.ms"] = "2000";
            properties["transaction.remove.expired.transaction.cleanup.interval.ms"] = "500";
        }

        if (features.HasFlag(Features.FetchMinimums))
        {
            properties["replica.fetch.min.bytes"] = $"{random.Next(1, MostMinBytes)}";
            properties["replica.fetch.wait.max.ms"] = "100";
        }

        if (features.HasFlag(Features.SmallFetches))
        {
            properties["replica.fetch.max.bytes"] = "1000";
        }

        if (features.HasFlag(Features.HungDisks))
        {
            properties["log.dir.failure.timeout.ms"] = $"{DiskTimeout.TotalMilliseconds}";
        }

        if (features.HasFlag(Features.ShortTimeouts))
        {
            properties["broker.heartbeat.interval.ms"] = "300";
            properties["broker.session.timeout.ms"] = $"{random.Next(1000, 4000)}";
            properties["replica.lag.time.max.ms"] = $"{random.Next(1500, 8000)}";
            properties["leader.imbalance.check.interval.seconds"] = $"{random.Next(1, 4)}";
        }

        return properties;
    }
}
