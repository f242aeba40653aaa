using System.Globalization;

namespace Barnabas.Metadata.Rules;

/// <summary>
/// Which records a topic keeps. This is the only answer to "does this change keep less?", for the brokers and for every
/// preview. A limit that does not apply is <see cref="Unlimited"/>. Immutable.
/// </summary>
internal sealed record Retention
{
    public const long Unlimited = long.MaxValue;

    public const string Tiering = "remote.storage.enable";
    public const string Policy = "cleanup.policy";
    public const string Time = "retention.ms";
    public const string Size = "retention.bytes";
    public const string CompactionLag = "min.compaction.lag.ms";
    public const string TombstoneTime = "delete.retention.ms";

    /// <summary>Only brokers have this setting, so a topic always inherits it.</summary>
    public const string LateRecords = "barnabas.log.keep.late.records";

    private static readonly Unit[] Durations =
    [
        new(TimeSpan.MillisecondsPerDay, "day", "days"), new(TimeSpan.MillisecondsPerHour, "hour", "hours"),
        new(TimeSpan.MillisecondsPerMinute, "minute", "minutes"), new(1000, "second", "seconds"), new(1, "ms", "ms"),
    ];

    private static readonly Unit[] Sizes =
        [new(1L << 30, "GiB", "GiB"), new(1L << 20, "MiB", "MiB"), new(1L << 10, "KiB", "KiB"), new(1, "byte", "bytes")];

    /// <summary>The keys whose values are amounts, of which a larger one keeps more.</summary>
    public static IReadOnlyList<string> Limits { get; } = [Time, Size, CompactionLag, TombstoneTime];

    /// <summary>The keys that decide which records stay. Others, such as <c>segment.ms</c>, decide only when the rest goes.</summary>
    public static IReadOnlyList<string> Keys { get; } = [Tiering, Policy, .. Limits, LateRecords];

    /// <summary>Whether the records that are only in the object store are kept.</summary>
    public required bool IsTiered { get; init; }

    /// <summary>Whether older values of a key are removed.</summary>
    public required bool IsCompacted { get; init; }

    public required long MaxAgeMs { get; init; }

    /// <summary>The limit of each partition.</summary>
    public required long MaxBytes { get; init; }

    /// <summary>How long compaction spares an outdated value.</summary>
    public required long OutdatedValuesMs { get; init; }

    /// <summary>How long compaction spares a tombstone.</summary>
    public required long TombstonesMs { get; init; }

    /// <summary>False if a record with an old timestamp can expire as soon as it has arrived.</summary>
    public required bool KeepsLateRecords { get; init; }

    /// <summary>The brokers' setting from which a topic inherits one of the <see cref="Keys"/>; null if there is none.</summary>
    public static string? BrokerKeyOf(string key) => key switch
    {
        Policy or Time or Size => $"log.{key}",
        CompactionLag or TombstoneTime => $"log.cleaner.{key}",
        LateRecords => key,
        _ => null,
    };

    /// <summary>Reads the values of the <see cref="Keys"/>. A value that is missing sets no limit.</summary>
    public static Retention Of(Func<string, string?> valueOf)
    {
        bool isTiered = Has(Tiering, "true");
        bool expires = valueOf(Policy) is null || Has(Policy, "delete");

        // Brokers never compact a tiered topic, even if the policy that it inherits says so.
        bool isCompacted = Has(Policy, "compact") && !isTiered;
        long maxAgeMs = LimitOf(Time, applies: expires);
        return new Retention
        {
            IsTiered = isTiered,
            IsCompacted = isCompacted,
            MaxAgeMs = maxAgeMs,
            MaxBytes = LimitOf(Size, applies: expires),
            OutdatedValuesMs = LimitOf(CompactionLag, applies: isCompacted),
            TombstonesMs = LimitOf(TombstoneTime, applies: isCompacted),
            KeepsLateRecords = maxAgeMs == Unlimited || !Has(LateRecords, "false"),
        };

        bool Has(string key, string word) => valueOf(key)?.Contains(word, StringComparison.OrdinalIgnoreCase) == true;

        long LimitOf(string key, bool applies) =>
            applies && ValueDemand.NumberOf(valueOf(key)) is >= 0 and var limit ? long.CreateSaturating(limit) : Unlimited;
    }

    /// <summary>The first key by which a topic keeps less after a change; null if there is none.</summary>
    public static string? LossOf(TopicShape before, TopicShape after) => Of(after.ValueOf).LossSince(Of(before.ValueOf));

    /// <inheritdoc cref="LossOf"/>
    public string? LossSince(Retention before) => Keys.FirstOrDefault(key => KeepsLessBy(key, before));

    public bool KeepsLessThan(Retention before) => LossSince(before) is not null;

    /// <summary>Whether this keeps less than <paramref name="before"/> as far as one of the <see cref="Keys"/> decides.</summary>
    public bool KeepsLessBy(string key, Retention before) => key switch
    {
        Tiering => before.IsTiered && !IsTiered,
        Policy => IsCompacted && !before.IsCompacted,
        Time => MaxAgeMs < before.MaxAgeMs,
        Size => MaxBytes < before.MaxBytes,
        CompactionLag => OutdatedValuesMs < before.OutdatedValuesMs,
        TombstoneTime => TombstonesMs < before.TombstonesMs,
        LateRecords => before.KeepsLateRecords && !KeepsLateRecords,
        _ => throw new ArgumentOutOfRangeException(nameof(key), key, "The key does not decide which records stay."),
    };

    /// <summary>Continues a topic's name, as in "keeps 7 days, and at most 2 GiB a partition".</summary>
    public override string ToString()
    {
        string size = $"at most {Amount(MaxBytes, Sizes)} a partition";
        string limits = (MaxAgeMs, MaxBytes) switch
        {
            (Unlimited, Unlimited) => IsCompacted ? "the latest record of each key" : "its records forever",
            (Unlimited, _) => size,
            (_, Unlimited) => Amount(MaxAgeMs, Durations),
            _ => $"{Amount(MaxAgeMs, Durations)}, and {size}",
        };
        return IsCompacted && Math.Min(MaxAgeMs, MaxBytes) < Unlimited ? $"is compacted, and keeps {limits}" : $"keeps {limits}";
    }

    private static string Amount(long amount, Unit[] units)
    {
        var (size, one, several) = units.FirstOrDefault(unit => amount >= unit.Size, units[^1]);
        string number = ((double)amount / size).ToString("0.##", CultureInfo.InvariantCulture);
        return $"{number} {(number == "1" ? one : several)}";
    }

    private readonly record struct Unit(long Size, string One, string Several);
}
