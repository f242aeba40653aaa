namespace Barnabas.Metadata.Balancing;

/// <summary>What the <see cref="Executor"/> has decided for one snapshot.</summary>
internal sealed class Round(ClusterSnapshot cluster, Goals goals, long nowMs)
{
    private bool _hasChangedCoordinator;

    public ClusterSnapshot Cluster => cluster;

    public Goals Goals => goals;

    public long NowMs => nowMs;

    public long Throttle { get; } = cluster.ChosenThrottle ?? goals.Throttle;

    public DiskRoom Room { get; } = new(cluster);

    /// <summary>The moves of earlier rounds that stay in the journal.</summary>
    public List<MoveEntry> Running { get; } = [];

    /// <summary>The running moves that have stopped gaining, with the bytes per second that their partitions get.</summary>
    public Dictionary<PartitionName, long> Behind { get; } = [];

    /// <summary>Those of them that have gained nothing for ten minutes.</summary>
    public HashSet<PartitionName> Stalled { get; } = [];

    /// <summary>The moves that are not in the journal, each with the reason why it is stuck, or null.</summary>
    public Dictionary<PartitionName, string?> Foreign { get; } = [];

    public List<MoveEntry> Starts { get; } = [];

    /// <summary>The moves that are complete, and that the controller ends only if they are sent again.</summary>
    public List<MoveEntry> Repetitions { get; } = [];

    /// <summary>The directories in which brokers with several should create the new replicas.</summary>
    public List<(PartitionName Partition, DiskSnapshot Disk)> Directories { get; } = [];

    public List<MoveEntry> Cancellations { get; } = [];

    public List<PartitionName> Elections { get; } = [];

    /// <summary>The moves whose throttles and entries are removed.</summary>
    public List<MoveEntry> Ended { get; } = [];

    public List<RateEntry> RatesToSet { get; } = [];

    public List<RateEntry> RatesToDelete { get; } = [];

    /// <summary>The entries of rates that no longer apply.</summary>
    public List<RateEntry> RatesToForget { get; } = [];

    public List<Remark> Events { get; } = [];

    /// <summary>What cannot be done now. Repeated in each round for as long as it holds.</summary>
    public List<Remark> Refusals { get; } = [];

    /// <summary>What will go on by itself. Repeated likewise.</summary>
    public List<Remark> Waits { get; } = [];

    /// <summary>The notes of the current plan.</summary>
    public IReadOnlyList<Remark> Notes { get; set; } = [];

    public int Completed { get; set; }

    public int PartitionsLeft { get; set; }

    public long BytesLeft { get; set; }

    /// <summary>Whether the plan waits for somebody else's move that is not stuck.</summary>
    public bool AwaitsOthers { get; set; }

    public bool IsBusy => Running.Count + Starts.Count + Ended.Count + RatesToForget.Count > 0;

    /// <summary>Whether it is busy with more than stalled moves.</summary>
    public bool IsAdvancing =>
        Starts.Count + Ended.Count + RatesToForget.Count > 0 || Running.Exists(move => !Stalled.Contains(move.Partition));

    public bool IsAtRest => !IsBusy && Waits.Count + Refusals.Count + PartitionsLeft == 0;

    /// <summary>A foreign move that is stuck does not count.</summary>
    public bool IsMovedByOthers(PartitionName partition) => Foreign.TryGetValue(partition, out string? error) && error is null;

    /// <summary>Allows one new leader of an internal topic in a round, because its coordinator has to load.</summary>
    public bool TryChangeLeader(TopicSnapshot topic)
    {
        bool isAllowed = !topic.IsInternal || !_hasChangedCoordinator;
        _hasChangedCoordinator |= topic.IsInternal;
        return isAllowed;
    }
}
