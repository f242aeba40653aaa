namespace Barnabas.Metadata.Balancing;

/// <summary>What the <see cref="Executor"/> has decided for one snapshot.</summary>
internal sealed class Round(ClusterSnapshot cluster, Goals goals, long nowMs)
{
    private bool _hasChangedCoordinator;

    public ClusterSnapshot Cluster => cluster;

    public Goals Goals => goals;

    public long NowMs => nowMs;

    public long Throttle { get; } = cluster.ChosenThrottle ?? goals.Throttle;

    /// <summary>The moves of earlier rounds that stay in the journal.</summary>
    public List<MoveEntry> Running { get; } = [];

    /// <summary>The running moves that have stopped gaining, with the bytes per second that their partitions get.</summary>
    public Dictionary<PartitionName, long> Behind { get; } = [];

    public List<MoveEntry> Starts { get; } = [];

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

    public bool IsBusy => Running.Count + Starts.Count + Ended.Count + RatesToForget.Count > 0;

    public bool IsAtRest => !IsBusy && Waits.Count + Refusals.Count + PartitionsLeft == 0;

    /// <summary>Allows one new leader of an internal topic in a round, because its coordinator has to load.</summary>
    public bool TryChangeLeader(TopicSnapshot topic)
    {
        bool isAllowed = !topic.IsInternal || !_hasChangedCoordinator;
        _hasChangedCoordinator |= topic.IsInternal;
        return isAllowed;
    }
}
