using Barnabas.Protocol.Errors;
using Barnabas.Storage.Records;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Sharing;

internal static partial class SharingLog
{
    [LoggerMessage(Message = "The state of share group {Group} for {Partition} could not be loaded: {Error} {Reason}. The next fetch tries again")]
    public static partial void ShareStateNotLoaded(
        this ILogger logger, LogLevel level, string group, TopicPartition partition, ErrorCode error, string? reason);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "The state of share group {Group} for {Partition} could not be written: {Error} {Reason}. Its consumers may get records again")]
    public static partial void ShareStateNotWritten(this ILogger logger, string group, TopicPartition partition, ErrorCode error, string? reason);

    [LoggerMessage(Level = LogLevel.Error, Message = "Share group {Group} failed on {Partition}; the next fetch loads its state again")]
    public static partial void SharePartitionFailed(this ILogger logger, Exception failure, string group, TopicPartition partition);
}
