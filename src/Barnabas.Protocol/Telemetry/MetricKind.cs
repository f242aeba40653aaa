namespace Barnabas.Protocol.Telemetry;

/// <summary>OTLP's gauges and sums.</summary>
internal enum MetricKind
{
    /// <summary>A current value. A cumulative sum that may fall is read as one too.</summary>
    Gauge,

    /// <summary>A sum that only grows, since its start.</summary>
    Counter,

    /// <summary>The growth of such a sum since the previous point.</summary>
    CounterDelta,

    /// <summary>The change, since the previous point, of a sum that may fall.</summary>
    GaugeDelta,
}
