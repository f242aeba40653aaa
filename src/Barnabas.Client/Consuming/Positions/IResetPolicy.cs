namespace Barnabas.Client.Consuming.Positions;

/// <summary>A hosted consumer's refinement of <c>auto.offset.reset</c>. Called by the consumer's loop, so it must not block.</summary>
internal interface IResetPolicy
{
    AutoOffsetReset PlaceOf(TopicPartition partition, ResetCause cause);

    void OnReset(PositionReset reset);

    /// <summary>Receives the offsets of newly assigned partitions. Returns whether the policy needs all offsets of the group.</summary>
    bool OnCommitted(IReadOnlyCollection<TopicPartition> partitions, IReadOnlyDictionary<TopicPartition, OffsetAndMetadata> offsets);

    void OnGroupOffsets(IReadOnlyDictionary<TopicPartition, OffsetAndMetadata> offsets);
}
