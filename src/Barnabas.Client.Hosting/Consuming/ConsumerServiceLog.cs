using Microsoft.Extensions.Logging;

namespace Barnabas.Client.Hosting.Consuming;

internal static partial class ConsumerServiceLog
{
    [LoggerMessage(1, LogLevel.Error, "Handling {Count} records failed. Consecutive failures: {Attempt}.")]
    public static partial void Failed(ILogger logger, Exception failure, int count, int attempt);

    [LoggerMessage(2, LogLevel.Error, "A record cannot be read. Consecutive failures: {Attempt}.")]
    public static partial void Unreadable(ILogger logger, Exception failure, int attempt);

    [LoggerMessage(3, LogLevel.Warning, "These offsets were not committed: {Offsets}. The records before them may be delivered again.")]
    public static partial void CommitFailed(ILogger logger, Exception failure, string offsets);

    [LoggerMessage(40, LogLevel.Warning, "The brokers' offset.metadata.max.bytes is too low, so barnabas why does not show this service's skips.")]
    public static partial void NotesRefused(ILogger logger);

    [LoggerMessage(4, LogLevel.Information, "The consumer of {Topics} is stopping.")]
    public static partial void Stopping(ILogger logger, string topics);

    [LoggerMessage(5, LogLevel.Warning, "The transaction of {Count} records was aborted; they are handled again. Consecutive failures: {Attempt}.")]
    public static partial void Aborted(ILogger logger, Exception failure, int count, int attempt);

    [LoggerMessage(6, LogLevel.Warning, "The consumer cannot {Action}, and will retry. Consecutive failures: {Attempt}.")]
    public static partial void WillRetry(ILogger logger, Exception failure, string action, int attempt);

    [LoggerMessage(7, LogLevel.Warning, "Skipped {Count} records, {Reason}: {Offsets}.")]
    public static partial void Skipped(ILogger logger, long count, string reason, string offsets);

    [LoggerMessage(8, LogLevel.Warning, "Handling {Count} records took {Ms} ms, but max.poll.interval.ms is {LimitMs}. They will be delivered again.")]
    public static partial void TooSlow(ILogger logger, int count, long ms, int limitMs);

    [LoggerMessage(9, LogLevel.Warning, "Attempt {Attempt} to handle {Partition}@{Offset} failed. It is retried in {Pause}.")]
    public static partial void RecordRetried(ILogger logger, Exception failure, int attempt, TopicPartition partition, long offset, TimeSpan pause);

    [LoggerMessage(EventId = 10, Message = "Attempt {Attempt} to handle {Partition}@{Offset} failed. The record was moved to {Topic}.")]
    public static partial void RecordMoved(ILogger logger, LogLevel level, Exception failure, int attempt, TopicPartition partition, long offset, string topic);

    [LoggerMessage(11, LogLevel.Error, "Attempt {Attempt} to handle {Partition}@{Offset} failed. The consumer stops; set DeadLetters to go on instead.")]
    public static partial void RecordFailed(ILogger logger, Exception failure, int attempt, TopicPartition partition, long offset);

    [LoggerMessage(12, LogLevel.Warning, "The handlers of {Partitions} are cancelled. Their records will be delivered again.")]
    public static partial void Cancelling(ILogger logger, string partitions);

    [LoggerMessage(13, LogLevel.Information, "The consumer of {Topics} is {State}.")]
    public static partial void PauseChanged(ILogger logger, string topics, string state);

    [LoggerMessage(14, LogLevel.Information, "Replaying the records since {From:O}: {Offsets}.")]
    public static partial void Replaying(ILogger logger, DateTimeOffset from, string offsets);

    [LoggerMessage(15, LogLevel.Information, "Created the topic {Topic}.")]
    public static partial void TopicCreated(ILogger logger, string topic);

    [LoggerMessage(16, LogLevel.Debug, "Handling {Partition}@{Offset} was interrupted. The record will be delivered again.")]
    public static partial void Interrupted(ILogger logger, Exception failure, TopicPartition partition, long offset);

    [LoggerMessage(17, LogLevel.Warning, "The open transaction was not aborted. The brokers abort it when it times out, or when the service starts again.")]
    public static partial void LeftOpen(ILogger logger, Exception failure);

    [LoggerMessage(18, LogLevel.Warning, "The host waits no longer for the consumer of {Topics}. Unfinished records will be delivered again.")]
    public static partial void OutOfTime(ILogger logger, Exception failure, string topics);

    [LoggerMessage(20, LogLevel.Warning, "The topic {Topic} cannot be replicated like its source topic, so it gets the broker's default replication: {Reason}")]
    public static partial void ReplicationRefused(ILogger logger, string topic, string reason);

    [LoggerMessage(70, LogLevel.Warning, "The topic {Topic} was refused, and is tried without the retention of its source topic: {Reason}")]
    public static partial void RetentionRefused(ILogger logger, string topic, string reason);

