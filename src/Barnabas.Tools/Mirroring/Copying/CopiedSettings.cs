using System.Globalization;
using Barnabas.Tools.Mirroring.Clusters;

namespace Barnabas.Tools.Mirroring.Copying;

/// <summary>Decides the settings of a copy. Pure.</summary>
internal static class CopiedSettings
{
    public const string SchemasTopic = "_schemas";

    private const string Policy = "cleanup.policy";
    private const string SegmentBytes = "segment.bytes";
    private const long MinSegmentBytes = 1 << 20;

    /// <summary>These are copied even if they are the source's defaults, because ours could delete history on arrival.</summary>
    private static readonly string[] Keys =
    [
        Policy, "retention.ms", "retention.bytes", "segment.ms", SegmentBytes,
        "delete.retention.ms", "min.compaction.lag.ms", "max.compaction.lag.ms", "min.cleanable.dirty.ratio",
        "max.message.bytes", "compression.type",
        "message.timestamp.type", "message.timestamp.before.max.ms", "message.timestamp.after.max.ms",
    ];

    /// <summary>Returns null if neither the source nor <paramref name="overrides"/> says what the topic must keep.</summary>
    public static SortedDictionary<string, string>? Of(TopicFacts source, IReadOnlyDictionary<string, string> overrides)
    {
        SortedDictionary<string, string> settings = new(StringComparer.Ordinal) { ["retention.bytes"] = "-1" };
        foreach (string key in Keys.Where(source.Settings.ContainsKey))
        {
            settings[key] = source.Settings[key];
        }

        // Kafka before 4.0 accepts smaller segments.
        if (source.Number(SegmentBytes) < MinSegmentBytes)
        {
            settings[SegmentBytes] = MinSegmentBytes.ToString(CultureInfo.InvariantCulture);
        }

        foreach (var (key, value) in overrides)
        {
            settings[key] = value;
        }

        if (source.Name == SchemasTopic)
        {
            settings[Policy] = "compact";
        }

        if (!settings.TryGetValue(Policy, out string? policy) || !settings.ContainsKey("retention.ms"))
        {
            return null;
        }

        // A compacted topic cannot be tiered, and one --config serves all topics.
        if (policy.Contains("compact", StringComparison.Ordinal))
        {
            foreach (string key in overrides.Keys.Where(static key => key.Split('.')[0] is "remote" or "local"))
            {
                settings.Remove(key);
            }
        }

        return settings;
    }
}
