using System.Diagnostics.Metrics;

namespace Barnabas.Client.Hosting.Telemetry;

/// <summary>Publishes the age of the oldest record that a service has read and not finished, until it is disposed.</summary>
internal sealed class WaitingAge : IDisposable
{
    private readonly Meter _meter = new(HostingTelemetry.MeterName);

    public WaitingAge(string group, TimeProvider time, Func<long?> oldestTimestamp)
    {
        var tag = new KeyValuePair<string, object?>("messaging.consumer.group.name", group);
        _meter.CreateObservableGauge(
            "barnabas.service.oldest_waiting.age",
            () => new Measurement<double>(AgeMs() / 1000.0, tag),
            "s",
            "The age of the oldest record that the service has read and not finished.");

        long AgeMs() => oldestTimestamp() is >= 0 and var timestamp ? Math.Max(0, time.GetUtcNow().ToUnixTimeMilliseconds() - timestamp) : 0;
    }

    public void Dispose() => _meter.Dispose();
}
