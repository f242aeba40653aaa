using System.Collections.Immutable;
using Barnabas.Protocol.Java;

namespace Barnabas.Metadata.Balancing;

/// <summary>Why a replica moves, most urgent first. The journal stores these names.</summary>
internal enum Goal
{
    Heal,
    Drain,
    Factor,
    Racks,
    Room,
    Disks,
    Replicas,
    Leaders,
}

/// <summary>What a plan is asked to achieve. Immutable.</summary>
/// <param name="UpTo">The last goal to follow.</param>
internal sealed record Goals(Goal UpTo = Goal.Leaders)
{
    public const long DefaultThrottle = 50 << 20;

    public int? DrainedBroker { get; init; }

    /// <summary>The only directory of <see cref="DrainedBroker"/> to empty, or null for all.</summary>
    public string? DrainedDirectory { get; init; }

    /// <summary>The brokers whose offline replicas are given up.</summary>
    public int[] Lost { get; init; } = [];

    /// <summary>The replication factors that were asked for, by topic.</summary>
    public IReadOnlyDictionary<string, int> Factors { get; init; } = new Dictionary<string, int>();

    /// <summary>The replicas that topics should have at least, although nobody has asked. They are added as if they had been lost.</summary>
    public IReadOnlyDictionary<string, int> Growth { get; init; } = ImmutableDictionary<string, int>.Empty;

    /// <summary>Topics that move only if an operator drains them or changes their factor.</summary>
    public Func<string, bool> IsExcluded { get; init; } = static _ => false;

    /// <summary>Partitions that have moved lately, and do not move again for the sake of evenness.</summary>
    public Func<PartitionName, bool> IsResting { get; init; } = static _ => false;

    /// <summary>Bytes per second for each broker, unless the journal names another rate.</summary>
    public long Throttle { get; init; } = DefaultThrottle;

    /// <summary>How long mere unevenness must last before anything moves.</summary>
    public long DelayMs { get; init; }

    /// <summary>Starts nothing, and takes back the moves in the journal.</summary>
    public bool IsCancelling { get; init; }

    /// <summary>All goals, at the given rate, or else that of the work in progress, or else that of the cluster.</summary>
    public static Goals Of(ClusterSnapshot cluster, long? throttle = null)
    {
        bool isSet = long.TryParse(cluster.Settings.GetValueOrDefault(Balancer.ThrottleSetting), out long rate) && rate > 0;
        return new Goals { Throttle = throttle ?? cluster.ChosenThrottle ?? (isSet ? rate : DefaultThrottle) };
    }

    /// <exception cref="FormatException">A pattern is invalid.</exception>
    public static Func<string, bool> Exclusion(string patterns) => patterns.Length == 0
        ? static _ => false
        : new JavaPattern(string.Join('|', patterns.Split(',', StringSplitOptions.TrimEntries))).Matches;

    /// <summary>The topics that the cluster's setting excludes, or null if that is hidden or invalid.</summary>
    public static Func<string, bool>? ExclusionOf(ClusterSnapshot cluster)
    {
        try
        {
            return cluster.Settings.GetValueOrDefault(Balancer.ExcludeSetting, "") is { } patterns ? Exclusion(patterns) : null;
        }
        catch (FormatException)
        {
            return null;
        }
    }

    /// <summary>A running broker has lost only the replicas on its failed disks.</summary>
    public bool GivesUp(ClusterSnapshot cluster, PartitionSnapshot partition, int broker) =>
        Lost.Contains(broker) && (!cluster.IsUp(broker) || partition.Offline.Contains(broker));

    public bool Drains(DiskSnapshot disk) => disk.Broker == DrainedBroker && (DrainedDirectory ?? disk.Path) == disk.Path;

    /// <summary>An offline replica is in no directory's list, so it counts if the drained one has failed.</summary>
    public bool Drains(ClusterSnapshot cluster, PartitionSnapshot partition, int broker)
    {
        if (broker != DrainedBroker || DrainedDirectory is null)
        {
            return broker == DrainedBroker;
        }

        return partition.LogOn(broker) is { } log
            ? Drains(log.Disk)
            : partition.Offline.Contains(broker) && cluster.Brokers[broker].Disks.Where(Drains).Any(static d => d.IsOffline);
    }
}
