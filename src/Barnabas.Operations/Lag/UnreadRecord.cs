using System.Globalization;

namespace Barnabas.Operations.Lag;

/// <summary>The oldest record that a group has not read. Immutable.</summary>
/// <param name="Offset">Past any transaction markers, aborted records and compacted offsets.</param>
/// <param name="Timestamp">The record's own, so a producer's wrong clock shows in its age.</param>
internal sealed record UnreadRecord(long Offset, long Timestamp)
{
    /// <summary>When the lag was measured, in milliseconds since 1970.</summary>
    public long NowMs { get; init; }

    public long AgeMs => Math.Max(NowMs - Timestamp, 0);

    /// <summary>Whether the record may be older, because only a later one was read.</summary>
    public bool IsLowerBound { get; init; }

    /// <summary>Whether the group's offset stands still before this record.</summary>
    public bool IsStuck { get; init; }

    /// <summary>Whether the offset stands still because its member is silent, and so not because of this record.</summary>
    public bool HasSilentMember { get; init; }

    /// <summary>One word, such as 45s, 12min or >3h.</summary>
    public string Age
    {
        get
        {
            var (size, unit) = AgeMs switch
            {
                < 2 * TimeSpan.MillisecondsPerMinute => (TimeSpan.MillisecondsPerSecond, "s"),
                < 2 * TimeSpan.MillisecondsPerHour => (TimeSpan.MillisecondsPerMinute, "min"),
                < 2 * TimeSpan.MillisecondsPerDay => (TimeSpan.MillisecondsPerHour, "h"),
                _ => (TimeSpan.MillisecondsPerDay, "d"),
            };
            return string.Create(CultureInfo.InvariantCulture, $"{(IsLowerBound ? ">" : "")}{AgeMs / size}{unit}");
        }
    }
}
