using Barnabas.Coordination.ShareState;

namespace Barnabas.Broker.ShareState;

/// <summary>
/// The stored state of share partitions, wherever its coordinator is. Thread-safe, and no call blocks. Transient failures are retried for a limited time, and
/// calls for one coordinator are merged. A task never faults: it ends with Kafka's error code, and COORDINATOR_NOT_AVAILABLE leaves open whether a change was
/// stored. Concurrent calls are not ordered, so keep one change per share partition in flight.
/// </summary>
internal interface IShareStateStore
{
    /// <summary>Resets the state to a start offset, or to -1 if the leader is to choose one. An older epoch gets FENCED_STATE_EPOCH.</summary>
    Task<ShareStateResult> InitializeAsync(SharePartitionKey key, int stateEpoch, long startOffset);

    /// <summary>
    /// Reads the state for a leader, and fences earlier leaders. Fails with FENCED_LEADER_EPOCH, with UNKNOWN_TOPIC_OR_PARTITION, or with INVALID_REQUEST if
    /// the state was never initialized.
    /// </summary>
    Task<ShareStateResult> ReadAsync(SharePartitionKey key, int leaderEpoch);

    /// <summary>Completes when the change is committed. Fails like a read, or with FENCED_STATE_EPOCH if the state was initialized again.</summary>
    Task<ShareStateResult> WriteAsync(SharePartitionKey key, ShareStateWrite write);

    /// <summary>Reads the epochs, the start offset and the count of finished records, and fences nobody. Without state, the start offset is -1.</summary>
    Task<ShareStateResult> SummarizeAsync(SharePartitionKey key);

    /// <summary>
    /// Succeeds also if there is no state. Fails with UNKNOWN_TOPIC_OR_PARTITION if the topic was deleted, which deletes its state too. No epoch fences a
    /// deletion, so <paramref name="isWanted"/> is checked before each attempt, and false ends the call with NOT_COORDINATOR.
    /// </summary>
    Task<ShareStateResult> DeleteAsync(SharePartitionKey key, Func<bool> isWanted);
}
