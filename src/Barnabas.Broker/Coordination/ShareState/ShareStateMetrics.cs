using System.Diagnostics.Metrics;
using Barnabas.Broker.Metrics;

namespace Barnabas.Broker.ShareState;

/// <summary>The metrics of the share coordinator and of the calls to it. Thread-safe.</summary>
internal sealed class ShareStateMetrics(Instruments instruments)
{
    private const string Prefix = "kafka.server.share_coordinator_metrics";

    private readonly Histogram<double> _writes = instruments.Meter.CreateHistogram<double>(
        $"{Prefix}.write_latency", "ms", "Time to write and replicate a change of share state.");

    private readonly Histogram<double> _loads = instruments.Meter.CreateHistogram<double>(
        $"{Prefix}.partition_load_time", "ms", "Time to load a share coordinator.");

    private readonly Counter<long> _abandoned = instruments.Counter(
        "barnabas.share_state.calls_abandoned", "Calls to share coordinators that were given up after their retries.");

    public void OnWritten(TimeSpan latency) => _writes.Record(latency.TotalMilliseconds);

    public void OnLoaded(long milliseconds) => _loads.Record(milliseconds);

    public void OnAbandoned() => _abandoned.Add(1);
}
