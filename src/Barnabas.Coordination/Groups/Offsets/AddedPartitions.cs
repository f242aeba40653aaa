using System.Text;
using Barnabas.Coordination.Catalog;
using Barnabas.Coordination.Runtime;
using Barnabas.Protocol.Copying;
using Barnabas.Protocol.Errors;
using Microsoft.Extensions.Logging;

namespace Barnabas.Coordination.Groups.Offsets;

/// <summary>
/// Commits offset 0 in each partition that is added to a topic in which a group has offsets. Most clients would otherwise
/// start at the end, and skip what was written before they noticed the partition. Each offset records how many partitions
/// its group has known, so a new coordinator finds the additions that its predecessor missed. Owned by the shard's loop.
/// </summary>
internal sealed partial class AddedPartitions(OffsetTable committed, PendingOffsets pending, DeletedTopics deleted, ILogger logger)
{
    /// <summary>An upper bound for an offset record's bytes apart from its strings.</summary>
    private const int RecordOverheadBytes = 88;

    private const int RetryMs = 1000;

    /// <summary>The last catalog whose additions all have their offsets. It stands in for offsets that record no number.</summary>
    private ITopicCatalog? _settled;
    private ITopicCatalog? _latest;

    public static TimerKey Timer { get; } = new(GroupTimer.Expiry, Member: "added partitions");

    /// <summary>Returns the <see cref="CommittedOffset.KnownPartitions"/> for a group's commit.</summary>
    public int KnownPartitions(string group, string name, Guid topicId, ITopicCatalog topics)
    {
        int count = Find(topics, name, topicId)?.PartitionCount ?? 0;
        int known = FirstAdded(group, name, topicId) ?? count;
        while (known < count && HasOffset(new OffsetKey(group, name, known), topicId))
        {
            known++;
        }

        return known;
    }

    /// <summary>
    /// Whether a partition without an offset is about to get offset 0. A member may learn of a partition from another broker
    /// before this shard does.
    /// </summary>
    public bool StartsAtBeginning(Group group, string name, Guid topicId, int partition) =>
        partition >= FirstAdded(group.Id, name, topicId)
        && (partition < Find(_latest, name, topicId)?.PartitionCount || group.IsSubscribedTo(name));

    public void OnCatalog(CatalogChange change, Decision decision)
    {
        bool hasGrown = change.Changed.Any(name => change.Catalog.Find(name)?.PartitionCount > _latest?.Find(name)?.PartitionCount);
        if (hasGrown || _settled != _latest)
        {
            Review(decision);
        }
        else
        {
            _latest = decision.Topics;
            _settled = decision.Topics;
        }
    }

    /// <summary>Compares all groups with the catalog.</summary>
    public void Review(Decision decision)
    {
        _latest = decision.Topics;
        if (MissingOffsets(decision.Topics).Any())
        {
            decision.SetTimer(Timer, 0);
        }
        else
        {
            _settled = decision.Topics;
        }
    }

    public void OnTimer(Decision decision)
    {
        var budget = new BatchBudget(decision);
        foreach (var (key, offset) in MissingOffsets(decision.Topics))
        {
            if (!budget.TryTake(Encoding.UTF8.GetByteCount(key.Group) + Encoding.UTF8.GetByteCount(key.Topic) + RecordOverheadBytes))
            {
                break;
            }

            decision.Append(OffsetRecords.Commit(key, offset));
        }

        if (decision.Records.Count == 0)
        {
            _settled = decision.Topics;
            return;
        }

        LogStarted(logger, decision.Records.Count);
        decision.OnCommitted(Review);
        decision.OnFailed((next, error) =>
        {
            LogFailed(logger, decision.Records.Count, error);
            next.SetTimer(Timer, RetryMs);
        });
    }

    private static CatalogTopic? Find(ITopicCatalog? topics, string name, Guid id) =>
        topics?.Find(name) is { } topic && topic.Id == id ? topic : null;

    private IEnumerable<(OffsetKey Key, CommittedOffset Offset)> MissingOffsets(ITopicCatalog topics)
    {
        foreach (string group in committed.Groups)
        {
            foreach (var (name, offsets) in committed.Of(group))
            {
                if (topics.Find(name) is { } topic && FirstAdded(group, name, topic.Id) is { } first && first < topic.PartitionCount)
                {
                    foreach (var missing in MissingOffsets(group, topic, first, offsets))
                    {
                        yield return missing;
                    }
                }
            }
        }
    }

    private IEnumerable<(OffsetKey Key, CommittedOffset Offset)> MissingOffsets(string group, CatalogTopic topic, int first, PartitionOffsets offsets)
    {
        OffsetKey[] keys =
        [
            .. Enumerable.Range(first, topic.PartitionCount - first)
                .Select(partition => new OffsetKey(group, topic.Name, partition))
                .Where(key => !HasOffset(key, topic.Id)),
        ];

        // The group has done nothing, so an abandoned group expires no later for this.
        long lastCommitMs = offsets.Max(static offset => offset.CommitTimestampMs);

        // A new record would override the offset of an open transaction, so the rest waits for the next review.
        return keys.TakeWhile(key => !pending.Contains(key)).Select(key => (key, new CommittedOffset
        {
            Offset = 0,
            LeaderEpoch = -1,
            Metadata = "",
            CommitTimestampMs = lastCommitMs,
            ExpireTimestampMs = CommittedOffset.NeverExpires,
            TopicId = topic.Id,
            IsRecordedStart = true,

            // Only the last record says that the work is done, because the records may take several batches.
            KnownPartitions = key == keys[^1] ? topic.PartitionCount : first,
            RecordOffset = -1,
        }));
    }

    /// <summary>Returns null if the group has no offsets in the topic, or if nothing tells which partitions the topic had then.</summary>
    private int? FirstAdded(string group, string name, Guid topicId)
    {
        // A mirror keeps its progress in offsets, which are no positions.
        if (group == MirrorProgress.Group || !committed.Of(group).TryGetValue(name, out var offsets))
        {
            return null;
        }

        for (int i = 0; i < offsets.Count; i++)
        {
            if (IsCurrent(name, topicId, offsets[i]))
            {
                return offsets.KnownPartitions(topicId) is > 0 and var known ? known : Find(_settled, name, topicId)?.PartitionCount;
            }
        }

        return null;
    }

    private bool HasOffset(in OffsetKey key, Guid topicId) => committed.TryGet(key, out var offset) && IsCurrent(key.Topic, topicId, offset);

    private bool IsCurrent(string name, Guid topicId, in CommittedOffset offset) => offset.IsOf(topicId) && !deleted.Owns(name, offset);

    [LoggerMessage(Level = LogLevel.Information, Message = "Starting groups at the beginning of added partitions: {Records} offsets.")]
    private static partial void LogStarted(ILogger logger, int records);

    [LoggerMessage(Level = LogLevel.Warning, Message = "{Records} offsets of added partitions could not be recorded: {Error}. Trying again.")]
    private static partial void LogFailed(ILogger logger, int records, ErrorCode error);
}