    [LoggerMessage(71, LogLevel.Information, "{Topic} has no delay in RetryTopicDelays any more. The service reads it until you delete it.")]
    public static partial void ReadsRetiredTopic(ILogger logger, string topic);

    [LoggerMessage(72, LogLevel.Warning, "The service may not read its earlier retry topic {Topic}, so records there are not handled. "
        + "Allow Read on it and restart the service, or delete the topic.")]
    public static partial void RetiredTopicForbidden(ILogger logger, string topic);

    [LoggerMessage(73, LogLevel.Information, "Set retention.ms={Ms} for {Topic}, so that its records outlast their delay of {Delay}.")]
    public static partial void RetentionRaised(ILogger logger, string topic, string ms, TimeSpan delay);

    [LoggerMessage(74, LogLevel.Warning, "{Topic} keeps its records for only {Retention}, so they are retried after {Shortened} instead of "
        + "{Delay}. Raise its retention.ms, and restart the service. {Reason}")]
    public static partial void DelayShortened(ILogger logger, string topic, TimeSpan retention, TimeSpan shortened, TimeSpan delay, string reason);

    [LoggerMessage(75, LogLevel.Information, "The handled records of {Topic} cannot be deleted, so they stay until their retention ends: {Reason}")]
    public static partial void SweepRefused(ILogger logger, string topic, string reason);

    [LoggerMessage(76, LogLevel.Debug, "Handled records of the retry and redrive topics were not deleted this time.")]
    public static partial void NotSwept(ILogger logger, Exception failure);

    [LoggerMessage(21, LogLevel.Warning, "Attempt {Attempt} to handle {Partition}@{Offset} failed. It is released in {Pause}.")]
    public static partial void RecordReleased(ILogger logger, Exception failure, int attempt, TopicPartition partition, long offset, TimeSpan pause);

    [LoggerMessage(77, LogLevel.Error, "Attempt {Attempt} to handle {Partition}@{Offset} failed. The job waits in the queue, "
        + "because its dead letter cannot be written: {Reason}")]
    public static partial void RecordLeftInQueue(ILogger logger, Exception failure, int attempt, TopicPartition partition, long offset, string reason);

    [LoggerMessage(22, LogLevel.Error, "Attempt {Attempt} to handle {Partition}@{Offset} failed. The record is rejected.")]
    public static partial void RecordRejected(ILogger logger, Exception failure, int attempt, TopicPartition partition, long offset);

    [LoggerMessage(23, LogLevel.Warning, "The queue service of {Topics} cannot read, and keeps trying.")]
    public static partial void CannotRead(ILogger logger, Exception failure, string topics);

    [LoggerMessage(24, LogLevel.Warning, "Share group {Group} delivers a record only {Limit} times, so that is used instead of DeadLetterAfter = {After}.")]
    public static partial void DeliveryLimitIsLower(ILogger logger, string group, int limit, int after);

    [LoggerMessage(50, LogLevel.Warning, "A dependency is down, so {Partition}@{Offset} is tried again in {Backoff}. That does not count as a retry.")]
    public static partial void DependencyDown(ILogger logger, Exception failure, TopicPartition partition, long offset, TimeSpan backoff);

    [LoggerMessage(51, LogLevel.Warning, "Two services with different handlers read {Topics} in the group {Group}, so each gets only "
        + "a part of the records. Give each service a GroupId of its own.")]
    public static partial void GroupIsShared(ILogger logger, string group, string topics);

    [LoggerMessage(52, LogLevel.Warning, "{Option} does not apply, because {Reason}.")]
    public static partial void WithoutEffect(ILogger logger, string option, string reason);

    [LoggerMessage(26, LogLevel.Warning, "An interceptor returned other records for a repeated batch, so the handler gets the same {Count} objects as before.")]
    public static partial void NotReadAgain(ILogger logger, int count);

    [LoggerMessage(27, LogLevel.Warning, "The log of {Partition} was truncated or created again, so its unread records from offset {From} on are gone. "
        + "The service continues at offset {To}.")]
    public static partial void LogReplaced(ILogger logger, TopicPartition partition, long from, long to);

    [LoggerMessage(28, LogLevel.Warning, "The oldest offsets cannot be looked up, so the numbers of skipped records may be too high.")]
    public static partial void StartsUnknown(ILogger logger, Exception failure);

    [LoggerMessage(29, LogLevel.Warning, "The consumer of {Topics} {Reason}.")]
    public static partial void Stalled(ILogger logger, Exception? failure, string topics, string reason);

    [LoggerMessage(30, LogLevel.Warning, "The topic {Topic} was refused, and is tried without the max.message.bytes of its source topic: {Reason}")]
    public static partial void SizeRefused(ILogger logger, string topic, string reason);

    [LoggerMessage(90, LogLevel.Information, "{Reason}")]
    public static partial void Repeated(ILogger logger, string reason);
}
