using Microsoft.Extensions.Logging;

namespace Barnabas.Client.Hosting.Consuming.Queues;

internal static partial class QueueLog
{
    [LoggerMessage(101, LogLevel.Error, "Delivery {Count} of {Partition}@{Offset} failed, and was its last. The brokers drop "
        + "the record unless the group names a dead-letter topic. Set DeadLetters to keep such records.")]
    public static partial void Exhausted(ILogger logger, Exception failure, int count, TopicPartition partition, long offset);

    [LoggerMessage(102, LogLevel.Warning, "Share group {Group} has no delivery left after DeadLetterAfter, so a record that "
        + "crashes the service gets no dead letter. Set DeadLetterAfter below {Limit}, or raise share.delivery.count.limit.")]
    public static partial void NoSpareDelivery(ILogger logger, string group, int limit);

    [LoggerMessage(103, LogLevel.Debug, "The brokers cannot be asked about share group {Group}.")]
    public static partial void NotInspected(ILogger logger, Exception failure, string group);
}
