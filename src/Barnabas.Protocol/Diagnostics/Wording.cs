using System.Globalization;

namespace Barnabas.Protocol.Diagnostics;

/// <summary>Counts, sizes and durations in messages. Stateless.</summary>
internal static class Wording
{
    private static readonly string[] Units = ["B", "KiB", "MiB", "GiB", "TiB", "PiB", "EiB"];

    public static string Plural(long count, string noun) => count == 1 ? noun : $"{noun}s";

    public static string Count(long count, string noun) => string.Create(CultureInfo.InvariantCulture, $"{count:N0} {Plural(count, noun)}");

    public static string Size(double bytes)
    {
        int unit = (int)long.Log2(Math.Max((long)bytes, 1)) / 10;
        return string.Create(CultureInfo.InvariantCulture, $"{bytes / Math.Pow(1024, unit):0.#} {Units[unit]}");
    }

    /// <summary>Rounds down, so that a promise holds.</summary>
    public static string Duration(long seconds) => seconds switch
    {
        < 2 * TimeSpan.SecondsPerMinute => Count(seconds, "second"),
        < 2 * TimeSpan.SecondsPerHour => Count(seconds / TimeSpan.SecondsPerMinute, "minute"),
        < 2 * TimeSpan.SecondsPerDay => Count(seconds / TimeSpan.SecondsPerHour, "hour"),
        _ => Count(seconds / TimeSpan.SecondsPerDay, "day"),
    };
}
