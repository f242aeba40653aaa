namespace Barnabas.Broker.Configuration;

/// <summary>The keys about metrics. Not a record, because its ToString would show the token. Immutable.</summary>
internal sealed class MonitoringSettings(Func<string, object?> valueOf)
{
    public int MaxSeries => (int)valueOf("barnabas.metrics.max.series")!;

    public int TelemetryMaxBytes => (int)valueOf("telemetry.max.bytes")!;

    /// <summary>Whether the node serves <c>/metrics</c> or pushes to a collector.</summary>
    public bool IsExported => OtlpEndpoint.Length > 0 || valueOf("barnabas.http.listener") is string { Length: > 0 };

    public string Token => (string?)valueOf("barnabas.metrics.token") ?? "";

    public string OtlpEndpoint => (string?)valueOf("barnabas.metrics.otlp.endpoint") ?? "";

    public TimeSpan OtlpInterval => TimeSpan.FromMilliseconds((int)valueOf("barnabas.metrics.otlp.interval.ms")!);
}
