namespace Barnabas.Client.Consuming.Positions;

/// <summary>A hosted consumer's refinement of <c>auto.offset.reset</c>. Called under the assignment's lock, so it must not block.</summary>
internal interface IResetPolicy
{
    AutoOffsetReset PlaceOf(TopicPartition partition, ResetCause cause);

    void OnReset(PositionReset reset);
}
