using Microsoft.Extensions.Logging;

namespace Barnabas.Client.Hosting.Consuming.Queues;

internal static partial class QueueLog
{
    [LoggerMessage(101, LogLevel.Error, "Delivery {Count} of {Partition}@{Offset} failed, and was its last. The service has "
        + "written no dead letter, so the brokers drop the record unless the group names a dead-letter topic.")]
    public static partial void Exhausted(ILogger logger, Exception failure, int count, TopicPartition partition, long offset);

    [LoggerMessage(102, LogLevel.Warning, "Share group {Group} has no delivery left after DeadLetterAfter, so the brokers drop a "
        + "record that crashes the service. Set DeadLetterAfter below {Limit}, or raise share.delivery.count.limit.")]
    public static partial void NoSpareDelivery(ILogger logger, string group, int limit);

    [LoggerMessage(103, LogLevel.Debug, "The brokers cannot be asked about share group {Group}.")]
    public static partial void NotInspected(ILogger logger, Exception failure, string group);

    [LoggerMessage(104, LogLevel.Information, "Set {Key}={Value} for share group {Group}.")]
    public static partial void SettingApplied(ILogger logger, string key, string value, string group);

    [LoggerMessage(105, LogLevel.Warning, "The queue service cannot apply {Setting}, so its group's value counts. {Reason} "
        + "To change it, run: barnabas configs --bootstrap-server ... --alter {Arguments}")]
    public static partial void SettingNotApplied(ILogger logger, string setting, string reason, string arguments);

    [LoggerMessage(106, LogLevel.Warning, "The start offsets of share group {Group} are unknown. In a topic that is new to it, "
        + "it skips the jobs before its first fetch if its share.auto.offset.reset is latest.")]
    public static partial void StartUnknown(ILogger logger, Exception failure, string group);

    [LoggerMessage(107, LogLevel.Warning, "Share group {Group} has not read {Partition} before. It skips the {Count} jobs there "
        + "if its share.auto.offset.reset is latest.")]
    public static partial void OlderJobs(ILogger logger, string group, TopicPartition partition, long count);

    [LoggerMessage(108, LogLevel.Error, "{Partition}@{Offset} is paused in its last delivery, and its broker counts a restart as "
        + "a delivery. Keep this instance running until the dependency is back, or the job is given up. Set DeadLetters to keep such jobs.")]
    public static partial void PausedInLastDelivery(ILogger logger, TopicPartition partition, long offset);

    [LoggerMessage(109, LogLevel.Warning, "The queue service of group {Group} cannot use its topics {Topics} yet. It runs jobs, but one "
        + "that keeps failing waits until its dead letter can be written. Create the topics, and allow the service to write the "
        + "dead-letter topics and to read the redrive topics. To do without dead letters, set DeadLetters = false.")]
    public static partial void DeadLettersNotReady(ILogger logger, Exception failure, string group, string topics);

    [LoggerMessage(110, LogLevel.Error, "Attempt {Attempt} to handle {Partition}@{Offset} failed. The group has a delivery limit, so the "
        + "service holds the job until its dead letter can be written: {Reason}")]
    public static partial void Held(ILogger logger, Exception failure, int attempt, TopicPartition partition, long offset, string reason);
}
