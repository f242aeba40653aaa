using Barnabas.Broker.Configuration.Constraints;
using static Barnabas.Broker.Configuration.ConfigImportance;
using static Barnabas.Broker.Configuration.ConfigUpdateMode;

namespace Barnabas.Broker.Configuration.Definitions;

/// <summary>Metrics and their reporters.</summary>
internal static class MetricsConfigs
{
    public static readonly ThemeBuilder Theme = new("Metrics");

    public static readonly ConfigKey<IReadOnlyList<string>> MetricReporters =
        Theme.List("metric.reporters", Low, ClusterWide).Default("org.apache.kafka.common.metrics.JmxReporter")
            .Distinct()
            .Doc("Classes that report metrics.");

    public static readonly ConfigKey<int> MetricsNumSamples =
        Theme.Int("metrics.num.samples", Low).Default(2).AtLeast(1).NotNeeded("the collector computes rates")
            .Doc("Samples kept per metric.");

    public static readonly ConfigKey<long> MetricsSampleWindowMs =
        Theme.Long("metrics.sample.window.ms", Low).Default(30_000).AtLeast(1).NotNeeded("the collector computes rates")
            .Doc("Length of a metric sample.");

    public static readonly ConfigKey<string> MetricsRecordingLevel =
        Theme.String("metrics.recording.level", Low).Default("INFO").NotNeeded("metrics have no levels")
            .Doc("Most detailed level of metrics that is recorded.");

    public static readonly ConfigKey<bool> AutoIncludeJmxReporter =
        Theme.Boolean("auto.include.jmx.reporter", Low).Default(true).Only39()
            .Doc("Report metrics through JMX even if metric.reporters does not name it.");

    public static readonly ConfigKey<IReadOnlyList<string>> KafkaMetricsReporters =
        Theme.List("kafka.metrics.reporters", Low).Default("").Distinct()
            .Doc("Classes that report the older kind of metrics (Yammer).");

    public static readonly ConfigKey<int> KafkaMetricsPollingIntervalSecs =
        Theme.Int("kafka.metrics.polling.interval.secs", Low).Default(10).AtLeast(1)
            .NotNeeded("there are no Java reporters")
            .Doc("Interval between reports of kafka.metrics.reporters.");

    public static readonly ConfigKey<int> TelemetryMaxBytes =
        Theme.Int("telemetry.max.bytes", Low).Default(1_048_576).AtLeast(1).ActedOn()
            .Doc("Most bytes of metrics that a client may push in one request, before and after decompression.");

    public static readonly ConfigKey<string?> MetricsToken =
        Theme.Password("barnabas.metrics.token", Low).Internal().ActedOn()
            .Doc("Bearer token that /metrics asks for. A node with TLS, SASL or ACLs serves no metrics without one.");

    public static readonly ConfigKey<int> MetricsMaxSeries =
        Theme.Int("barnabas.metrics.max.series", Low).Default(20_000).Between(1, 1_000_000).Internal().ActedOn()
            .Doc("Most series of one metric of topics, partitions or groups, and of all metrics that clients push.");

    public static readonly ConfigKey<bool> MetricsLagByTopic =
        Theme.Boolean("barnabas.metrics.lag.by.topic", Low).Default(false).Internal().ActedOn()
            .Doc("Give kafka_consumergroup_lag one series for each topic, as early releases did, instead of one for each partition.");

    public static readonly ConfigKey<string> MetricsOtlpEndpoint =
        Theme.String("barnabas.metrics.otlp.endpoint", Low).Default("").Must(new HttpUrlConstraint()).Internal()
            .ActedOn()
            .Doc("URL to which metrics are pushed by OTLP over HTTP, such as http://localhost:4318/v1/metrics; empty for none.");

    public static readonly ConfigKey<int> MetricsOtlpIntervalMs =
        Theme.Int("barnabas.metrics.otlp.interval.ms", Low).Default(15_000).AtLeast(100).Internal().ActedOn()
            .Doc("Interval between pushes of metrics.");
}
