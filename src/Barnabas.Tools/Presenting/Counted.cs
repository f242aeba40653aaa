using System.Globalization;

namespace Barnabas.Tools.Presenting;

/// <summary>Adds up and words the figures of a listing. Stateless.</summary>
internal static class Counted
{
    /// <summary>Null if a part is unknown.</summary>
    public static long? Total<T>(this IEnumerable<T> parts, Func<T, long?> figure) => parts.Aggregate((long?)0, (sum, part) => sum + figure(part));

    public static string Of(long count, string noun) => string.Create(CultureInfo.InvariantCulture, $"{count:N0} {noun}{(count == 1 ? "" : "s")}");
}
