using System.Globalization;
using Barnabas.Protocol.Diagnostics;

namespace Barnabas.Cli.Restoring.Backups;

/// <summary>Phrases for the messages of a restore. Pure.</summary>
internal static class RestoreWords
{
    public static string Brokers(IReadOnlyList<int> ids) => $"{Wording.Plural(ids.Count, "broker")} {string.Join(", ", ids)}";

    /// <summary>The time as <c>--at</c> takes it. It is rounded up, so that it selects the point of that time and not the one before.</summary>
    public static string At(long ms) => Time(ms + 999).Replace(" UTC", "Z", StringComparison.Ordinal).Replace(' ', 'T');

    public static string Time(long ms) => ms >= 0 && ms <= DateTimeOffset.MaxValue.ToUnixTimeMilliseconds()
        ? DateTimeOffset.FromUnixTimeMilliseconds(ms).ToString("yyyy-MM-dd HH:mm:ss 'UTC'", CultureInfo.InvariantCulture)
        : "an unknown time";
}
