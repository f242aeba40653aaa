namespace Barnabas.Metadata.Balancing;

/// <summary>The moves that reach some <see cref="Goals"/>, most urgent first. Immutable.</summary>
internal sealed record BalancePlan(IReadOnlyList<PlannedMove> Moves, IReadOnlyList<BrokerChange> Brokers)
{
    /// <summary>What was asked for and is impossible.</summary>
    public IReadOnlyList<Remark> Refusals { get; init; } = [];

    /// <summary>What stays imperfect, and why.</summary>
    public IReadOnlyList<Remark> Notes { get; init; } = [];

    /// <summary>What cannot be planned before moves in progress have ended.</summary>
    public IReadOnlyList<Remark> Deferred { get; init; } = [];

    /// <summary>The most that one broker sends or receives. Divided by the throttle, it is the duration.</summary>
    public long BusiestBytes { get; init; }

    public long Bytes => Moves.Sum(static move => move.Bytes);

    /// <summary>Whether all that was asked for is refused. Otherwise the refusals hold up nothing else.</summary>
    public bool IsImpossible => Refusals.Count > 0 && Moves.Count + Deferred.Count == 0;
}

/// <summary>Where a partition ends up. <c>Copies</c> has the disk of each replica that is copied.</summary>
internal sealed record PlannedMove(PartitionSnapshot Partition, int[] Target, DiskSnapshot[] Copies, Goal Goal)
{
    public long Bytes => Copies.Length * Partition.Bytes;
}

internal sealed record BrokerChange(BrokerSnapshot Broker, BrokerLoad Before, BrokerLoad After);

/// <summary><c>Percent</c> says how full the broker's fullest disk is, and is null if that is unknown.</summary>
internal readonly record struct BrokerLoad(int Replicas, int Leaders, long Bytes, int? Percent);

/// <summary>Something that the balancer did or could not do, for a partition or for the whole cluster.</summary>
internal sealed record Remark(PartitionName? Partition, string Text)
{
    /// <summary>Whether it is about topics that the caller may not describe.</summary>
    public bool IsAboutHidden { get; init; }

    public override string ToString() => Partition is null ? Text : $"{Partition} {Text}";
}
