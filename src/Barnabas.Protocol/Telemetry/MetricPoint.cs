namespace Barnabas.Protocol.Telemetry;

/// <summary>One value of a metric in OTLP, the format in which clients push their metrics (KIP-714). Immutable.</summary>
/// <param name="Name">The metric's name, with dots between its parts.</param>
/// <param name="Kind">How the value relates to earlier ones.</param>
/// <param name="Value">The value; OTLP's integers are converted.</param>
/// <param name="Labels">The attributes of the resource, if they were read with the point, and then those of the point.</param>
internal readonly record struct MetricPoint(string Name, MetricKind Kind, double Value, KeyValuePair<string, string>[] Labels)
{
    /// <summary>The beginning of the period that a sum covers. It is written, but not read.</summary>
    public DateTimeOffset Start { get; init; }
}
