using System.Globalization;
using Barnabas.Client.Administration.Configs;

namespace Barnabas.Operations.Settings;

/// <summary>The settings that decide which records a topic keeps. Immutable.</summary>
/// <param name="MaxAgeMs"><see cref="long.MaxValue"/> if records are not deleted by age.</param>
/// <param name="MaxBytes">For each partition; <see cref="long.MaxValue"/> if there is no limit.</param>
/// <param name="IsCompacted">Whether older values of a key are removed.</param>
/// <param name="IsTiered">Whether the records that are only in the object store are kept.</param>
internal sealed record Retention(long MaxAgeMs, long MaxBytes, bool IsCompacted, bool IsTiered)
{
    public const string Time = "retention.ms", Size = "retention.bytes", Policy = "cleanup.policy", Tiering = "remote.storage.enable";
    public const string CompactionLag = "min.compaction.lag.ms", TombstoneTime = "delete.retention.ms";

    private static readonly (long, string, string)[] Durations =
    [
        (TimeSpan.MillisecondsPerDay, "day", "days"), (TimeSpan.MillisecondsPerHour, "hour", "hours"),
        (TimeSpan.MillisecondsPerMinute, "minute", "minutes"), (1000, "second", "seconds"), (1, "ms", "ms"),
    ];

    private static readonly (long, string, string)[] Sizes =
        [(1L << 30, "GiB", "GiB"), (1L << 20, "MiB", "MiB"), (1L << 10, "KiB", "KiB"), (1, "byte", "bytes")];

    public static IReadOnlyList<string> Keys { get; } = [Time, Size, Policy, Tiering];

    /// <summary>Also the keys that decide how soon compaction removes a record.</summary>
    public static IReadOnlyList<string> AllKeys { get; } = [.. Keys, CompactionLag, TombstoneTime];

    /// <summary>How long compaction spares an outdated value, and a tombstone. Both are 0 without compaction.</summary>
    public (long ValuesMs, long TombstonesMs) Grace { get; init; }

    /// <summary>The brokers' setting that is the default of a topic's key.</summary>
    public static string BrokerKeyOf(string key) => key is CompactionLag or TombstoneTime ? $"log.cleaner.{key}" : $"log.{key}";

    /// <summary>Reads a topic's keys. A value that is unknown counts as the one that keeps least.</summary>
    public static Retention Of(Func<string, string?> valueOf)
    {
        string[] policy = valueOf(Policy)?.Split(',', StringSplitOptions.TrimEntries) ?? ["compact", "delete"];
        return new(LimitOf(Time), LimitOf(Size), policy.Contains("compact"), bool.TryParse(valueOf(Tiering), out bool isTiered) && isTiered)
        {
            Grace = policy.Contains("compact") ? (GraceOf(CompactionLag), GraceOf(TombstoneTime)) : default,
        };

        long GraceOf(string key) => long.TryParse(valueOf(key), CultureInfo.InvariantCulture, out long ms) ? Math.Max(ms, 0) : 0;

        long LimitOf(string key)
        {
            long limit = long.TryParse(valueOf(key) ?? "0", CultureInfo.InvariantCulture, out long number)
                ? number
                : throw new OperationException($"The value of {key} must be a whole number.");
            return limit >= 0 && policy.Contains("delete") ? limit : long.MaxValue;
        }
    }

    /// <summary>Null if the cluster does not report the retention.</summary>
    public static Retention? Of(ConfigDescription? settings) => settings?.Find(Time)?.Value is null
        ? null
        : Of(key => settings.Find(key)?.Value ?? (key == Policy ? "delete" : "-1"));

    /// <summary>Continues a topic's name, as in "keeps 7 days, and at most 2 GiB a partition".</summary>
    public override string ToString()
    {
        string size = $"at most {Amount(MaxBytes, Sizes)} a partition";
        string limits = (MaxAgeMs, MaxBytes) switch
        {
            (long.MaxValue, long.MaxValue) => IsCompacted ? "the latest record of each key" : "its records forever",
            (long.MaxValue, _) => size,
            (_, long.MaxValue) => Amount(MaxAgeMs, Durations),
            _ => $"{Amount(MaxAgeMs, Durations)}, and {size}",
        };
        return IsCompacted && Math.Min(MaxAgeMs, MaxBytes) < long.MaxValue ? $"is compacted, and keeps {limits}" : $"keeps {limits}";
    }

    public bool KeepsLessThan(Retention other) =>
        MaxAgeMs < other.MaxAgeMs || MaxBytes < other.MaxBytes || CompactsMoreThan(other) || (!IsTiered && other.IsTiered);

    public bool CompactsMoreThan(Retention other) =>
        IsCompacted && (!other.IsCompacted || Grace.ValuesMs < other.Grace.ValuesMs || Grace.TombstonesMs < other.Grace.TombstonesMs);

    private static string Amount(long amount, (long Size, string One, string Several)[] units)
    {
        var (size, one, several) = units.FirstOrDefault(unit => amount >= unit.Size, units[^1]);
        string number = ((double)amount / size).ToString("0.##", CultureInfo.InvariantCulture);
        return $"{number} {(number == "1" ? one : several)}";
    }
}
