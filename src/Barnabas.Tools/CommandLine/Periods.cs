namespace Barnabas.Tools.CommandLine;

/// <summary>Reads periods that flags give in milliseconds. Stateless.</summary>
internal static class Periods
{
    private const long MaxMs = long.MaxValue / TimeSpan.TicksPerMillisecond;

    /// <summary>Returns null for a negative number, which selects the default in Kafka's tools.</summary>
    public static TimeSpan? Of(long? milliseconds) => milliseconds >= 0 ? TimeSpan.FromMilliseconds(Math.Min(milliseconds.Value, MaxMs)) : null;
}
