using System.Globalization;
using Barnabas.Storage.Segments;

namespace Barnabas.Storage.Loading;

/// <summary>The names of a stray's files that hold a part of a segment. Tools read these files like segments. Stateless.</summary>
internal static class StrayFileNames
{
    private const string StartPrefix = "starts-at-";

    /// <summary>A whole segment, of which only the batches from a position on have to be kept.</summary>
    public static string OfUntrimmed(long baseOffset, long start) =>
        LogFileNames.Of(baseOffset, string.Create(CultureInfo.InvariantCulture, $".{StartPrefix}{start}{LogFileNames.Log}"));

    /// <summary>The batches that began at a position of a segment. The names sort like the positions.</summary>
    public static string OfPart(long baseOffset, long position) =>
        LogFileNames.Of(baseOffset, string.Create(CultureInfo.InvariantCulture, $".part-{position:D10}{LogFileNames.Log}"));

    public static bool TryParseUntrimmed(string name, out long baseOffset, out long start)
    {
        start = 0;
        return LogFileNames.TryParseOffset(name, out baseOffset)
            && name.Split('.') is [_, var fact, "log"]
            && fact.StartsWith(StartPrefix, StringComparison.Ordinal)
            && long.TryParse(fact.AsSpan(StartPrefix.Length), NumberStyles.None, CultureInfo.InvariantCulture, out start);
    }
}
