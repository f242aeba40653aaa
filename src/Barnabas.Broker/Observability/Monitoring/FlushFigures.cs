using System.Globalization;

namespace Barnabas.Broker.Monitoring;

/// <summary>What the disk of one directory did during some time, and the rule that says why writes waited. Pure.</summary>
/// <param name="Elapsed">The length of that time.</param>
/// <param name="Syncs">The number of syncs that returned.</param>
/// <param name="SyncTime">The sum of their durations.</param>
/// <param name="Flushes">The number of flushes of logs that somebody waited for.</param>
/// <param name="WaitTime">The sum of those waits.</param>
internal readonly record struct FlushFigures(TimeSpan Elapsed, long Syncs, TimeSpan SyncTime, long Flushes, TimeSpan WaitTime)
{
    /// <summary>Local SSDs and cloud volumes stay below this wait.</summary>
    private const int NoticeableWaitMs = 10;

    /// <summary>Far above the wait on a healthy laptop, whose drive may take 20 ms for each sync.</summary>
    private const int LongWaitMs = 250;

    /// <summary>Without a queue, a write waits for the sync in progress and then for its own.</summary>
    private const int QueuedSyncsPerWait = 4;

    /// <summary>More syncs than the journal's rounds need. They queue inside the volume, so each one looks slow.</summary>
    private const int QueuedSyncsAtOnce = 8;

    private const double BusySyncsAtOnce = 0.5;

    /// <summary>The mean time of a sync; null if there was none.</summary>
    public double? SyncMs => Syncs > 0 ? SyncTime.TotalMilliseconds / Syncs : null;

    /// <summary>The mean wait for a flush; null if there was none.</summary>
    public double? WaitMs => Flushes > 0 ? WaitTime.TotalMilliseconds / Flushes : null;

    public double SyncsPerSecond => Elapsed > TimeSpan.Zero ? Syncs / Elapsed.TotalSeconds : 0;

    public WaitCause Cause => WaitMs switch
    {
        null or < NoticeableWaitMs => WaitCause.None,
        _ when SyncsAtOnce >= QueuedSyncsAtOnce => WaitCause.Limit,
        _ when WaitMs < QueuedSyncsPerWait * SyncMs => WaitCause.Latency,
        _ when SyncsAtOnce >= BusySyncsAtOnce => WaitCause.Limit,
        _ => WaitCause.Other,
    };

    /// <summary>Whether writes wait noticeably, and the disk is the reason.</summary>
    public bool WaitsForDisk => Cause is WaitCause.Latency or WaitCause.Limit;

    /// <summary>Whether writes wait so long for the disk that this is a problem if it lasts.</summary>
    public bool IsTooSlow => WaitsForDisk && WaitMs >= LongWaitMs;

    /// <summary>The mean number of syncs in progress.</summary>
    private double SyncsAtOnce => Elapsed > TimeSpan.Zero ? SyncTime / Elapsed : 0;

    public static FlushFigures operator +(FlushFigures a, FlushFigures b) =>
        new(a.Elapsed + b.Elapsed, a.Syncs + b.Syncs, a.SyncTime + b.SyncTime, a.Flushes + b.Flushes, a.WaitTime + b.WaitTime);

    public static FlushFigures operator -(FlushFigures a, FlushFigures b) =>
        new(a.Elapsed - b.Elapsed, a.Syncs - b.Syncs, a.SyncTime - b.SyncTime, a.Flushes - b.Flushes, a.WaitTime - b.WaitTime);

    /// <summary>The figures as a sentence.</summary>
    public string Describe()
    {
        string wait = WaitMs is { } waitMs ? $"Writes wait {Rounded(waitMs)} ms for their flush." : "No write has waited for a flush.";
        return SyncMs is { } syncMs
            ? $"{wait} A sync takes {Rounded(syncMs)} ms, at {Rounded(SyncsPerSecond)} syncs a second."
            : wait;
    }

    private static string Rounded(double number) =>
        number.ToString(number < 10 ? "0.##" : "N0", CultureInfo.InvariantCulture);
}
