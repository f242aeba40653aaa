namespace Barnabas.Broker.Sharing.DeadLetters;

/// <summary>The reason is not stored. After loading Archiving records, Kafka infers it from whether their delivery count has reached the limit.</summary>
internal enum DeadLetterReason
{
    Rejected,
    DeliveryLimitReached,
}
