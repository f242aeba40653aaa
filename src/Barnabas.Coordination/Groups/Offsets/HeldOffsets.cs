using Barnabas.Coordination.Catalog;
using Barnabas.Coordination.Runtime;

namespace Barnabas.Coordination.Groups.Offsets;

/// <summary>
/// Keeps the offsets of missing topics that may return, although later topics of the same names write to the same keys. Only a record
/// without an expiry time has a topic id, so such offsets expire by the broker's retention. Owned by the shard's loop.
/// </summary>
internal sealed class HeldOffsets(OffsetTable committed, DeletedTopics deleted)
{
    /// <summary>Returns the record of a commit, which includes what the commit must not overwrite.</summary>
    public CoordinatorRecord Commit(in OffsetKey key, in CommittedOffset offset, ITopicCatalog topics)
    {
        if (topics.HeldIdOf(key.Topic) == Guid.Empty)
        {
            return OffsetRecords.Commit(key, offset);
        }

        return OffsetRecords.Commit(key, offset with
        {
            ExpireTimestampMs = CommittedOffset.NeverExpires,
            Displaced = committed.TryGet(key, out var stored) ? Needed(Identified(key.Topic, stored, topics), offset.TopicId, topics) : null,
        });
    }

    /// <summary>Returns what has to take the place of a deleted topic's offset, or null if a tombstone may.</summary>
    public CommittedOffset? SurvivorOf(string topic, in CommittedOffset stored, ITopicCatalog topics) =>
        Needed(Identified(topic, stored, topics), stored.TopicId, topics)?.Value;

    /// <summary>Returns a displaced offset whose topic is back as the record's own, or null if there is none.</summary>
    public static CommittedOffset? Returned(in CommittedOffset stored, Guid topicId, ITopicCatalog topics) =>
        stored.Displaced?.Value.For(topicId) is { } returned ? returned with { Displaced = Needed(stored, topicId, topics) } : null;

    private static DisplacedOffset? Needed(in CommittedOffset offset, Guid except, ITopicCatalog topics)
    {
        DisplacedOffset? earlier = offset.Displaced is { } next ? Needed(next.Value, except, topics) : null;
        bool isNeeded = offset.TopicId != except && (topics.MayReturn(offset.TopicId) || topics.Find(offset.TopicId) is not null);
        return isNeeded ? new DisplacedOffset(offset with { Displaced = earlier }) : earlier;
    }

    /// <summary>An offset without an id is the held topic's if the shard has seen its name go missing.</summary>
    private CommittedOffset Identified(string topic, in CommittedOffset offset, ITopicCatalog topics) =>
        offset.TopicId == Guid.Empty && deleted.Hides(topic, offset)
            ? offset with { TopicId = topics.HeldIdOf(topic), ExpireTimestampMs = CommittedOffset.NeverExpires }
            : offset;
}
