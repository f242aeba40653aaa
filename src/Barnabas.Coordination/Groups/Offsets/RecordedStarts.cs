using System.Text;
using Barnabas.Coordination.Runtime;
using Barnabas.Protocol.History;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Wire;

namespace Barnabas.Coordination.Groups.Offsets;

/// <summary>
/// Records the start of a partition that is empty while a group subscribes to it, because every reset policy begins there.
/// Many clients commit only in partitions that had a record, and would otherwise skip what arrives during their restart.
/// The broker finds out which partitions are empty. Owned by the shard's loop.
/// </summary>
internal sealed class RecordedStarts(GroupTable groups, OffsetTable committed, PendingOffsets pending, DeletedTopics deleted, AddedPartitions added)
{
    /// <summary>An upper bound for an offset record's bytes apart from its strings.</summary>
    private const int RecordOverheadBytes = 88;

    /// <summary>Kafka's console consumer invents such a group for each run. Offsets would keep it listed, with a growing lag.</summary>
    private const string ThrowawayPrefix = "console-consumer-";

    /// <summary>Whether a request has a member's first positions. It may arrive late, so it must not replace a commit.</summary>
    public static bool IsFirstCommit(OffsetCommitRequest request) =>
        request.UnknownTaggedFields?.Exists(static field => field.Tag == ExtensionTags.RecordedStart) == true;

    /// <summary>Whether a client has committed in a partition, also in a transaction that is still open.</summary>
    public bool HasCommit(in OffsetKey key, Guid topicId) => pending.Contains(key) || OffsetOf(key, topicId) is { IsRecordedStart: false };

    /// <summary>The topics in which the group's members are expected to commit.</summary>
    public HashSet<string> TopicsOf(string groupId) =>
        groups.Find(groupId) is { IsEmpty: false } group && !groupId.StartsWith(ThrowawayPrefix, StringComparison.Ordinal)
            ? [.. group.TopicsToCommit.Where(GroupPosition.ExpectsCommits)]
            : [];

    /// <summary>Appends the starts of subscribed partitions that have no offset, not even in an open transaction.</summary>
    /// <returns>How many of the starts are done. The others did not fit into the batch.</returns>
    public int Record(Decision decision, string groupId, ReadOnlySpan<PartitionStart> starts)
    {
        HashSet<string> subscribed = TopicsOf(groupId);
        var budget = new BatchBudget(decision);
        for (int i = 0; i < starts.Length; i++)
        {
            var (topic, topicId, partition, offset) = starts[i];
            var key = new OffsetKey(groupId, topic, partition);
            bool hasOffset = pending.Contains(key) || OffsetOf(key, topicId) is not null;
            if (hasOffset || !subscribed.Contains(topic) || decision.Topics.Find(topic)?.Id != topicId)
            {
                continue;
            }

            if (!budget.TryTake(Encoding.UTF8.GetByteCount(groupId) + Encoding.UTF8.GetByteCount(topic) + RecordOverheadBytes))
            {
                return i;
            }

            decision.Append(OffsetRecords.Commit(key, new CommittedOffset
            {
                Offset = offset,
                LeaderEpoch = -1,
                Metadata = "",
                CommitTimestampMs = decision.NowMs,
                ExpireTimestampMs = CommittedOffset.NeverExpires,
                TopicId = topicId,
                KnownPartitions = added.KnownPartitions(groupId, topic, topicId, decision.Topics),
                IsRecordedStart = true,
                RecordOffset = -1,
            }));
        }

        return starts.Length;
    }

    /// <summary>The groups that have members and starts, but no commit.</summary>
    public IEnumerable<string> RunningWithoutCommits() =>
        committed.Groups.Where(id => groups.Find(id) is { IsEmpty: false } && !HasCommits(id));

    /// <summary>The starts of a group in which no client has committed; none for any other group.</summary>
    public List<PartitionStart> OfGroupWithoutCommits(string groupId)
    {
        if (HasCommits(groupId))
        {
            return [];
        }

        return
        [
            .. from topic in committed.Of(groupId)
               from index in Enumerable.Range(0, topic.Value.Count)
               let offset = topic.Value[index]
               select new PartitionStart(topic.Key, offset.TopicId, topic.Value.Partitions[index], offset.Offset),
        ];
    }

    /// <summary>Removes the starts of a group in which no client has committed.</summary>
    /// <returns>Whether that was all of them. If not, the batch is full.</returns>
    public bool TryWithdraw(Decision decision, string groupId)
    {
        var batch = new TombstoneBatch(decision);
        return Enumerable.Reverse(OfGroupWithoutCommits(groupId)).All(start => batch.TryAppend(new OffsetKey(groupId, start.Topic, start.Partition)));
    }

    private bool HasCommits(string groupId) => pending.ContainsGroup(groupId)
        || committed.Of(groupId).Values.Any(static offsets => offsets.Any(static offset => !offset.IsRecordedStart));

    private CommittedOffset? OffsetOf(in OffsetKey key, Guid topicId) =>
        committed.TryGet(key, out var offset) && offset.IsOf(topicId) && !deleted.Owns(key.Topic, offset) ? offset : null;
}
