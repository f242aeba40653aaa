using Barnabas.Protocol.Errors;
using Microsoft.Extensions.Logging;

namespace Barnabas.Client.Consuming;

internal static partial class ConsumerLog
{
    [LoggerMessage(1, LogLevel.Error, "The consumer's loop failed")]
    public static partial void LoopFailed(ILogger logger, Exception exception);

    [LoggerMessage(2, LogLevel.Information, "A fetch from broker {Node} failed: {Reason}")]
    public static partial void FetchFailed(ILogger logger, int node, string reason);

    [LoggerMessage(3, LogLevel.Warning, "Offsets were not committed: {Reason}")]
    public static partial void CommitFailed(ILogger logger, string reason);

    [LoggerMessage(4, LogLevel.Error, "Interceptor {Interceptor} failed")]
    public static partial void InterceptorFailed(ILogger logger, Exception failure, Type interceptor);

    [LoggerMessage(5, LogLevel.Information, "The fetch of {Partition} from broker {Node} was refused: {Error}")]
    public static partial void FetchRefused(ILogger logger, TopicPartition partition, int node, ErrorCode error);

    [LoggerMessage(6, LogLevel.Debug, "The offset lookup for {Partition} returned {Offset} ({Error})")]
    public static partial void Found(ILogger logger, TopicPartition partition, long offset, ErrorCode error);

    [LoggerMessage(7, LogLevel.Warning, "There is no topic {Topic} yet: this consumer waits for it")]
    public static partial void AwaitsTopic(ILogger logger, string topic);

    [LoggerMessage(8, LogLevel.Warning, "There is no partition {Partition} yet, the topic has {Count}: this consumer waits for it")]
    public static partial void AwaitsPartition(ILogger logger, TopicPartition partition, int count);

    [LoggerMessage(9, LogLevel.Error, "Closing the consumer from within one of its callbacks failed")]
    public static partial void CloseFailed(ILogger logger, Exception failure);

    [LoggerMessage(10, LogLevel.Information, "The position {Partition}@{From} no longer exists, so it is reset to offset {To}")]
    public static partial void PositionMoved(ILogger logger, TopicPartition partition, long from, long to);

    [LoggerMessage(Level = LogLevel.Warning, Message = "The first positions of group {Group} were not committed, and are sent again: {Reason}")]
    public static partial void FirstCommitFailed(ILogger logger, string? group, string reason);

    [LoggerMessage(
        Level = LogLevel.Error,
        Message = "The consumer was disposed before a broker confirmed its last commit, so group {Group} may read records again. "
            + "To wait longer for the brokers, call CloseAsync with a timeout before the disposal.")]
    public static partial void LastCommitAbandoned(ILogger logger, string? group);

    [LoggerMessage(
        Level = LogLevel.Error,
        Message = "Nothing is committed for group {Group}, because enable.auto.offset.store (EnableAutoOffsetStore) is false, and "
            + "StoreOffset has never been called. Call StoreOffset for each finished record, or remove that setting.")]
    public static partial void NothingStored(ILogger logger, string? group);
}
