using System.Globalization;

namespace Barnabas.Tools.CommandLine;

/// <summary>Reads durations and sizes with the units that the console's fields take, such as 7d and 2GiB. Stateless.</summary>
internal static class Units
{
    /// <summary>Null unless the text is a number with a unit of time.</summary>
    public static long? Milliseconds(string text) => Read(text, static unit => unit switch
    {
        "ms" or "millisecond" or "milliseconds" => 1,
        "s" or "sec" or "secs" or "second" or "seconds" => TimeSpan.MillisecondsPerSecond,
        "min" or "mins" or "minute" or "minutes" => TimeSpan.MillisecondsPerMinute,
        "h" or "hour" or "hours" => TimeSpan.MillisecondsPerHour,
        "d" or "day" or "days" => TimeSpan.MillisecondsPerDay,
        "w" or "week" or "weeks" => 7 * TimeSpan.MillisecondsPerDay,
        "y" or "year" or "years" => 365 * TimeSpan.MillisecondsPerDay,
        _ => null,
    });

    /// <summary>Null unless the text is a number with a unit of size.</summary>
    public static long? Bytes(string text) => Read(text, static unit => unit switch
    {
        "b" or "byte" or "bytes" => 1,
        "kb" => 1000,
        "mb" => 1_000_000,
        "gb" => 1_000_000_000,
        "tb" => 1_000_000_000_000,
        "k" or "kib" => 1L << 10,
        "m" or "mib" => 1L << 20,
        "g" or "gib" => 1L << 30,
        "t" or "tib" => 1L << 40,
        _ => null,
    });

    /// <summary>A setting's value as brokers take it. Its name tells what it counts. Other values stay, for the broker to judge.</summary>
    public static string Expand(string key, string value)
    {
        long? number = key.Split('.') switch
        {
            [.., "ms"] => Milliseconds(value),
            var words when words.Contains("bytes") || words is [.., "buffer", "size"] or [.., "throttled", "rate"] => Bytes(value),
            _ => null,
        };
        return number?.ToString(CultureInfo.InvariantCulture) ?? value;
    }

    private static long? Read(string text, Func<string, long?> sizeOf)
    {
        text = text.Trim();
        int digits = text.TakeWhile(static letter => char.IsAsciiDigit(letter) || letter == '.').Count();
        return decimal.TryParse(text.AsSpan(0, digits), CultureInfo.InvariantCulture, out decimal number)
            && sizeOf(text[digits..].Trim().ToLowerInvariant()) is { } size && number <= long.MaxValue / size
            ? (long)Math.Round(number * size)
            : null;
    }
}
