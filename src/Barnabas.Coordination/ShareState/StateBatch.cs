namespace Barnabas.Coordination.ShareState;

/// <summary>A range of offsets, both ends included, whose records have the same state and delivery count.</summary>
/// <param name="FirstOffset">The first offset of the range.</param>
/// <param name="LastOffset">The last offset of the range.</param>
/// <param name="DeliveryState">Kafka's state byte: 0 Available, 2 Acknowledged, 3 Archiving, 4 Archived.</param>
/// <param name="DeliveryCount">How often the records have been delivered.</param>
internal readonly record struct StateBatch(long FirstOffset, long LastOffset, sbyte DeliveryState, short DeliveryCount)
{
    private const sbyte Acknowledged = 2, Archived = 4;

    /// <summary>Whether the records are never delivered again.</summary>
    public bool IsSettled => DeliveryState is Acknowledged or Archived;
}
