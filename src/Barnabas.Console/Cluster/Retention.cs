using System.Globalization;
using Barnabas.WebConsole.Serving;

namespace Barnabas.WebConsole.Cluster;

/// <summary>The settings that decide which records a topic keeps. Immutable.</summary>
/// <param name="MaxAgeMs"><see cref="long.MaxValue"/> if records are not deleted by age.</param>
/// <param name="MaxBytes">For each partition; <see cref="long.MaxValue"/> if there is no limit.</param>
/// <param name="IsCompacted">Whether older values of a key are removed.</param>
internal sealed record Retention(long MaxAgeMs, long MaxBytes, bool IsCompacted)
{
    public const string Time = "retention.ms", Size = "retention.bytes", Policy = "cleanup.policy";

    /// <summary>Reads a topic's keys. A value that is unknown counts as the one that keeps least.</summary>
    public static Retention Of(Func<string, string?> valueOf)
    {
        string[] policy = valueOf(Policy)?.Split(',', StringSplitOptions.TrimEntries) ?? ["compact", "delete"];
        return new(LimitOf(Time), LimitOf(Size), policy.Contains("compact"));

        long LimitOf(string key)
        {
            long limit = long.TryParse(valueOf(key) ?? "0", CultureInfo.InvariantCulture, out long number)
                ? number
                : throw new Refusal($"The value of {key} must be a whole number.");
            return limit >= 0 && policy.Contains("delete") ? limit : long.MaxValue;
        }
    }

    public bool KeepsLessThan(Retention other) =>
        MaxAgeMs < other.MaxAgeMs || MaxBytes < other.MaxBytes || (IsCompacted && !other.IsCompacted);
}
