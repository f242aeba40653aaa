namespace Barnabas.Broker.Partitions;

/// <summary>An unbroken series of appends that a log has refused for lack of space or of file handles. Immutable.</summary>
/// <param name="FirstMs">When it began, by the monotonic clock.</param>
/// <param name="LastMs">When the latest append was refused.</param>
internal sealed record RefusedAppends(long FirstMs, long LastMs)
{
    /// <summary>A shorter series may be over before another broker could take over.</summary>
    private const long ShortestMs = 1000;

    /// <summary>Producers and followers retry much sooner. After that nothing says that the disk is still full.</summary>
    private const long LongestSilenceMs = 5000;

    public bool IsLasting => LastMs - FirstMs >= ShortestMs;

    public bool IsRecent(long nowMs) => nowMs - LastMs < LongestSilenceMs;
}
