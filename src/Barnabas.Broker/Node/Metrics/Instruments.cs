using System.Diagnostics.Metrics;

namespace Barnabas.Broker.Metrics;

/// <summary>
/// Declares the instruments of a node. Observable ones cost nothing until they are collected. A name is that of Kafka's MBean, in lower case: domain, type,
/// name. Filled during the start, and thread-safe afterwards.
/// </summary>
internal sealed class Instruments(Meter meter, int maxSeries)
{
    public const string MeterName = "Barnabas.Broker";

    private readonly HashSet<Instrument> _wide = [];
    private readonly List<Meter> _adopted = [];
    private readonly List<Func<Task>> _refreshes = [];
    private long _omitted;

    public Meter Meter => meter;

    /// <summary>How many series have been left out of collections because of the limit.</summary>
    public long Omitted => Interlocked.Read(ref _omitted);

    /// <summary>One series of an instrument.</summary>
    public static Measurement<long> Series(long value, string label, object text) => new(value, new KeyValuePair<string, object?>(label, text));

    /// <inheritdoc cref="Series(long, string, object)"/>
    public static Measurement<long> Series(long value, string label, object text, string secondLabel, object secondText) => new(value, new(label, text), new(secondLabel, secondText));

    /// <summary>Whether an instrument may have as many series as the limit allows.</summary>
    public bool IsWide(Instrument instrument) => _wide.Contains(instrument);

    /// <summary>Counts a meter as this node's although it lacks the node's tags.</summary>
    public void Adopt(Meter? other)
    {
        if (other is not null)
        {
            _adopted.Add(other);
        }
    }

    /// <summary>Whether a meter is one of this node's. Other nodes in the process have meters with the same names.</summary>
    public bool Owns(Meter other) => other.Tags?.SequenceEqual(meter.Tags!) == true || _adopted.Contains(other);

    public void BeforeCollecting(Func<Task> refresh) => _refreshes.Add(refresh);

    /// <summary>Refreshes the values that instruments cannot read synchronously.</summary>
    public Task RefreshAsync() => Task.WhenAll(_refreshes.Select(static refresh => refresh()));

    public void Gauge(string name, string description, Func<long> observe) => meter.CreateObservableGauge(name, observe, null, description);

    public void Total(string name, string description, Func<long> observe) => meter.CreateObservableCounter(name, observe, null, description);

    public void Gauges(string name, string description, Func<IEnumerable<Measurement<long>>> observe) =>
        _wide.Add(meter.CreateObservableGauge(name, () => Limited(observe()), null, description));

    public Instrument Totals(string name, string description, Func<IEnumerable<Measurement<long>>> observe)
    {
        var instrument = meter.CreateObservableCounter(name, () => Limited(observe()), null, description);
        _wide.Add(instrument);
        return instrument;
    }

    public Counter<long> Counter(string name, string description) => meter.CreateCounter<long>(name, null, description);

    /// <summary>Returns the items that get a series: all of them, or those with the highest ranks if there are too many.</summary>
    public IEnumerable<T> Highest<T>(IEnumerable<T> items, Func<T, long> rank)
    {
        IEnumerable<T> chosen = Ranking.Highest(items, rank, maxSeries, out int leftOut);
        Interlocked.Add(ref _omitted, leftOut);
        return chosen;
    }

    private IEnumerable<Measurement<long>> Limited(IEnumerable<Measurement<long>> all)
    {
        var labels = new LabelLimit();
        int count = 0;
        foreach (var series in all)
        {
            if (count++ < maxSeries)
            {
                yield return labels.Apply(series);
            }
        }

        Interlocked.Add(ref _omitted, Math.Max(count - maxSeries, 0));
    }
}
