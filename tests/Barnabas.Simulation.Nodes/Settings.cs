using Barnabas.Broker.Requests;
using Barnabas.Simulation.Nodes.ZooKeeperMode;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Tests.Support;

namespace Barnabas.Simulation.Nodes;

/// <summary>The conditions of a run, which its seed chooses.</summary>
/// <param name="Delay">About how long a message takes.</param>
/// <param name="SlowPercent">How many messages take much longer.</param>
/// <param name="BetweenFaults">The time from one fault to the next, on average.</param>
/// <param name="BytesBetweenSnapshots">How often the nodes write snapshots.</param>
internal sealed record Settings(TimeSpan Delay, int SlowPercent, TimeSpan BetweenFaults, long BytesBetweenSnapshots)
{
    public static Settings Of(Random random, MetadataHome home = MetadataHome.KRaft) => new(
        TimeSpan.FromMilliseconds(0.2 + (10 * random.NextDouble() * random.NextDouble())),
        random.Next(10),
        TimeSpan.FromSeconds(0.5 + (5 * random.NextDouble())),
        random.Next(2) == 0 ? 2_000 : 20 << 20)
    {
        Home = home,
        Disks = random.Next(1, 3),
        MetadataDirectory = random.Next(2) == 0 && home == MetadataHome.KRaft ? "/metadata" : "/disk1",
        Compacts = random.Next(2) == 0,
        OnlyCrashingNode = random.Next(3) == 0 && home == MetadataHome.KRaft ? random.Next(1, Machines.Count + 1) : null,
        HasPlainBroker = random.Next(4) == 0 && home == MetadataHome.KRaft,
    };

    public MetadataHome Home { get; init; }

    /// <summary>The number of log directories of each broker, each on a disk of its own.</summary>
    public int Disks { get; init; }

    public string MetadataDirectory { get; init; } = "";

    /// <summary>Whether the log cleaner runs, on short segments.</summary>
    public bool Compacts { get; init; }

    /// <summary>
    /// If set, records are not flushed, and all other nodes stop only cleanly: with min.insync.replicas=2, Kafka promises to survive the unclean shutdown of one replica
    /// (KIP-966). Otherwise all nodes may lose their power at once, so every record is flushed.
    /// </summary>
    public int? OnlyCrashingNode { get; init; }

    public bool FlushesEveryRecord => OnlyCrashingNode is null;

    /// <summary>
    /// Whether the last broker is no controller, and a fourth node votes in its place. Only such a broker may be replaced while it runs, because no quorum survives two
    /// voters with one identity.
    /// </summary>
    public bool HasPlainBroker { get; init; }

    public NodeMistake Mistake { get; init; }

    /// <summary>Whether the cluster has transaction.version 0, like one that was upgraded from Kafka 3.</summary>
    public bool HasOldTransactions { get; init; }

    /// <summary>Whether the disks have the rules of Windows, and a virus scanner.</summary>
    internal bool IsOnWindows { get; init; }

    internal string[] LogDirectories => [.. Enumerable.Range(1, Disks).Select(static disk => $"/disk{disk}")];

    /// <summary>Further keys of each node's configuration.</summary>
    internal Dictionary<string, string> Properties { get; init; } = [];

    /// <summary>Replaces the handlers of a node's process.</summary>
    internal Func<Process, IApiHandler, IApiHandler> Decorate { get; init; } = static (_, handler) => handler;

    internal IDisk WithRules(IDisk disk, TimeProvider time, Random random) =>
        IsOnWindows ? new WindowsDisk(disk) { Scanner = new(random.Next()), Time = time } : disk;

    internal bool Forgets(string path) => Mistake == NodeMistake.ForgetfulDisks && path.EndsWith(".log", StringComparison.Ordinal);
}
