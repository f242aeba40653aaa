using System.Globalization;
using Barnabas.Broker.Configuration.Definitions;

namespace Barnabas.Broker.Backups;

/// <summary>The settings that decide which records a saved topic keeps. A negative limit is none. Immutable.</summary>
internal sealed record TopicLimits(long Ms, long Bytes, string Policy)
{
    public bool IsCompacted => Policy.Contains("compact", StringComparison.Ordinal);

    public bool KeepsAll => !IsCompacted && Ms < 0 && Bytes < 0;

    public static TopicLimits Of(SavedTopic topic, SavedRetention? defaults)
    {
        string? policy = topic.Settings.GetValueOrDefault(TopicConfigs.CleanupPolicy.Name);
        return new TopicLimits(
            Own(TopicConfigs.RetentionMs.Name) ?? defaults?.Ms ?? -1,
            Own(TopicConfigs.RetentionBytes.Name) ?? defaults?.Bytes ?? -1,
            policy ?? (defaults?.Deletes == false ? "compact" : "delete"));

        long? Own(string key) =>
            long.TryParse(topic.Settings.GetValueOrDefault(key), CultureInfo.InvariantCulture, out long limit) ? limit : null;
    }
}
