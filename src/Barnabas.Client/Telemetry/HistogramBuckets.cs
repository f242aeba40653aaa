using System.Diagnostics.Metrics;
using System.Numerics;

namespace Barnabas.Client.Telemetry;

/// <summary>The boundaries that histograms advise. OpenTelemetry's defaults alone suit only milliseconds.</summary>
internal static class HistogramBuckets
{
    /// <summary>OpenTelemetry's defaults. Every advice includes them, because users' queries name these buckets.</summary>
    private static readonly int[] Defaults = [0, 5, 10, 25, 50, 75, 100, 250, 500, 750, 1000, 2500, 5000, 7500, 10_000];

    /// <summary>Adds the boundaries of OpenTelemetry's conventions for messaging.</summary>
    public static InstrumentAdvice<double> Seconds { get; } = Adding([0.005, 0.01, 0.025, 0.05, 0.075, 0.1, 0.25, 0.5, 0.75, 1, 2.5, 7.5]);

    /// <summary>Adds the powers of two from 16 KiB to 64 MiB.</summary>
    public static InstrumentAdvice<T> Bytes<T>()
        where T : struct, INumber<T> => Adding(Enumerable.Range(14, 13).Select(static power => T.CreateChecked(1 << power)));

    private static InstrumentAdvice<T> Adding<T>(IEnumerable<T> boundaries)
        where T : struct, INumber<T> => new() { HistogramBucketBoundaries = [.. Defaults.Select(T.CreateChecked).Concat(boundaries).Order()] };
}
