namespace Barnabas.Metadata.Sickness;

/// <summary>Tells a queue of syncs from a slow disk, for the controller and for leaders. Pure.</summary>
internal static class SyncQueue
{
    /// <summary>
    /// A volume with a limit on operations is much quicker below the limit than at it, so 80 syncs a second always suffice.
    /// A disk that takes 50 ms for each of four overlapping rounds has longer steps.
    /// </summary>
    private const int QuickStepMs = 12;

    private const int Factor = 2;

    /// <summary>
    /// Whether only a queue makes a broker's flushes slow. With or without a queue, a disk completes one sync after the other
    /// at least as quickly as an equal disk makes a flush.
    /// </summary>
    /// <param name="stepMs">The broker's time from one completed sync to the next.</param>
    /// <param name="otherFlushMs">The time of a flush on another broker.</param>
    public static bool Explains(long stepMs, long otherFlushMs) => stepMs != Vitals.Unknown && stepMs <= Math.Max(QuickStepMs, Factor * otherFlushMs);
}
