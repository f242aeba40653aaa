using System.CommandLine;
using System.Globalization;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.CommandLine;

/// <summary>Reads durations and sizes in flags and settings, such as 7d and 2GiB. Stateless.</summary>
internal static class Units
{
    /// <summary>Fits a <see cref="TimeSpan"/> as milliseconds.</summary>
    private const long MaxInFlag = 100_000_000_000_000;

    /// <summary>Null unless the text is a number with a unit of time.</summary>
    /// <remarks>A capital M alone usually means months.</remarks>
    public static long? Milliseconds(string text) => Read(text, unit => unit switch
    {
        "m" when !text.Contains('M', StringComparison.Ordinal) => TimeSpan.MillisecondsPerMinute,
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
        "k" or "ki" or "kib" => 1L << 10,
        "m" or "mi" or "mib" => 1L << 20,
        "g" or "gi" or "gib" => 1L << 30,
        "t" or "ti" or "tib" => 1L << 40,
        _ => null,
    });

    public static Option<string?> ThrottleFlag() => Flags.Text(
        "--throttle", "rate", "Bytes per second that each broker copies, such as 200MB (default: barnabas.balancer.throttle, or 50MiB).");

    /// <summary>A flag's size per second. A number alone is bytes.</summary>
    public static long? Rate(Invocation run, Option<string?> flag) =>
        ReadFlag(run, flag, "50MB", min: 1, static text =>
            Bytes(text.Any(char.IsLetter) ? text.Replace("/s", "", StringComparison.OrdinalIgnoreCase) : $"{text}b"));

    /// <summary>A flag's duration. A number alone is seconds.</summary>
    public static long? Milliseconds(Invocation run, Option<string?> flag) =>
        ReadFlag(run, flag, "120s or 5m", min: 0, static text => Milliseconds(text.Any(char.IsLetter) ? text : $"{text}s"));

    /// <summary>A setting's value as brokers take it. Its name tells what it counts. Other values stay, for the broker to judge.</summary>
    public static string Expand(string key, string value)
    {
        long? number = key.Split('.') switch
        {
            // Here an m could mean months, and a wrong guess deletes records.
            [.., "retention", "ms"] when value.TrimEnd().EndsWith('m') => null,
            [.., "ms"] => Milliseconds(value),
            var words when words.Contains("bytes") || words is [.., "buffer", "size"] or [.., "throttled", "rate"] => Bytes(value),
            _ => null,
        };
        return number?.ToString(CultureInfo.InvariantCulture) ?? value;
    }

    private static long? ReadFlag(Invocation run, Option<string?> flag, string example, long min, Func<string, long?> read)
    {
        if (run.Get(flag) is not { } text)
        {
            return null;
        }

        return read(text) is < MaxInFlag and long amount && amount >= min
            ? amount
            : throw new UsageException($"{flag.Name} is '{text}'; it is a positive amount such as {example}.");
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
