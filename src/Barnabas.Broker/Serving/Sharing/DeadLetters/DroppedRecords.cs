using System.Collections.Concurrent;
using Barnabas.Metadata.Images;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Sharing.DeadLetters;

/// <summary>Warns once for each group that names a dead-letter topic, and loses records because <c>share.version</c> is too low. Thread-safe.</summary>
internal sealed partial class DroppedRecords(Func<MetadataImage> image, ILogger logger)
{
    private readonly ConcurrentDictionary<string, bool> _warned = new(StringComparer.Ordinal);

    /// <summary>Called when a group has given up on records without a dead letter.</summary>
    public void Report(string groupId)
    {
        if (DeadLetterSettings.IgnoredTopicOf(groupId, image()) is { } topic && _warned.TryAdd(groupId, true))
        {
            LogDropped(logger, groupId, topic);
        }
    }

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "Share group {Group} archives records without writing them to its dead-letter topic {Topic}, because share.version is below 2. "
            + "Run: kafka-features.sh --bootstrap-server HOST:PORT upgrade --feature share.version=2. This is logged once for each group")]
    private static partial void LogDropped(ILogger logger, string group, string topic);
}
