using System.Globalization;

namespace Barnabas.Protocol.Copying;

/// <summary>Makes a new topic for failed records keep them at least as long as their source topic does. For services and brokers. Stateless.</summary>
internal static class DeadLetterRetention
{
    private const string Policy = "cleanup.policy";
    private const long Unlimited = -1;

    /// <summary>The keys that limit a topic's records, with Kafka's defaults.</summary>
    private static readonly (string Key, long Default)[] Limits = [("retention.ms", 604_800_000), ("retention.bytes", Unlimited)];

    /// <summary>The keys that decide how long a topic keeps its records.</summary>
    public static IReadOnlyList<string> Keys { get; } = [Policy, .. Limits.Select(static limit => limit.Key)];

    /// <summary>Returns the settings that the new topic needs. A default that suffices is left alone, so that the topic follows the brokers.</summary>
    /// <param name="source">The source topic's value of a key.</param>
    /// <param name="defaults">The value that the new topic would get. Kafka's default is assumed for null.</param>
    public static Dictionary<string, string> SettingsFor(Func<string, string?> source, Func<string, string?> defaults)
    {
        Dictionary<string, string> settings = [];
        bool sourceExpires = source(Policy)?.Contains("delete", StringComparison.Ordinal) != false;
        foreach (var (key, usual) in Limits)
        {
            long wanted = sourceExpires ? NumberOf(source(key)) ?? usual : Unlimited;
            if (Extent(wanted) > Extent(NumberOf(defaults(key)) ?? usual))
            {
                settings[key] = wanted.ToString(CultureInfo.InvariantCulture);
            }
        }

        // Compaction would keep only the last failure of each key.
        if (defaults(Policy)?.Contains("compact", StringComparison.Ordinal) == true)
        {
            settings[Policy] = "delete";
        }

        return settings;
    }

    private static long? NumberOf(string? text) => long.TryParse(text, CultureInfo.InvariantCulture, out long number) ? number : null;

    private static long Extent(long limit) => limit < 0 ? long.MaxValue : limit;
}
