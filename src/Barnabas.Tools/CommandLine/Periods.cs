namespace Barnabas.Tools.CommandLine;

/// <summary>Reads periods that flags give in milliseconds. Stateless.</summary>
internal static class Periods
{
    private const long LongestMs = long.MaxValue / TimeSpan.TicksPerMillisecond;

    /// <summary>Null for a negative number, with which Kafka's tools ask for the default.</summary>
    public static TimeSpan? Of(long? milliseconds) => milliseconds >= 0 ? TimeSpan.FromMilliseconds(Math.Min(milliseconds.Value, LongestMs)) : null;
}
