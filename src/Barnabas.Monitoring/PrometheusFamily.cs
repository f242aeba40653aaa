using System.Diagnostics.Metrics;
using System.Runtime.CompilerServices;
using Barnabas.Protocol.Diagnostics;
using Prometheus;

namespace Barnabas.Monitoring;

/// <summary>The series of one counter or histogram in a registry. The first measurement determines the names of the labels. Thread-safe.</summary>
internal sealed class PrometheusFamily(Instrument instrument, CollectorRegistry registry)
{
    private static readonly double[] DefaultBuckets = [1, 10, 100, 1000, 10_000];

    private Collector? _collector;

    /// <remarks>
    /// Never inlined: in a caller without tags, part of this code is unreachable, and the JIT compiler of .NET 11.0.0 can then
    /// crash the process. See docs/decisions/0003-runtime-settings.md.
    /// </remarks>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public void Record(double value, ReadOnlySpan<KeyValuePair<string, object?>> tags)
    {
        // On the stack, because every request to the broker runs this several times.
        Span<string> few = ["", ""];
        var labels = tags.Length <= few.Length ? few[..tags.Length] : new string[tags.Length];
        for (int i = 0; i < labels.Length; i++)
        {
            // The text format escapes the line feed itself, but no other control character.
            labels[i] = PrintableText.Escape(tags[i].Value?.ToString() ?? "", kept: "\n");
        }

        // Threads that race here get the same collector from the registry.
        switch (_collector ??= Create([.. tags.ToArray().Select(static tag => tag.Key.Replace('.', '_'))]))
        {
            case Counter counter:
                (labels.IsEmpty ? (ICounter)counter : counter.WithLabels(labels)).Inc(value);
                break;
            case Histogram histogram:
                histogram.WithLabels(labels).Observe(value);
                break;
        }
    }

    private Collector Create(string[] labels)
    {
        var factory = Metrics.WithCustomRegistry(registry);
        factory.ExemplarBehavior = ExemplarBehavior.NoExemplars();
        string name = ExportedMetrics.PrometheusNameOf(instrument);
        string help = instrument.Description ?? instrument.Name;
        return ExportedMetrics.IsCounter(instrument) ? factory.CreateCounter(name, help, labels)
            : factory.CreateHistogram(name, help, labels, new() { Buckets = (instrument as Histogram<double>)?.Advice?.HistogramBucketBoundaries?.ToArray() ?? DefaultBuckets });
    }
}
