using System.Globalization;
using Barnabas.Protocol.Diagnostics;

namespace Barnabas.Metadata.Status;

/// <summary>Keeps the lists in a problem's sentences short. Stateless.</summary>
internal static class StatusWords
{
    public const int MaxNames = 6;

    /// <summary>Why a controller has sent no report. Tools recognize this text in the reports of other releases, so never change it.</summary>
    public const string OtherSoftware = "it runs Apache Kafka or an earlier release";

    public static string Listed(IEnumerable<string> names) => names.ToArray() switch
    {
        { Length: > MaxNames } many => $"{string.Join(", ", many[..MaxNames])} and {many.Length - MaxNames} more",
        { Length: > 1 } some => $"{string.Join(", ", some[..^1])} and {some[^1]}",
        var one => string.Concat(one),
    };

    /// <summary>Such as "node 2", or "nodes 2 and 3".</summary>
    public static string Named(string noun, IReadOnlyCollection<int> ids) =>
        $"{Wording.Plural(ids.Count, noun)} {Listed(ids.Order().Select(static id => $"{id}"))}";

    public static string Time(long unixMs) =>
        DateTimeOffset.FromUnixTimeMilliseconds(unixMs).ToString("yyyy-MM-dd'T'HH:mm:ss'Z'", CultureInfo.InvariantCulture);
}
