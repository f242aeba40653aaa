using Barnabas.Coordination.ShareState;

namespace Barnabas.Broker.Sharing.DeadLetters;

/// <summary>Consecutive records of a share partition, both ends included, that become dead letters for the same reason.</summary>
internal sealed record DeadLetterRange(SharePartitionKey Source, long FirstOffset, long LastOffset, short DeliveryCount, DeadLetterReason Reason);
