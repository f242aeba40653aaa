using Barnabas.Coordination.Catalog;
using Barnabas.Coordination.Runtime;

namespace Barnabas.Coordination.Groups.Offsets;

/// <summary>
/// Keeps the offsets of missing topics that may return, although later topics of the same names write to the same keys. Only a record
/// without an expiry time has a topic id, so such offsets expire by the broker's retention. Owned by the shard's loop.
/// </summary>
internal sealed class OffsetHolds(OffsetTable committed, DeletedTopics deleted)
{
    /// <summary>Returns the record of a commit, which includes what the commit must not overwrite.</summary>
    public CoordinatorRecord Commit(in OffsetKey key, in CommittedOffset offset, ITopicCatalog topics) =>
        OffsetRecords.Commit(key, WithDisplaced(key, offset, topics));

    public CommittedOffset WithDisplaced(in OffsetKey key, in CommittedOffset offset, ITopicCatalog topics) =>
        topics.HeldIdOf(key.Topic) == Guid.Empty
            ? offset
            : offset with { ExpireTimestampMs = CommittedOffset.NeverExpires, Displaced = Needed(key, offset.TopicId, topics) };

    /// <summary>Removes one topic's offset under a key, and keeps those of the others. Returns false if the batch is full.</summary>
    public bool TryRemove(in OffsetKey key, Guid topicId, TombstoneBatch batch)
    {
        ITopicCatalog topics = batch.Decision.Topics;
        if (Needed(key, topicId, topics) is not { Value: var survivor })
        {
            return batch.TryAppend(key);
        }

        if (topics.Find(survivor.TopicId) is null)
        {
            deleted.Hold((key.Topic, survivor.TopicId), batch.Decision);
        }

        return batch.TryReplace(key, survivor);
    }

    /// <summary>Returns a displaced offset whose topic is back as the record's own, or null if there is none.</summary>
    public static CommittedOffset? Returned(in CommittedOffset stored, Guid topicId, ITopicCatalog topics) =>
        stored.Displaced?.Value.For(topicId) is { } returned ? returned with { Displaced = Needed(stored, topicId, topics) } : null;

    private static DisplacedOffset? Needed(in CommittedOffset offset, Guid except, ITopicCatalog topics)
    {
        DisplacedOffset? earlier = offset.Displaced is { } next ? Needed(next.Value, except, topics) : null;
        bool isNeeded = offset.TopicId != except && (topics.MayReturn(offset.TopicId) || topics.Find(offset.TopicId) is not null);
        return isNeeded ? new DisplacedOffset(offset with { Displaced = earlier }) : earlier;
    }

    private DisplacedOffset? Needed(in OffsetKey key, Guid except, ITopicCatalog topics)
    {
        if (!committed.TryGet(key, out var stored))
        {
            return null;
        }

        // Commits have ids during a hold, so an offset without an id is from before the hold.
        if (stored.TopicId == Guid.Empty)
        {
            stored = stored with { TopicId = topics.HeldIdOf(key.Topic), ExpireTimestampMs = CommittedOffset.NeverExpires };
        }

        return Needed(stored, except, topics);
    }
}
