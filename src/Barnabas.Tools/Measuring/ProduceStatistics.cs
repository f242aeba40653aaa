using System.Globalization;

namespace Barnabas.Tools.Measuring;

/// <summary>
/// Counts delivered records over the whole run and over the current reporting interval. In a long run it keeps the latency of every n-th record only.
/// Not thread-safe.
/// </summary>
/// <param name="records">The maximum number of records to count.</param>
/// <param name="startMs">The start of the run. All times are milliseconds of one clock.</param>
/// <param name="intervalMs">The length of an interval.</param>
/// <param name="isSteadyState">Whether these are the records after the warm-up.</param>
internal sealed class ProduceStatistics(long records, long startMs, long intervalMs, bool isSteadyState)
{
    private const int MaxSamples = 500_000;
    private const double Megabyte = 1024 * 1024;

    private readonly long _every = records / Math.Min(records, MaxSamples);
    private readonly int[] _latencies = new int[(records / (records / Math.Min(records, MaxSamples))) + 1];
    private int _samples;
    private Interval _run = new(startMs);
    private Interval _interval = new(startMs);

    /// <summary>Counts a record.</summary>
    /// <param name="latencyMs">The time from sending to acknowledgement.</param>
    /// <param name="bytes">The size of its value.</param>
    /// <param name="nowMs">The time of the acknowledgement.</param>
    /// <returns>The report if this record ends an interval, otherwise null.</returns>
    public string? Record(int latencyMs, int bytes, long nowMs)
    {
        if (_run.Count % _every == 0 && _samples < _latencies.Length)
        {
            _latencies[_samples++] = latencyMs;
        }

        _run.Add(latencyMs, bytes);
        _interval.Add(latencyMs, bytes);
        if (nowMs - _interval.StartMs < intervalMs)
        {
            return null;
        }

        string lines = isSteadyState && _interval.Count == _run.Count ? "In steady state.\n" : "";
        lines += string.Create(
            CultureInfo.InvariantCulture,
            $"{_interval.Count} records sent, {_interval.RecordsPerSecond(nowMs):F1} records/sec ({_interval.MegabytesPerSecond(nowMs):F2} MB/sec), {_interval.AverageMs:F1} ms avg latency, {_interval.MaxMs:F1} ms max latency.");
        _interval = new(nowMs);
        return lines;
    }

    public ProduceTotals Totals(long nowMs)
    {
        var sorted = _latencies.AsSpan(0, _samples);
        sorted.Sort();
        return new(
            isSteadyState, _run.Count, _run.RecordsPerSecond(nowMs), _run.MegabytesPerSecond(nowMs), _run.AverageMs, _run.MaxMs,
            Percentile(sorted, 0.5), Percentile(sorted, 0.95), Percentile(sorted, 0.99), Percentile(sorted, 0.999));
    }

    private static int Percentile(ReadOnlySpan<int> sorted, double fraction) => sorted.IsEmpty ? 0 : sorted[(int)(fraction * sorted.Length)];

    private struct Interval(long startMs)
    {
        private long _bytes;
        private long _totalMs;

        public readonly long StartMs => startMs;

        public long Count { get; private set; }

        public int MaxMs { get; private set; }

        public readonly double AverageMs => _totalMs / (double)Count;

        public void Add(int latencyMs, int bytes)
        {
            Count++;
            _bytes += bytes;
            _totalMs += latencyMs;
            MaxMs = Math.Max(MaxMs, latencyMs);
        }

        public readonly double RecordsPerSecond(long nowMs) => 1000.0 * Count / (nowMs - startMs);

        public readonly double MegabytesPerSecond(long nowMs) => 1000.0 * _bytes / (nowMs - startMs) / Megabyte;
    }
}
