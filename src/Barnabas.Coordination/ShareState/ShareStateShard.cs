using Barnabas.Coordination.Catalog;
using Barnabas.Coordination.Runtime;
using Barnabas.Protocol.Errors;

namespace Barnabas.Coordination.ShareState;

/// <summary>
/// The share coordinator of one partition of <c>__share_group_state</c> (KIP-932): it stores the part of a share partition's state that has to survive its
/// leader. Owned by its partition's loop.
/// </summary>
internal sealed class ShareStateShard : ICoordinatorShard
{
    // The messages are Kafka's.
    private static readonly ShareStateResult NegativePartition = new(ErrorCode.InvalidRequest, "The partition id cannot be a negative number.");
    private static readonly ShareStateResult NegativeLeaderEpoch = new(ErrorCode.InvalidRequest, "The leader epoch cannot be a negative number.");
    private static readonly ShareStateResult NegativeStateEpoch = new(ErrorCode.InvalidRequest, "The state epoch cannot be a negative number.");

    private readonly ShareStateTable _table = new();
    private readonly ShareStateSettings _settings;
    private readonly ShareStateSweep _sweep;

    /// <param name="settings">The settings.</param>
    /// <param name="deleteBefore">Starts to delete the log's records below an offset, and returns at once. It is called again at each interval.</param>
    public ShareStateShard(ShareStateSettings settings, Action<ShareStateShard, long> deleteBefore)
    {
        _settings = settings;
        _sweep = new(_table, settings, offset => deleteBefore(this, offset));
    }

    public IEnumerable<(SharePartitionKey Key, ShareSnapshot State)> States =>
        _table.Entries.Select(static entry => (entry.Key, entry.Value.State));

    /// <summary>A decision takes one operation, because the next one has to see this one's record.</summary>
    public void Run(Decision decision, ShareStateOperation operation, PendingReply<ShareStateResult> reply) => decision.Reply(reply, operation switch
    {
        { Key.Partition: < 0 } => NegativePartition,
        ShareStateOperation.Write write => Write(decision, write.Key, write.Change),
        ShareStateOperation.Read read => Read(decision, read.Key, read.LeaderEpoch),
        ShareStateOperation.Initialize initialize => Initialize(decision, initialize.Key, initialize.StateEpoch, initialize.StartOffset),
        ShareStateOperation.Summarize => Unknown(decision, operation.Key) ?? Summarize(operation.Key),
        ShareStateOperation.Delete => Unknown(decision, operation.Key) ?? Delete(decision, operation.Key),
        _ => throw new ArgumentOutOfRangeException(nameof(operation)),
    });

    public void Replay(CoordinatorRecord record, long offset, long producerId, short producerEpoch) => _table.Replay(record, offset);

    public void ReplayTransactionEnd(long producerId, short producerEpoch, bool committed)
    {
        // No transaction writes to this topic.
    }

    public void OnLoaded(Decision decision) => _sweep.OnLoaded(decision);

    public void OnUnloaded(Decision decision)
    {
        // The runtime responds to the waiting requests.
    }

    public void OnTimer(TimerKey timer, Decision decision) => _sweep.OnTimer(timer, decision);

    public void OnCatalog(CatalogChange change, Decision decision)
    {
        if (change.Deleted.Count > 0)
        {
            _sweep.Rewrite(decision);
        }
    }

    private static ShareStateResult? Unknown(Decision decision, SharePartitionKey key) =>
        key.Partition < decision.Topics.Find(key.TopicId)?.PartitionCount ? null : ShareStateResult.Of(ErrorCode.UnknownTopicOrPartition);

    private ShareStateResult Initialize(Decision decision, SharePartitionKey key, int stateEpoch, long startOffset)
    {
        var state = _table.Entries.GetValueOrDefault(key)?.Summary;
        var refusal = stateEpoch < 0 ? NegativeStateEpoch
            : stateEpoch < state?.StateEpoch ? ShareStateResult.Of(ErrorCode.FencedStateEpoch)
            : Unknown(decision, key);
        if (refusal is not null)
        {
            return refusal;
        }

        // A late duplicate must not erase the start offset that a leader has chosen since: the next leader would choose again, and skip records.
        if (state?.StateEpoch != stateEpoch || (startOffset != -1 && startOffset != state.StartOffset))
        {
            decision.Append(ShareStateRecords.Snapshot(key, new()
            {
                SnapshotEpoch = state is null ? 0 : state.SnapshotEpoch + 1,
                StateEpoch = stateEpoch,
                StartOffset = startOffset,
                DeliveryCompleteCount = startOffset == -1 ? -1 : 0,
                CreatedMs = decision.NowMs,
                WrittenMs = decision.NowMs,
            }));
        }

        return ShareStateResult.Success;
    }

