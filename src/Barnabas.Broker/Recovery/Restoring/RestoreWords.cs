using System.Globalization;

namespace Barnabas.Broker.Restoring;

/// <summary>Phrases for the messages of a restore. Pure.</summary>
internal static class RestoreWords
{
    public static string Count(long count, string noun) => $"{count} {noun}{(count == 1 ? "" : "s")}";

    public static string Brokers(IReadOnlyList<int> ids) => $"{(ids.Count == 1 ? "broker" : "brokers")} {string.Join(", ", ids)}";

    public static string Time(long ms) => ms >= 0 && ms <= DateTimeOffset.MaxValue.ToUnixTimeMilliseconds()
        ? DateTimeOffset.FromUnixTimeMilliseconds(ms).ToString("yyyy-MM-dd HH:mm:ss 'UTC'", CultureInfo.InvariantCulture)
        : "an unknown time";
}
