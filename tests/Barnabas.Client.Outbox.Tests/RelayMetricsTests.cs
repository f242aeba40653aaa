using System.Diagnostics.Metrics;
using Barnabas.Client.Outbox.Relaying;

namespace Barnabas.Client.Outbox.Tests;

public sealed class RelayMetricsTests
{
    [Fact]
    public void The_delay_has_boundaries_for_milliseconds_and_for_an_outage()
    {
        Histogram<double>? delay = null;
        using var metrics = new RelayMetrics("boundaries");
        using var readings = new MeterReadings(instrument =>
        {
            delay = instrument.Name == "barnabas.outbox.delay" ? (Histogram<double>)instrument : delay;
            return false;
        });

        IReadOnlyList<double> boundaries = delay?.Advice?.HistogramBucketBoundaries ?? [];
        Assert.Equal([0, 0.005, 10_000], boundaries.Take(2).Concat(boundaries.TakeLast(1)));
    }
}
