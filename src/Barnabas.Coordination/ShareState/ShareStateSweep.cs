using Barnabas.Coordination.Runtime;

namespace Barnabas.Coordination.ShareState;

/// <summary>
/// Keeps a shard's log short, because its topic has neither compaction nor retention: removes the state of deleted topics, repeats old snapshots at the end of
/// the log, and has everything before the oldest snapshot deleted. Owned by the shard's loop.
/// </summary>
internal sealed class ShareStateSweep(ShareStateTable table, ShareStateSettings settings, Action<long> deleteBefore)
{
    private static readonly TimerKey RewriteTimer = new(1);
    private static readonly TimerKey PruneTimer = new(2);

    /// <summary>The first offset that was needed one interval ago.</summary>
    private long _neededEarlier;

    public void OnLoaded(Decision decision)
    {
        _neededEarlier = table.FirstNeededOffset();
        decision.SetTimer(RewriteTimer, settings.ColdSnapshotIntervalMs);
        decision.SetTimer(PruneTimer, settings.PruneIntervalMs);
    }

    public void OnTimer(TimerKey timer, Decision decision)
    {
        if (timer == RewriteTimer)
        {
            Rewrite(decision);
            return;
        }

        // Another leader may need the prefix until the snapshots that replace it are committed. Followers also delete it without flushing those, so pruning
        // stays one interval behind, which gives the snapshots time to reach their disks.
        long needed = _neededEarlier;
        _neededEarlier = table.FirstNeededOffset();
        if (needed > 0)
        {
            decision.OnCommitted(_ => deleteBefore(needed));
        }

        decision.SetTimer(PruneTimer, settings.PruneIntervalMs);
    }

    /// <summary>
    /// Appends one batch of tombstones and cold snapshots, and continues at once if there are more. It goes by the catalog and not by its changes, so it also
    /// finds topics that were deleted while the partition had no coordinator.
    /// </summary>
    public void Rewrite(Decision decision)
    {
        BatchBudget budget = new(decision);
        foreach (var (key, entry) in table.Entries)
        {
            bool isDeleted = decision.Topics.Find(key.TopicId) is null;
            if (!isDeleted && !IsCold(entry, decision.NowMs))
            {
                continue;
            }

            var state = entry.State;
            if (!budget.TryTake(ShareStateRecords.MaxBytes(key, isDeleted ? 0 : state.Batches.Length)))
            {
                break;
            }

            decision.Append(isDeleted
                ? ShareStateRecords.Tombstone(key)
                : ShareStateRecords.Snapshot(key, state with { SnapshotEpoch = state.SnapshotEpoch + 1, WrittenMs = decision.NowMs }));
        }

        decision.SetTimer(RewriteTimer, budget.IsFull ? 0 : settings.ColdSnapshotIntervalMs);
        decision.OnFailed((next, _) => next.SetTimer(RewriteTimer, settings.ColdSnapshotIntervalMs));
    }

    /// <summary>
    /// A snapshot is repeated only if changes follow it, so an idle shard writes nothing. The age counts in both directions, because the last coordinator's
    /// clock may have been ahead.
    /// </summary>
    private bool IsCold(ShareStateTable.Entry entry, long nowMs) =>
        entry.SnapshotOffset < table.LastChangeOffset && Math.Abs(nowMs - entry.State.WrittenMs) >= settings.ColdSnapshotIntervalMs;
}
