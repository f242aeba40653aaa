namespace Barnabas.Broker.Configuration;

/// <summary>The <c>barnabas.metrics.*</c> keys. Not a record, because its ToString would show the token. Immutable.</summary>
internal sealed class MonitoringSettings(Func<string, object?> valueOf)
{
    public int MaxSeries => (int)valueOf("barnabas.metrics.max.series")!;

    public string Token => (string?)valueOf("barnabas.metrics.token") ?? "";

    public string OtlpEndpoint => (string?)valueOf("barnabas.metrics.otlp.endpoint") ?? "";

    public TimeSpan OtlpInterval => TimeSpan.FromMilliseconds((int)valueOf("barnabas.metrics.otlp.interval.ms")!);
}
