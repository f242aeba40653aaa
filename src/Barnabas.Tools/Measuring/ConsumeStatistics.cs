using System.Globalization;

namespace Barnabas.Tools.Measuring;

/// <summary>
/// Counts what a measurement reads and how long its rebalances take, over the whole run and since the last report. Times are milliseconds of one
/// clock. Not thread-safe.
/// </summary>
internal sealed class ConsumeStatistics(long startMs)
{
    private const double Megabyte = 1024 * 1024;

    private readonly long _startMs = startMs;
    private long _rebalanceStart = startMs;
    private long _intervalStart = startMs;
    private long _intervalBytes;
    private long _intervalRecords;
    private long _intervalRebalance;

    public long Records { get; private set; }

    public long Bytes { get; private set; }

    public long RebalanceMs { get; private set; }

    public double Megabytes => Bytes / Megabyte;

    public void OnRecord(int bytes)
    {
        Records++;
        Bytes += bytes;
        _intervalRecords++;
        _intervalBytes += bytes;
    }

    public void OnRevoked(long nowMs) => _rebalanceStart = nowMs;

    public void OnAssigned(long nowMs)
    {
        RebalanceMs += nowMs - _rebalanceStart;
        _intervalRebalance += nowMs - _rebalanceStart;
        // The next rebalance is measured from its start. One that only adds partitions has no such moment.
        _rebalanceStart = nowMs;
    }

    /// <summary>The columns after the timestamp, which cover what was read since the last report. Starts the next interval.</summary>
    public string EndInterval(long nowMs)
    {
        double elapsed = nowMs - _intervalStart;
        long fetching = nowMs - _intervalStart - _intervalRebalance;
        double megabytes = _intervalBytes / Megabyte;
        string columns = string.Create(
            CultureInfo.InvariantCulture,
            $"0, {Megabytes:F4}, {1000 * megabytes / elapsed:F4}, {Records}, {_intervalRecords / elapsed * 1000:F4}, {_intervalRebalance}, {fetching}, {PerSecond(megabytes, fetching):F4}, {PerSecond(_intervalRecords, fetching):F4}");
        _intervalStart = nowMs;
        _intervalBytes = _intervalRecords = _intervalRebalance = 0;
        return columns;
    }

    public bool IsOver(long nowMs, long intervalMs) => nowMs - _intervalStart >= intervalMs;

    public ConsumeTotals Totals(long nowMs)
    {
        long elapsed = nowMs - _startMs;
        long fetching = elapsed - RebalanceMs;
        return new(
            Megabytes, Megabytes / (elapsed / 1000.0), Records, Records / (elapsed / 1000.0), RebalanceMs, fetching, Megabytes / (fetching / 1000.0), Records / (fetching / 1000.0));
    }

    private static double PerSecond(double amount, long ms) => ms <= 0 ? 0 : 1000 * amount / ms;
}
