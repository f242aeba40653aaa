using System.Collections.Concurrent;
using System.Diagnostics.Metrics;

namespace Barnabas.Tests;

/// <summary>Keeps what some instruments record, until it is disposed. Thread-safe.</summary>
public sealed class MeterReadings : IDisposable
{
    private readonly MeterListener _listener = new();

    public MeterReadings(Func<Instrument, bool> isWanted)
    {
        _listener.InstrumentPublished = (instrument, listener) =>
        {
            if (isWanted(instrument))
            {
                listener.EnableMeasurementEvents(instrument);
            }
        };
        _listener.SetMeasurementEventCallback<int>((instrument, value, tags, _) => Add(instrument, value, tags));
        _listener.SetMeasurementEventCallback<long>((instrument, value, tags, _) => Add(instrument, value, tags));
        _listener.SetMeasurementEventCallback<double>((instrument, value, tags, _) => Add(instrument, value, tags));
        _listener.Start();
    }

    public ConcurrentQueue<Reading> All { get; } = [];

    /// <summary>Reads the observable instruments once.</summary>
    public static Reading[] Observe(Func<Instrument, bool> isWanted)
    {
        using var readings = new MeterReadings(isWanted);
        readings._listener.RecordObservableInstruments();
        return [.. readings.All];
    }

    public double Sum(string instrument) => All.Where(one => one.Instrument == instrument).Sum(static one => one.Value);

    public void Dispose() => _listener.Dispose();

    private void Add(Instrument instrument, double value, ReadOnlySpan<KeyValuePair<string, object?>> tags) =>
        All.Enqueue(new Reading(instrument.Name, value, new OrderedDictionary<string, object?>(tags.ToArray())));

    public sealed record Reading(string Instrument, double Value, OrderedDictionary<string, object?> Tags)
    {
        /// <summary>The values of the tags.</summary>
        public string[] Labels => [.. Tags.Values.Select(static value => $"{value}")];
    }
}
