using System.Globalization;
using Barnabas.Metadata.Rules;
using Barnabas.Protocol.Copying;
using Barnabas.Tools.Mirroring.Clusters;

namespace Barnabas.Tools.Mirroring.Copying;

/// <summary>Decides the settings of a copy. Pure.</summary>
internal static class CopiedSettings
{
    public const string SchemasTopic = "_schemas";
    public const string MinInSync = "min.insync.replicas";

    private const string SegmentBytes = "segment.bytes";
    private const long MinSegmentBytes = 1 << 20;

    /// <summary>A century, which can still be added to a timestamp.</summary>
    private const string ForeverMs = "3153600000000";

    /// <summary>These are copied even if they are the source's defaults, because ours could delete history on arrival.</summary>
    private static readonly string[] RetentionKeys = [Retention.Policy, .. Retention.Limits];

    /// <summary>These are only set if the destination's value differs, and if it accepts the source's.</summary>
    private static readonly string[] OptionalKeys =
    [
        "segment.ms", SegmentBytes, "max.compaction.lag.ms", "min.cleanable.dirty.ratio",
        "max.message.bytes", "compression.type",
        "message.timestamp.type", "message.timestamp.before.max.ms", "message.timestamp.after.max.ms",
    ];

    public static bool IsOptional(string key, SettingFlags flags) => OptionalKeys.Contains(key) && !flags.Overrides.ContainsKey(key);

    /// <summary>What a topic keeps, as far as a copy can follow it. Whether a topic is tiered is each cluster's own choice.</summary>
    /// <param name="topic">A source or a copy.</param>
    /// <param name="copy">Stands in for the delays of compaction that a source hides, or reports as endless.</param>
    public static Retention RetentionOf(TopicFacts topic, TopicFacts? copy = null) => Retention.Of(key => key switch
    {
        Retention.Tiering => null,
        Retention.CompactionLag or Retention.TombstoneTime when topic.Number(key) is not >= 0 => copy?.Settings.GetValueOrDefault(key),
        _ => topic.Settings.GetValueOrDefault(key),
    });

    /// <summary>Whether this run or an earlier one has set a key with <c>--config</c>.</summary>
    public static bool Overrides(this MirrorProgress? progress, string key) => progress?.Overridden.Split(',').Contains(key) == true;

    /// <summary>Returns null if neither the source nor <paramref name="flags"/> says what the topic must keep.</summary>
    public static SortedDictionary<string, string>? Of(TopicFacts source, SettingFlags flags)
    {
        SortedDictionary<string, string> settings = new(StringComparer.Ordinal) { [Retention.Size] = "-1" };
        foreach (var (key, value) in flags.Fallbacks.Where(pair => !source.Settings.ContainsKey(pair.Key)))
        {
            settings[key] = value;
        }

        foreach (string key in RetentionKeys.Concat(OptionalKeys).Where(source.Settings.ContainsKey))
        {
            settings[key] = source.Settings[key];
        }

        // Redpanda reports -1 if it never removes tombstones.
        if (source.Number(Retention.TombstoneTime) < 0)
        {
            settings[Retention.TombstoneTime] = ForeverMs;
        }

        // Kafka before 4.0 accepts smaller segments.
        if (source.Number(SegmentBytes) < MinSegmentBytes)
        {
            settings[SegmentBytes] = MinSegmentBytes.ToString(CultureInfo.InvariantCulture);
        }

        foreach (var (key, value) in flags.Overrides)
        {
            settings[key] = value;
        }

        if (source.Name == SchemasTopic)
        {
            settings[Retention.Policy] = "compact";
        }

        if (!settings.TryGetValue(Retention.Policy, out string? policy) || !settings.ContainsKey(Retention.Time))
        {
            return null;
        }

        // A compacted topic cannot be tiered, and one --config serves all topics.
        if (policy.Contains("compact", StringComparison.Ordinal))
        {
            foreach (string key in flags.Overrides.Keys.Where(static key => key.Split('.')[0] is "remote" or "local"))
            {
                settings.Remove(key);
            }
        }

        return settings;
    }
}

/// <summary>What <c>run</c> was told about the topics' settings. Immutable.</summary>
/// <param name="Overrides">They replace the source's values.</param>
/// <param name="Fallbacks">They apply only if the source hides its values.</param>
/// <param name="ForgetsEarlier">Whether the overrides of earlier runs follow the source again.</param>
internal sealed record SettingFlags(Dictionary<string, string> Overrides, Dictionary<string, string> Fallbacks, bool ForgetsEarlier = false);
