using System.Globalization;
using System.Runtime.InteropServices;
using System.Text.Json;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Groups;

namespace Barnabas.Tools.Producing;

/// <summary>Takes a record's timestamp from a field, and guesses neither a unit nor a time zone. Immutable.</summary>
/// <param name="field">Has a time in ISO 8601, or the time since 1970.</param>
/// <param name="zone">Of the times that name none. Null if such times are refused.</param>
internal sealed class EventTime(EventField field, TimeZoneInfo? zone)
{
    public const string ZoneFlag = "--time-zone";

    private const string Example = "2026-01-31T12:00:00Z";

    /// <exception cref="UsageException">The system does not know the zone.</exception>
    public static TimeZoneInfo ZoneNamed(string name) => TimeZoneInfo.TryFindSystemTimeZoneById(name, out TimeZoneInfo? found)
        ? found
        : throw new UsageException($"{ZoneFlag} is '{name}', which this system does not know. Write UTC, or a name such as "
            + (OperatingSystem.IsWindows() ? "\"Eastern Standard Time\" from 'tzutil /l'." : "America/New_York from the package tzdata."));

    /// <summary>Milliseconds since 1970. Further digits are cut off.</summary>
    /// <exception cref="FormatException">The field is missing, or does not determine a time.</exception>
    public long Of(JsonElement json)
    {
        JsonElement time = field.Find(json);
        ReadOnlySpan<byte> text = JsonMarshal.GetRawUtf8Value(time).Trim((byte)'"');
        long timestamp = decimal.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out decimal count)
            ? FromCount(time, count)
            : FromDate(time);
        return timestamp >= 0 ? timestamp : throw field.Refuse(time, "is before 1970, where timestamps begin.");
    }

    /// <summary>From September 2001 to 2286, the number of digits tells the unit.</summary>
    private long FromCount(JsonElement time, decimal count) => (long)(count switch
    {
        >= 1e9m and < 1e10m => count * 1000,
        >= 1e12m and < 1e13m => count,
        >= 1e15m and < 1e16m => count / 1000,
        >= 1e18m and < 1e19m => count / 1_000_000,
        _ => throw field.Refuse(time, "has no clear unit. Seconds since 1970 have 10 digits, milliseconds 13, microseconds 16 and "
            + $"nanoseconds 19. Write any other time like {Example}."),
    });

    private long FromDate(JsonElement time)
    {
        if (time.ValueKind != JsonValueKind.String || TimeArguments.DateOrTime(time.GetString()!) is not var (clock, offset))
        {
            throw field.Refuse(time, $"is not a time. Write it like {Example}, or as milliseconds since 1970.");
        }

        return TimeArguments.TimestampOf(clock, offset ?? OffsetAt(time, clock));
    }

    private TimeSpan OffsetAt(JsonElement time, DateTime clock)
    {
        if (zone is null)
        {
            throw field.Refuse(time, $"has no time zone. Add {ZoneFlag} with UTC, or with the zone of the file's times.");
        }

        return zone.IsAmbiguousTime(clock) || zone.IsInvalidTime(clock)
            ? throw field.Refuse(time, $"the clocks of {zone.Id} repeat or skip when they change. Add its offset, such as +01:00.")
            : zone.GetUtcOffset(clock);
    }
}
