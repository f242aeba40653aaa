using System.Globalization;
using System.Text.RegularExpressions;
using System.Xml;
using Barnabas.Tools.CommandLine;

namespace Barnabas.Tools.Groups;

/// <summary>Reads the times that <c>--to-datetime</c> and <c>--by-duration</c> take. Stateless.</summary>
internal static partial class TimeArguments
{
    /// <summary>Milliseconds since the epoch. A time without a zone is UTC, as in Kafka.</summary>
    /// <exception cref="UsageException">The text is not an ISO 8601 date and time.</exception>
    public static long Instant(string flag, string text) => Parse(text) is var (clock, offset)
        ? TimestampOf(clock, offset ?? TimeSpan.Zero)
        : throw new UsageException($"{flag} is '{text}', which is not YYYY-MM-DDTHH:mm:SS.sss, for example 2026-01-31T12:00:00.000.");

    /// <summary>Reads ISO 8601, where a date alone stands for its start. Null for other text. The offset is null without a zone.</summary>
    public static (DateTime Clock, TimeSpan? Offset)? DateOrTime(string text) => Parse(text) ?? Parse($"{text.Trim()}T00:00");

    /// <summary>Milliseconds since the epoch, when a clock that is <paramref name="offset"/> ahead of UTC shows this time.</summary>
    public static long TimestampOf(DateTime clock, TimeSpan offset) =>
        (clock.Ticks - offset.Ticks - DateTime.UnixEpoch.Ticks) / TimeSpan.TicksPerMillisecond;

    /// <summary>Reads now, a duration before now such as <c>2h</c> or <c>2h ago</c>, a date, a date and a time, or a record's timestamp.</summary>
    /// <param name="flag">For the error.</param>
    /// <param name="text">The flag's value.</param>
    /// <param name="nowMs">The current time.</param>
    /// <param name="words">The other values that the flag takes.</param>
    public static long Past(string flag, string text, long nowMs, params string[] words)
    {
        // Other lengths are more likely seconds, or a duration that lacks its unit. 202601311200 is a date, and not a time in 1976.
        if ((text.Length == 13 || (text.Length == 12 && !text.StartsWith("20", StringComparison.Ordinal)))
            && long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out long timestamp))
        {
            return timestamp <= nowMs ? timestamp : throw new UsageException($"{flag} is '{text}', which is in the future.");
        }

        string duration = text.Replace("ago", "", StringComparison.Ordinal).Trim(' ', '-');
        if ((text == "now" ? 0 : Units.Milliseconds(duration)) is { } ago)
        {
            return Math.Max(0, nowMs - ago);
        }

        string time = Array.Find([text.Trim(), $"{text.Trim()}T00:00"], DateTimeForm().IsMatch) ?? throw new UsageException(
            $"{flag} is '{text}': write {string.Join(", ", [.. words, "now"])}, a duration such as 2h, or a time such as 2026-01-31T12:00.");
        long instant = Instant(flag, time);
        return instant <= nowMs
            ? Math.Max(0, instant)
            : throw new UsageException($"{flag} is '{text}', which is in the future: a time without a zone such as +01:00 is UTC.");
    }

    /// <summary>The duration in milliseconds; negative for a time in the future.</summary>
    /// <exception cref="UsageException">The text is not an ISO 8601 duration.</exception>
    public static long Duration(string flag, string text)
    {
        string duration = text.Trim().ToUpperInvariant();
        Match parts = DurationForm().Match(duration);
        try
        {
            if (parts.Success && duration[^1] is not ('P' or 'T'))
            {
                long whole = checked((Number(parts, "days") * 86_400) + (Number(parts, "hours") * 3600) + (Number(parts, "minutes") * 60) + Number(parts, "seconds"));
                long fraction = parts.Groups["seconds"].ValueSpan.StartsWith('-') ? -Milliseconds(parts.Groups["fraction"]) : Milliseconds(parts.Groups["fraction"]);
                return checked((whole * 1000) + fraction) * (parts.Groups["sign"].ValueSpan is "-" ? -1 : 1);
            }

            // Years and months, which Java's durations do not have.
            return (long)XmlConvert.ToTimeSpan(duration).TotalMilliseconds;
        }
        catch (Exception e) when (e is FormatException or OverflowException)
        {
            throw new UsageException($"{flag} is '{text}', which is not PnDTnHnMnS, for example PT1H for an hour.");
        }
    }

    private static (DateTime Clock, TimeSpan? Offset)? Parse(string text)
    {
        Match parts = DateTimeForm().Match(text.Trim());
        string digits = $"{parts.Groups["date"].ValueSpan} {parts.Groups["time"].ValueSpan}:{Number(parts, "seconds"):00}";
        return DateTime.TryParseExact(digits, "yyyy-MM-dd HH:mm:ss", CultureInfo.InvariantCulture, DateTimeStyles.None, out DateTime clock)
            ? (clock.AddMilliseconds(Milliseconds(parts.Groups["fraction"])), parts.Groups["zone"].Success ? OffsetOf(parts) : null)
            : null;
    }

    private static TimeSpan OffsetOf(Match parts)
    {
        var offset = TimeSpan.FromMinutes((Number(parts, "zoneHours") * 60) + Number(parts, "zoneMinutes"));
        return parts.Groups["zoneSign"].ValueSpan is "-" ? -offset : offset;
    }

    private static long Number(Match parts, string name) => parts.Groups[name] is { Success: true } group ? long.Parse(group.ValueSpan, CultureInfo.InvariantCulture) : 0;

    /// <summary>Converts the digits after a decimal point, however many there are: 5 is half a second.</summary>
    private static long Milliseconds(Group digits) => digits.Length == 0 ? 0 : long.Parse(digits.Value.PadRight(3, '0').AsSpan(0, 3), CultureInfo.InvariantCulture);

    [GeneratedRegex(@"^\[?(?<date>\d{4}-\d\d-\d\d)[Tt ](?<time>\d\d:\d\d)(?::(?<seconds>\d\d)(?:[.,](?<fraction>\d+))?)?\s*(?<zone>[Zz]|UTC|(?<zoneSign>[+-])(?<zoneHours>[01]\d)(?::?(?<zoneMinutes>[0-5]\d))?)?\]?$", RegexOptions.CultureInvariant)]
    private static partial Regex DateTimeForm();

    [GeneratedRegex(@"^(?<sign>[+-])?P(?:(?<days>[+-]?\d+)D)?(?:T(?:(?<hours>[+-]?\d+)H)?(?:(?<minutes>[+-]?\d+)M)?(?:(?<seconds>[+-]?\d+)(?:[.,](?<fraction>\d+))?S)?)?$", RegexOptions.CultureInvariant)]
    private static partial Regex DurationForm();
}
