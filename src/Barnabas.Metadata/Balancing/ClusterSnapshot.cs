using Barnabas.Metadata.Images;

namespace Barnabas.Metadata.Balancing;

/// <summary>What the balancer knows of a cluster at one moment. Not changed once it has been read.</summary>
internal sealed record ClusterSnapshot(
    IReadOnlyDictionary<int, BrokerSnapshot> Brokers, IReadOnlyDictionary<PartitionName, PartitionSnapshot> Partitions)
{
    /// <summary>The broker that takes requests for the controller.</summary>
    public int Controller { get; init; }

    /// <summary>The dynamic settings of the whole cluster. A value that the broker hides is null.</summary>
    public IReadOnlyDictionary<string, string?> Settings { get; init; } = new Dictionary<string, string?>();

    public IReadOnlyList<JournalEntry> Journal { get; init; } = [];

    /// <summary>The logs of topics that the caller may not describe. They are missing from the partitions.</summary>
    public IReadOnlyList<(PartitionName Partition, DiskSnapshot Disk)> Hidden { get; init; } = [];

    public long? ChosenThrottle => Journal.OfType<ThrottleEntry>().Min(static entry => (long?)entry.BytesPerSecond);

    /// <summary>The rate of a single broker does not count, because it stays in the journal while that broker is down.</summary>
    public bool IsBalancerIdle => Journal.All(static entry => entry is RateEntry { Broker.Length: > 0 });

    /// <summary>One remark that counts the hidden partitions on some disks without naming them, or none.</summary>
    public Remark[] HiddenOn(Func<DiskSnapshot, bool> isMeant)
    {
        int count = Hidden.Where(log => isMeant(log.Disk)).DistinctBy(static log => log.Partition).Count();
        return count == 0 ? [] : [new Remark(null, BalanceText.Hidden(count)) { IsAboutHidden = true }];
    }

    public bool IsUp(int broker) => Brokers.TryGetValue(broker, out var found) && found.IsUp;

    /// <summary>
    /// What the disks will get without any further move: the rest of each replica that is being copied or catching up.
    /// </summary>
    public IEnumerable<(DiskSnapshot Disk, long Bytes)> Incoming() =>
        Partitions.Values.Where(static p => p.Isr.Length < p.Replicas.Length || p.IsMoving).SelectMany(IncomingOf);

    public IEnumerable<(DiskSnapshot Disk, long Bytes)> IncomingOf(PartitionSnapshot partition)
    {
        foreach (LogSnapshot log in partition.Logs.Where(log => log.IsFuture || !partition.Isr.Contains(log.Disk.Broker)))
        {
            yield return (log.Disk, Math.Max(0, partition.Bytes - log.Bytes));
        }

        // A new replica may have no log yet.
        foreach (int id in partition.Replicas.Except(partition.Isr).Except(partition.Offline))
        {
            if (partition.LogOn(id) is null && Brokers[id].Disks is [var only])
            {
                yield return (only, partition.Bytes);
            }
        }
    }

    /// <summary>The topics to which the brokers would add replicas now.</summary>
    public HashSet<string> GrowingTopics()
    {
        int attainable = Math.Min(DefaultReplicas.MaxFactor, Brokers.Values.Count(static broker => broker is { IsUp: true, IsCordoned: false }));
        Func<string, bool>? isExcluded = Goals.ExclusionOf(this);
        return
        [
            .. Partitions.Values.Where(p => p.Topic.HasDefaultFactor && p.Replicas.Length < attainable)
                .Select(static p => p.Topic.Name)
                .Where(name => isExcluded?.Invoke(name) != true),
        ];
    }

    /// <summary>The brokers that are down and still have replicas. An empty one is as good as retired.</summary>
    public int[] MissingBrokers() =>
        [.. Partitions.Values.SelectMany(static p => p.Replicas).Where(id => !IsUp(id)).Distinct().Order()];
}

internal readonly record struct PartitionName(string Topic, int Index)
{
    public override string ToString() => $"{Topic}-{Index}";
}

/// <summary>A broker without disks has not described them. It is unknown, not empty.</summary>
internal sealed record BrokerSnapshot(int Id, string? Rack, bool IsUp, IReadOnlyList<DiskSnapshot> Disks)
{
    public bool HasFailedDisk => Disks.Any(static disk => disk.IsOffline);

    public bool IsCordoned => Disks.Count > 0 && Disks.All(static disk => disk.IsCordoned);

    public bool HasTieredStorage { get; init; }

    /// <summary>The throttles that are set for this broker alone, and so override those of the whole cluster.</summary>
    public string[] Overrides { get; init; } = [];

    /// <summary>Its own dynamic throttles, if it is too old to obey those of the whole cluster.</summary>
    public IReadOnlyDictionary<string, string?>? OwnRates { get; init; }
}

/// <summary>A log directory. The sizes are those of its volume, or -1 if the broker does not report them.</summary>
internal sealed record DiskSnapshot(int Broker, string Path, long TotalBytes, long FreeBytes)
{
    public bool IsCordoned { get; init; }

    public bool IsOffline { get; init; }
}

/// <summary>A replica's log or, if it is a future one, its copy on the way to another directory.</summary>
internal readonly record struct LogSnapshot(DiskSnapshot Disk, long Bytes, bool IsFuture = false);

internal sealed record TopicSnapshot(string Name, int MinIsr = 1)
{
    /// <summary>Whether nobody has set <see cref="MinIsr"/>, which then follows the number of replicas.</summary>
    public bool IsMinIsrDefault { get; init; }

    /// <inheritdoc cref="TopicImage.HasDefaultFactor"/>
    public bool HasDefaultFactor { get; init; }

    public bool IsInternal { get; init; }

    public bool IsTiered { get; init; }

    public string[] ThrottledLeaders { get; init; } = [];

    public string[] ThrottledFollowers { get; init; } = [];

    /// <summary>Whether a partition with so few replicas could meet a minimum that somebody has set.</summary>
    public bool Allows(int replicas) => IsMinIsrDefault || replicas >= MinIsr;
}

internal sealed record PartitionSnapshot(TopicSnapshot Topic, int Index, int[] Replicas, int[] Isr, int Leader)
{
    public PartitionName Name => new(Topic.Name, Index);

    public int[] Offline { get; init; } = [];

    /// <summary>The replicas at the end of the reassignment in progress, or null if there is none.</summary>
    public int[]? Target { get; init; }

    public LogSnapshot[] Logs { get; init; } = [];

    /// <summary>The size of one replica.</summary>
    public long Bytes { get; init; }

    public long BytesPerSecond { get; init; }

    public bool IsMoving => Target is not null || Array.Exists(Logs, static log => log.IsFuture);

    public LogSnapshot? LogOn(int broker, bool isFuture = false)
    {
        foreach (LogSnapshot log in Logs)
        {
            if (log.Disk.Broker == broker && log.IsFuture == isFuture)
            {
                return log;
            }
        }

        return null;
    }
}
