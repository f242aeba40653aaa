using System.Globalization;

namespace Barnabas.Operations.Settings;

/// <summary>The settings that decide which records a topic keeps. Immutable.</summary>
/// <param name="MaxAgeMs"><see cref="long.MaxValue"/> if records are not deleted by age.</param>
/// <param name="MaxBytes">For each partition; <see cref="long.MaxValue"/> if there is no limit.</param>
/// <param name="IsCompacted">Whether older values of a key are removed.</param>
/// <param name="IsTiered">Whether the records that are only in the object store are kept.</param>
internal sealed record Retention(long MaxAgeMs, long MaxBytes, bool IsCompacted, bool IsTiered)
{
    public const string Time = "retention.ms", Size = "retention.bytes", Policy = "cleanup.policy", Tiering = "remote.storage.enable";

    public static IReadOnlyList<string> Keys { get; } = [Time, Size, Policy, Tiering];

    /// <summary>Reads a topic's keys. A value that is unknown counts as the one that keeps least.</summary>
    public static Retention Of(Func<string, string?> valueOf)
    {
        string[] policy = valueOf(Policy)?.Split(',', StringSplitOptions.TrimEntries) ?? ["compact", "delete"];
        return new(LimitOf(Time), LimitOf(Size), policy.Contains("compact"), bool.TryParse(valueOf(Tiering), out bool isTiered) && isTiered);

        long LimitOf(string key)
        {
            long limit = long.TryParse(valueOf(key) ?? "0", CultureInfo.InvariantCulture, out long number)
                ? number
                : throw new OperationException($"The value of {key} must be a whole number.");
            return limit >= 0 && policy.Contains("delete") ? limit : long.MaxValue;
        }
    }

    public bool KeepsLessThan(Retention other) =>
        MaxAgeMs < other.MaxAgeMs || MaxBytes < other.MaxBytes || (IsCompacted && !other.IsCompacted) || (!IsTiered && other.IsTiered);
}
