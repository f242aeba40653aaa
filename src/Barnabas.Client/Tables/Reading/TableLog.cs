using Barnabas.Protocol.Errors;
using Microsoft.Extensions.Logging;

namespace Barnabas.Client.Tables.Reading;

internal static partial class TableLog
{
    [LoggerMessage(1, LogLevel.Information, "The table of {Topic} has loaded {Keys} keys")]
    public static partial void Loaded(ILogger logger, string topic, int keys);

    [LoggerMessage(2, LogLevel.Warning, "The table of {Topic} reads the topic again, because {Reason}. Look-ups get the old content meanwhile")]
    public static partial void Reloads(ILogger logger, string topic, string reason);

    [LoggerMessage(3, LogLevel.Warning, "The table of {Topic} keeps trying to read the topic: {Reason}")]
    public static partial void WillRetry(ILogger logger, string topic, string reason);

    [LoggerMessage(4, LogLevel.Error, "{Problem}")]
    public static partial void Stale(ILogger logger, string? problem);

    [LoggerMessage(5, LogLevel.Error, "The table of {Topic} has failed")]
    public static partial void Failed(ILogger logger, Exception failure, string topic);

    [LoggerMessage(6, LogLevel.Error, "A table cannot deserialize {Partition}@{Offset}. If the value is at fault, look-ups of the key throw "
        + "until it is written again; if the key is, the record is left out")]
    public static partial void Unreadable(ILogger logger, Exception? cause, TopicPartition partition, long offset);

    [LoggerMessage(7, LogLevel.Warning, "A table leaves out {Partition}@{Offset}, because the record has no key")]
    public static partial void WithoutKey(ILogger logger, TopicPartition partition, long offset);

    [LoggerMessage(8, LogLevel.Warning, "{Topic} has keys in several partitions, so its table takes the record with the latest timestamp. "
        + "Give all writers the same partitioner. "
        + "Delete such a key in each of its partitions, or an old value returns once compaction has removed the tombstone")]
    public static partial void SplitKeys(ILogger logger, string topic);

    [LoggerMessage(9, LogLevel.Warning, "The table of {Topic} has no room to remember deleted keys, so one that also has an older value "
        + "in another partition may return. Raise MaxBytes, or compact the topic more often")]
    public static partial void TombstonesForgotten(ILogger logger, string topic);

    [LoggerMessage(10, LogLevel.Warning, "The table of {Topic} has {Bytes} bytes, and fails above its MaxBytes of {MaxBytes}")]
    public static partial void NearlyFull(ILogger logger, string topic, long bytes, long maxBytes);

    [LoggerMessage(11, LogLevel.Warning, "{Topic} is not compacted, so its table loses the keys whose records expire. Set cleanup.policy=compact")]
    public static partial void NotCompacted(ILogger logger, string topic);

    [LoggerMessage(12, LogLevel.Warning, "{Topic} has delete.retention.ms={RetentionMs}, so its table may miss a deletion without noticing. "
        + "Set at least a minute")]
    public static partial void ShortRetention(ILogger logger, string topic, long retentionMs);

    [LoggerMessage(13, LogLevel.Warning, "The settings of {Topic} cannot be read ({Error}), so its table assumes that tombstones stay for "
        + "a day, and cannot tell when a restore has finished, or a topic was created again by mistake. "
        + "Allow the client DescribeConfigs on the topic")]
    public static partial void SettingsUnknown(ILogger logger, string topic, ErrorCode error);

    [LoggerMessage(14, LogLevel.Warning, "The table of {Topic} has grown to {Bytes} bytes, and the process uses {HeapBytes} of the "
        + "{MaxHeapBytes} bytes that its heap may have. Give the process more memory, or keep the data in a database")]
    public static partial void LowMemory(ILogger logger, string topic, long bytes, long heapBytes, long maxHeapBytes);
}
