using Barnabas.Broker.Configuration.Definitions;

namespace Barnabas.Broker.Configuration;

/// <summary>The keys about metrics. Not a record, because its ToString would show the token. Immutable.</summary>
internal sealed class MonitoringSettings(ConfigLayers layers)
{
    public int MaxSeries => layers.Get(MetricsConfigs.MetricsMaxSeries);

    public bool IsLagByTopic => layers.Get(MetricsConfigs.MetricsLagByTopic);

    public int TelemetryMaxBytes => layers.Get(MetricsConfigs.TelemetryMaxBytes);

    /// <summary>Whether the node serves <c>/metrics</c> or pushes to a collector.</summary>
    public bool IsExported => OtlpEndpoint.Length > 0 || layers.Get(ListenersConfigs.HttpListener) is string { Length: > 0 };

    public string Token => layers.Get(MetricsConfigs.MetricsToken) ?? "";

    public string OtlpEndpoint => layers.Get(MetricsConfigs.MetricsOtlpEndpoint);

    public TimeSpan OtlpInterval => TimeSpan.FromMilliseconds(layers.Get(MetricsConfigs.MetricsOtlpIntervalMs));
}
