using Barnabas.Coordination.Catalog;
using Barnabas.Coordination.Runtime;
using Barnabas.Protocol.Errors;
using Microsoft.Extensions.Logging;

namespace Barnabas.Coordination.Groups.Offsets;

/// <summary>
/// Removes what is no longer needed. Every <c>offsets.retention.check.interval.ms</c> it removes expired offsets and the groups that have none left;
/// the offsets of a deleted topic go at once, or at one of these checks if the deletion was missed. A large sweep continues in the next decision.
/// Partitions are removed last to first, which is cheapest for <see cref="PartitionOffsets"/>. Owned by the shard's loop; the remaining work is not
/// recorded.
/// </summary>
internal sealed partial class OffsetSweep(
    GroupTable groups,
    OffsetTable committed,
    PendingOffsets pending,
    DeletedTopics deleted,
    AddedPartitions added,
    IGroupConfiguration configuration,
    ILogger logger)
{
    private const int RetryMs = 1000;

    private static readonly TimerKey Expiry = new(GroupTimer.Expiry);
    private static readonly TimerKey Deletion = new(GroupTimer.Expiry, Member: "deleted topics");

    /// <summary>The groups that the current search for expired offsets has yet to visit.</summary>
    private readonly Queue<string> _groups = new();

    /// <summary>The names under which offsets of deleted topics have yet to be removed.</summary>
    private readonly Queue<string> _deletedTopics = new();

    private readonly TopicIdBackfill _backfill = new(committed, pending, deleted, logger);

    public void OnLoaded(Decision decision)
    {
        LookForDeletedTopics(decision);
        _backfill.Begin(decision);
        decision.SetTimer(Expiry, configuration.Broker.OffsetsRetentionCheckIntervalMs);
    }

    public void OnCatalog(CatalogChange change, Decision decision)
    {
        deleted.OnCatalog(change, decision);
        foreach (var topic in change.Deleted)
        {
            _deletedTopics.Enqueue(topic.Name);
        }

        SweepDeletedTopics(decision);
    }

    public void OnTimer(TimerKey timer, Decision decision)
    {
        if (timer == Deletion)
        {
            SweepDeletedTopics(decision);
        }
        else if (timer == TopicIdBackfill.Timer)
        {
            _backfill.OnTimer(decision);
        }
        else
        {
            SweepExpired(decision);
        }
    }

    private void LookForDeletedTopics(Decision decision)
    {
        foreach (string topic in deleted.Review(decision).Except(_deletedTopics).ToList())
        {
            _deletedTopics.Enqueue(topic);
        }

        if (_deletedTopics.Count > 0)
        {
            decision.SetTimer(Deletion, 0);
        }
    }

    private void SweepDeletedTopics(Decision decision)
    {
        TombstoneBatch batch = new(decision);
        List<string> done = [];
        while (!batch.IsFull && _deletedTopics.TryPeek(out string? topic))
        {
            if (AppendDeleted(topic, batch))
            {
                _deletedTopics.Dequeue();
                done.Add(topic);
            }
        }

        if (_deletedTopics.Count > 0)
        {
            decision.SetTimer(Deletion, 0);
        }

        if (decision.Records.Count > 0)
        {
            LogDeletedTopics(logger, decision.Records.Count, done.Count);
            decision.OnFailed((next, error) =>
            {
                LogFailed(logger, decision.Records.Count, error);
                done.ForEach(_deletedTopics.Enqueue);
                next.SetTimer(Deletion, RetryMs);
            });
        }
    }

    private bool AppendDeleted(string topic, TombstoneBatch batch)
    {
        foreach (string group in committed.HasTopic(topic) ? committed.Groups : [])
        {
            if (!committed.Of(group).TryGetValue(topic, out var partitions))
            {
                continue;
            }

            for (int i = partitions.Count - 1; i >= 0; i--)
            {
                OffsetKey key = new(group, topic, partitions.Partitions[i]);
                if (deleted.Owns(topic, partitions.Offsets[i]) && !IsPendingForNewTopic(key) && !batch.TryAppend(key))
                {
                    return false;
                }
            }
        }

        return pending.OfTopic(topic).All(key => committed.Contains(key) || IsPendingForNewTopic(key) || batch.TryAppend(key));
    }

    /// <summary>A tombstone also discards the offsets of open transactions, so such a partition waits for the next check.</summary>
    private bool IsPendingForNewTopic(OffsetKey key) => pending.Of(key).Any(offset => !deleted.Owns(key.Topic, offset));

    private void SweepExpired(Decision decision)
    {
        if (_groups.Count == 0)
        {
            LookForDeletedTopics(decision);
            _backfill.Begin(decision);
            added.Review(decision);
            foreach (var group in groups.All)
            {
                _groups.Enqueue(group.Id);
            }
        }

        TombstoneBatch batch = new(decision);
        while (!batch.IsFull && _groups.TryPeek(out string? id))
        {
            if (groups.Find(id) is not { } group || AppendExpired(group, batch))
            {
                _groups.Dequeue();
            }
        }

        long interval = configuration.Broker.OffsetsRetentionCheckIntervalMs;
        decision.SetTimer(Expiry, _groups.Count > 0 ? 0 : interval);
        if (decision.Records.Count > 0)
        {
            LogExpired(logger, decision.Records.Count);
            decision.OnFailed((next, error) =>
            {
                LogFailed(logger, decision.Records.Count, error);
                _groups.Clear();
                next.SetTimer(Expiry, interval);
            });
        }
    }

    /// <returns>Whether the group is finished. If not, the batch is full.</returns>
    private bool AppendExpired(Group group, TombstoneBatch batch)
    {
        bool isEmpty = true;
        foreach (var (topic, partitions) in committed.Of(group.Id))
        {
            long? retentionMs = null;
            for (int i = partitions.Count - 1; i >= 0; i--)
            {
                OffsetKey key = new(group.Id, topic, partitions.Partitions[i]);
                if (!IsExpired(group, topic, partitions.Offsets[i], batch.Decision.NowMs, ref retentionMs) || pending.Contains(key))
                {
                    isEmpty = false;
                }
                else if (!batch.TryAppend(key))
                {
                    return false;
                }
            }
        }

        return !isEmpty || !group.IsDisposable || pending.ContainsGroup(group.Id) || batch.TryAppendEnd(group);
    }

    /// <summary>Reads the topic's settings only for an offset that has passed the least retention, and only once.</summary>
    private bool IsExpired(Group group, string topic, in CommittedOffset offset, long nowMs, ref long? retentionMs)
    {
        if (group.RetentionBase(topic, offset.CommitTimestampMs, nowMs) is not { } baseMs)
        {
            return false;
        }

        return offset.ExpireTimestampMs != CommittedOffset.NeverExpires
            ? nowMs >= offset.ExpireTimestampMs
            : nowMs - baseMs >= configuration.Broker.OffsetsRetentionMs
                && nowMs - baseMs >= (retentionMs ??= configuration.OffsetsRetentionMs(topic));
    }

    [LoggerMessage(Level = LogLevel.Information, Message = "Removing offsets and groups that have expired: {Records} records.")]
    private static partial void LogExpired(ILogger logger, int records);

    [LoggerMessage(Level = LogLevel.Information, Message = "Removing {Records} offsets of deleted topics ({Topics} of them done).")]
    private static partial void LogDeletedTopics(ILogger logger, int records, int topics);

    [LoggerMessage(Level = LogLevel.Warning, Message = "{Records} offsets and groups could not be removed and stay for now: {Error}.")]
    private static partial void LogFailed(ILogger logger, int records, ErrorCode error);
}
