using Barnabas.Client.Consuming;

namespace Barnabas.Client.Hosting.Consuming.Polling;

/// <summary>Keeps the offsets to commit from passing unfinished records. Stateless.</summary>
internal static class CommitOffsets
{
    /// <summary>
    /// Moves a partition's offset back to an unfinished record, and never forward: the position may have jumped back since the record was read, because the
    /// topic was created again, its log was truncated or the offset was reset.
    /// </summary>
    public static void HoldAt<TKey, TValue>(this Dictionary<TopicPartition, OffsetAndMetadata> offsets, ConsumerRecord<TKey, TValue> unfinished)
    {
        if (offsets.TryGetValue(unfinished.TopicPartition, out OffsetAndMetadata? position) && unfinished.Offset < position.Offset)
        {
            // Epochs rise within a log, so a higher one is from another log. The next owner would not find it, and would apply auto.offset.reset.
            int? epoch = unfinished.LeaderEpoch <= position.LeaderEpoch ? unfinished.LeaderEpoch : null;
            offsets[unfinished.TopicPartition] = position with { Offset = unfinished.Offset, LeaderEpoch = epoch };
        }
    }
}
