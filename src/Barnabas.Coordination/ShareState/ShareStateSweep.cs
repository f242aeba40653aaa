using Barnabas.Coordination.Runtime;

namespace Barnabas.Coordination.ShareState;

/// <summary>
/// Keeps a shard's log short, because its topic has neither compaction nor retention: removes the state of deleted topics, repeats old snapshots at the end of
/// the log, and has everything before the oldest snapshot deleted. It does so at intervals, and early if the log is much longer than its state.
/// Owned by the shard's loop.
/// </summary>
internal sealed class ShareStateSweep(ShareStateTable table, ShareStateSettings settings, Action<long> deleteBefore)
{
    /// <summary>A new coordinator replays fewer records in a few milliseconds.</summary>
    internal const int MinPrunedRecords = 20_000;

    /// <summary>Longer than Linux keeps the followers' copies of new snapshots in memory only.</summary>
    internal const int EarlyPruneDelayMs = 45_000;

    private static readonly TimerKey RewriteTimer = new(1);
    private static readonly TimerKey PruneTimer = new(2);
    private static readonly TimerKey EarlyPruneTimer = new(3);

    /// <summary>The first offset that was needed one interval ago.</summary>
    private long _neededEarlier;

    /// <summary>While an early pruning rewrites the snapshots, those below this offset count as cold.</summary>
    private long? _outdatedBelow;

    /// <summary>The first offset that was needed when the snapshots of an early pruning were committed.</summary>
    private long? _neededAfterRewrite;

    private long _prunedBelow;

    private long LogRecords => table.EndOffset - Math.Max(table.FirstOffset ?? 0, _prunedBelow);

    public void OnLoaded(Decision decision)
    {
        _neededEarlier = table.FirstNeededOffset();
        decision.SetTimer(RewriteTimer, settings.ColdSnapshotIntervalMs);
        decision.SetTimer(PruneTimer, settings.PruneIntervalMs);
        PruneIfLong(decision);
    }

    /// <summary>Begins an early pruning if the snapshots that it writes are few beside the records that it removes.</summary>
    public void PruneIfLong(Decision decision)
    {
        bool isPruning = _outdatedBelow is not null || _neededAfterRewrite is not null;
        if (settings.PrunesEarly && !isPruning && LogRecords > Math.Max(MinPrunedRecords, 4L * table.Entries.Count))
        {
            _outdatedBelow = table.EndOffset;
            decision.SetTimer(RewriteTimer, 0);
        }
    }

    public void OnTimer(TimerKey timer, Decision decision)
    {
        if (timer == RewriteTimer)
        {
            Rewrite(decision);
            return;
        }

        if (timer == EarlyPruneTimer)
        {
            Prune(decision, _neededAfterRewrite ?? 0);
            _neededAfterRewrite = null;
            PruneIfLong(decision);
            return;
        }

        // Another leader may need the prefix until the snapshots that replace it are committed. Followers also delete it without flushing those, so pruning
        // stays one interval behind, which gives the snapshots time to reach their disks.
        Prune(decision, _neededEarlier);
        _neededEarlier = table.FirstNeededOffset();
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
        if (_outdatedBelow is not null && !budget.IsFull)
        {
            decision.OnCommitted(OnRewritten);
        }
    }

    private void OnRewritten(Decision decision)
    {
        _outdatedBelow = null;
        _neededAfterRewrite = table.FirstNeededOffset();
        decision.SetTimer(EarlyPruneTimer, EarlyPruneDelayMs);
    }

    private void Prune(Decision decision, long needed)
    {
        if (needed > 0)
        {
            _prunedBelow = Math.Max(_prunedBelow, needed);
            decision.OnCommitted(_ => deleteBefore(needed));
        }
    }

    /// <summary>
    /// A snapshot is repeated only if changes follow it, so an idle shard writes nothing. The age counts in both directions, because the last coordinator's
    /// clock may have been ahead.
    /// </summary>
    private bool IsCold(ShareStateTable.Entry entry, long nowMs) =>
        entry.SnapshotOffset < _outdatedBelow
        || (entry.SnapshotOffset < table.LastChangeOffset && Math.Abs(nowMs - entry.Summary.WrittenMs) >= settings.ColdSnapshotIntervalMs);
}