    private ShareStateResult Read(Decision decision, SharePartitionKey key, int leaderEpoch)
    {
        var entry = _table.Entries.GetValueOrDefault(key);
        var refusal = leaderEpoch < 0 ? NegativeLeaderEpoch
            : entry is null ? new(ErrorCode.InvalidRequest, "Read operation on uninitialized share partition not allowed.")
            : leaderEpoch < entry.HighestLeaderEpoch ? ShareStateResult.Of(ErrorCode.FencedLeaderEpoch)
            : Unknown(decision, key);
        if (refusal is not null)
        {
            return refusal;
        }

        var state = entry!.State;
        if (leaderEpoch != state.LeaderEpoch)
        {
            Record(decision, key, entry, state with { LeaderEpoch = leaderEpoch }, []);
        }

        return new(ErrorCode.None) { StateEpoch = state.StateEpoch, StartOffset = state.StartOffset, Batches = state.Batches };
    }

    private ShareStateResult Write(Decision decision, SharePartitionKey key, ShareStateWrite write)
    {
        var entry = _table.Entries.GetValueOrDefault(key);
        var refusal = write.LeaderEpoch < 0 ? NegativeLeaderEpoch
            : write.StateEpoch < 0 ? NegativeStateEpoch
            : entry is null ? new(ErrorCode.InvalidRequest, "Write operation on uninitialized share partition not allowed.")
            : write.LeaderEpoch < entry.HighestLeaderEpoch ? ShareStateResult.Of(ErrorCode.FencedLeaderEpoch)
            : write.StateEpoch < entry.Summary.StateEpoch ? ShareStateResult.Of(ErrorCode.FencedStateEpoch)
            : Unknown(decision, key);
        if (refusal is not null)
        {
            return refusal;
        }

        // Kafka's leaders send concurrent writes, which can arrive in any order. The count belongs to the highest start offset.
        var state = entry!.Summary;
        int completed = write.StartOffset > state.StartOffset ? write.DeliveryCompleteCount
            : write.StartOffset == state.StartOffset ? Math.Max(write.DeliveryCompleteCount, state.DeliveryCompleteCount)
            : state.DeliveryCompleteCount;
        var next = state with { StartOffset = Math.Max(write.StartOffset, state.StartOffset), DeliveryCompleteCount = completed };
        Record(decision, key, entry, next, [.. write.Batches]);
        _sweep.PruneIfLong(decision);
        return ShareStateResult.Success;
    }

    /// <summary>
    /// Reports the first offset that is not settled. A write carries the start offset from before its own changes, so the
    /// stored one may be followed by settled records.
    /// </summary>
    private ShareStateResult Summarize(SharePartitionKey key)
    {
        if (_table.Entries.GetValueOrDefault(key)?.State is not { } state)
        {
            return ShareStateResult.Success;
        }

        long start = state.StartOffset;
        foreach (StateBatch batch in state.Batches)
        {
            if (batch.FirstOffset > start || !batch.IsSettled)
            {
                break;
            }

            start = Math.Max(start, batch.LastOffset + 1);
        }

        int complete = state.DeliveryCompleteCount;
        return new ShareStateResult(ErrorCode.None)
        {
            StateEpoch = state.StateEpoch,
            LeaderEpoch = state.LeaderEpoch,
            StartOffset = start,
            DeliveryCompleteCount = complete < 0 ? complete : (int)Math.Max(complete - (start - state.StartOffset), 0),
        };
    }

    private ShareStateResult Delete(Decision decision, SharePartitionKey key)
    {
        if (_table.Entries.ContainsKey(key))
        {
            decision.Append(ShareStateRecords.Tombstone(key));
        }

        return ShareStateResult.Success;
    }

    private void Record(Decision decision, SharePartitionKey key, ShareStateTable.Entry entry, ShareSnapshot next, ReadOnlySpan<StateBatch> changes) =>
        decision.Append(entry.Updates < _settings.UpdatesPerSnapshot
            ? ShareStateRecords.Update(key, next, StateBatches.Merge([], changes, next.StartOffset))
            : ShareStateRecords.Snapshot(key, next with
            {
                SnapshotEpoch = next.SnapshotEpoch + 1,
                CreatedMs = decision.NowMs,
                WrittenMs = decision.NowMs,
                Batches = StateBatches.Merge(entry.State.Batches, changes, next.StartOffset),
            }));
}
