using Barnabas.Protocol.Errors;
using Microsoft.Extensions.Logging;

namespace Barnabas.Client.Sharing;

internal static partial class ShareLog
{
    [LoggerMessage(1, LogLevel.Error, "The share consumer's loop failed")]
    public static partial void LoopFailed(ILogger logger, Exception exception);

    [LoggerMessage(2, LogLevel.Information, "Member {Member} of share group {Group} is assigned {Partitions} partitions")]
    public static partial void Assigned(ILogger logger, string member, string group, int partitions);

    [LoggerMessage(3, LogLevel.Information, "A heartbeat to share group {Group} failed: {Reason}")]
    public static partial void HeartbeatFailed(ILogger logger, string group, string reason);

    [LoggerMessage(EventId = 4, Message = "A request in the share session with broker {Node} failed, and {Locks} locks are lost: {Reason}")]
    public static partial void SessionLost(ILogger logger, LogLevel level, int node, int locks, string reason);

    [LoggerMessage(5, LogLevel.Information, "The fetch of {Partition} from broker {Node} was refused: {Error}")]
    public static partial void FetchRefused(ILogger logger, TopicPartition partition, int node, ErrorCode error);

    [LoggerMessage(6, LogLevel.Warning, "The locks of {Count} records are lost, so they may be delivered again. {Reason}")]
    public static partial void LocksLost(ILogger logger, int count, string reason);

    [LoggerMessage(7, LogLevel.Warning, "The locks of {Count} records were not renewed, and will expire. {Reason}")]
    public static partial void NotRenewed(ILogger logger, int count, string reason);

    [LoggerMessage(8, LogLevel.Error, "{Reason}")]
    public static partial void Corrupt(ILogger logger, string reason);

    [LoggerMessage(9, LogLevel.Warning, "The consumer leaves share group {Group}, because the application has not read for "
        + "max.poll.interval.ms ({LimitMs} ms). It joins again with the next read")]
    public static partial void Inactive(ILogger logger, string group, int limitMs);

    [LoggerMessage(10, LogLevel.Warning, "The consumer of share group {Group} {Reason}")]
    public static partial void Stalled(ILogger logger, string group, string reason);
}
