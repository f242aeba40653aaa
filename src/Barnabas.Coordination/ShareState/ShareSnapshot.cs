namespace Barnabas.Coordination.ShareState;

/// <summary>The whole state of a share partition: its last snapshot, with the updates since then applied. Immutable, including its batches.</summary>
internal sealed record ShareSnapshot
{
    public int SnapshotEpoch { get; init; }

    public int StateEpoch { get; init; }

    public int LeaderEpoch { get; init; }

    public long StartOffset { get; init; } = -1;

    public int DeliveryCompleteCount { get; init; } = -1;

    /// <summary>When a request caused the last snapshot, in milliseconds since the epoch.</summary>
    public long CreatedMs { get; init; }

    /// <summary>Differs from <see cref="CreatedMs"/> in a cold snapshot, which only repeats the state so that the log can be pruned.</summary>
    public long WrittenMs { get; init; }

    public StateBatch[] Batches { get; init; } = [];
}
