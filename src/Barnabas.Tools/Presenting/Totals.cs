namespace Barnabas.Tools.Presenting;

/// <summary>Adds up the figures of a listing. Stateless.</summary>
internal static class Totals
{
    /// <summary>Null if a part is unknown.</summary>
    public static long? Total<T>(this IEnumerable<T> parts, Func<T, long?> figure) => parts.Aggregate((long?)0, (sum, part) => sum + figure(part));
}
