using System.Globalization;

namespace Barnabas.Protocol.Copying;

/// <summary>
/// Decides how long a new topic for failed records keeps them: as long as their source topic does. For services and
/// brokers. Stateless.
/// </summary>
internal static class DeadLetterRetention
{
    public const string TimeKey = "retention.ms";
    public const string SizeKey = "retention.bytes";

    private const string PolicyKey = "cleanup.policy";
    private const long Unlimited = -1;

    /// <summary>Kafka's default.</summary>
    private const long WeekMs = 604_800_000;

    /// <summary>The keys that decide how long a topic keeps its records.</summary>
    public static IReadOnlyList<string> Keys { get; } = [PolicyKey, TimeKey, SizeKey];

    /// <summary>The least retention of a retry topic. A record may be as late again as its delay.</summary>
    public static long LeastMsFor(TimeSpan delay) => 2 * (long)delay.TotalMilliseconds;

    /// <summary>
    /// Returns the settings of the new topic. A limit that the source inherits is left out, so that both topics keep
    /// following the brokers.
    /// </summary>
    /// <param name="valueOf">The source's value of a key. Kafka's default is assumed for null.</param>
    /// <param name="isOwn">Whether a key is set on the source itself.</param>
    /// <param name="partitions">The source's partitions, whose failures may all go to one partition.</param>
    /// <param name="delay">How long records wait in the new topic.</param>
    public static Dictionary<string, string> SettingsFor(
        Func<string, string?> valueOf, Func<string, bool> isOwn, int partitions, TimeSpan delay)
    {
        string policy = valueOf(PolicyKey) ?? "delete";
        bool isCompacted = policy.Contains("compact", StringComparison.OrdinalIgnoreCase);
        bool expires = policy.Contains("delete", StringComparison.OrdinalIgnoreCase);

        // Compaction would keep only the last failure of each key.
        Dictionary<string, string> settings = new() { [PolicyKey] = "delete" };

        long sourceMs = NumberOf(valueOf(TimeKey)) ?? WeekMs;
        long ms = expires ? sourceMs : Unlimited;
        if (ms < 0 && isCompacted)
        {
            // No tombstone reaches the copies, so only a limit makes them forget an erased key.
            ms = WeekMs;
        }

        ms = ms < 0 ? Unlimited : Math.Max(ms, LeastMsFor(delay));
        if (ms != sourceMs || isOwn(TimeKey))
        {
            settings[TimeKey] = TextOf(ms);
        }

        long sourceBytes = NumberOf(valueOf(SizeKey)) ?? Unlimited;
        long bytes = expires && sourceBytes >= 0 ? long.CreateSaturating((Int128)sourceBytes * partitions) : Unlimited;
        if (bytes != sourceBytes || isOwn(SizeKey))
        {
            settings[SizeKey] = TextOf(bytes);
        }

        return settings;
    }

    private static long? NumberOf(string? text) => long.TryParse(text, CultureInfo.InvariantCulture, out long number) ? number : null;

    private static string TextOf(long number) => number.ToString(CultureInfo.InvariantCulture);
}
