using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Barnabas.Client.Hosting.Telemetry;

namespace Barnabas.Client.Hosting.Tests.Telemetry;

/// <summary>Adds up the counters of one group's services. Thread-safe.</summary>
internal sealed class Counts : IDisposable
{
    private readonly ConcurrentDictionary<string, long> _sums = [];
    private readonly MeterListener _listener = new();

    public Counts(string group)
    {
        _listener.InstrumentPublished = static (instrument, listener) =>
        {
            if (instrument.Meter.Name == HostingTelemetry.MeterName)
            {
                listener.EnableMeasurementEvents(instrument);
            }
        };
        _listener.SetMeasurementEventCallback<long>((instrument, count, tags, _) =>
        {
            var values = tags.ToArray().ToDictionary();
            if (group.Equals(values["messaging.consumer.group.name"]))
            {
                _sums.AddOrUpdate($"{instrument.Name} {values["barnabas.reason"]}", count, (_, sum) => sum + count);
            }
        });
        _listener.Start();
    }

    public long Of(string outcome, string reason) => _sums.GetValueOrDefault($"barnabas.service.{outcome}.messages {reason}");

    public void Dispose() => _listener.Dispose();
}
