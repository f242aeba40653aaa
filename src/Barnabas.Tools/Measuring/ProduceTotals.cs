using System.Globalization;

namespace Barnabas.Tools.Measuring;

/// <summary>The result of a run, or of its steady state without the warm-up. Latencies are milliseconds from sending to acknowledgement. Immutable.</summary>
internal sealed record ProduceTotals(
    bool IsSteadyState, long Records, double RecordsPerSecond, double MegabytesPerSecond, double AverageMs, int MaxMs, int Median, int P95, int P99, int P999)
{
    /// <summary>The line that Kafka's tool prints.</summary>
    public override string ToString() => string.Create(
        CultureInfo.InvariantCulture,
        $"{Records}{(IsSteadyState ? " steady state" : "")} records sent, {RecordsPerSecond:F6} records/sec ({MegabytesPerSecond:F2} MB/sec), {AverageMs:F2} ms avg latency, {MaxMs:F2} ms max latency, {Median} ms 50th, {P95} ms 95th, {P99} ms 99th, {P999} ms 99.9th.");
}
