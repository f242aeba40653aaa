using System.Buffers;
using System.Diagnostics.Metrics;
using Prometheus;

namespace Barnabas.Monitoring;

/// <summary>The series of one instrument in a registry. The first measurement determines the names of the labels. Thread-safe.</summary>
internal sealed class PrometheusFamily(Instrument instrument, CollectorRegistry registry)
{
    private static readonly double[] DefaultBuckets = [1, 10, 100, 1000, 10_000];

    /// <summary>The text format escapes the line feed, but none of these.</summary>
    private static readonly SearchValues<char> Controls = SearchValues.Create([.. Enumerable.Range(0, 0xA0).Select(static code => (char)code).Where(char.IsControl).Except("\n")]);

    private Collector? _collector;

    public void Record(double value, ReadOnlySpan<KeyValuePair<string, object?>> tags)
    {
        // On the stack, because every request to the broker runs this several times.
        Span<string> few = ["", ""];
        var labels = tags.Length <= few.Length ? few[..tags.Length] : new string[tags.Length];
        for (int i = 0; i < labels.Length; i++)
        {
            labels[i] = Visible(tags[i].Value?.ToString() ?? "");
        }

        // Threads that race here get the same collector from the registry.
        switch (_collector ??= Create([.. tags.ToArray().Select(static tag => tag.Key.Replace('.', '_'))]))
        {
            case Counter counter:
                (labels.IsEmpty ? (ICounter)counter : counter.WithLabels(labels)).Inc(value);
                break;
            case Gauge gauge:
                gauge.WithLabels(labels).Set(value);
                break;
            case Histogram histogram:
                histogram.WithLabels(labels).Observe(value);
                break;
        }
    }

    /// <summary>Escapes characters that would control the terminal on which the page is shown.</summary>
    private static string Visible(string label) =>
        label.ContainsAny(Controls) ? string.Concat(label.Select(static letter => Controls.Contains(letter) ? $"\\u{(int)letter:x4}" : $"{letter}")) : label;

    private Collector Create(string[] labels)
    {
        var factory = Metrics.WithCustomRegistry(registry);
        factory.ExemplarBehavior = ExemplarBehavior.NoExemplars();
        string name = ExportedMetrics.PrometheusNameOf(instrument);
        string help = instrument.Description ?? instrument.Name;
        return ExportedMetrics.IsCounter(instrument) ? factory.CreateCounter(name, help, labels)
            : instrument.IsObservable ? factory.CreateGauge(name, help, labels)
            : factory.CreateHistogram(name, help, labels, new() { Buckets = (instrument as Histogram<double>)?.Advice?.HistogramBucketBoundaries?.ToArray() ?? DefaultBuckets });
    }
}
