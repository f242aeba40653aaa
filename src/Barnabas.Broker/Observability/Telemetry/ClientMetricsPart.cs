using System.Diagnostics.Metrics;
using Barnabas.Broker.Metrics;
using Barnabas.Broker.Parts;
using Barnabas.Metadata.Images;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Telemetry;

/// <summary>Holds the metrics that clients push through <see cref="TelemetryPart"/>. Without that part it reports zeros.</summary>
internal sealed class ClientMetricsPart(NodeContext node) : NodePart
{
    public ClientInstances Instances { get; } = new(
        new Subscriptions(ConfigurationsImage.Empty, node.Logging.CreateLogger<TelemetryPart>()),
        node.Configuration.Monitoring.MaxSeries,
        node.Memory,
        node.Time);

    public override void DeclareMetrics(Instruments instruments)
    {
        instruments.Gauge("kafka.server.client_metrics.instance_count", "Client instances that the broker remembers.", () => Instances.Count);
        instruments.Total("barnabas.client_metrics.dropped", "Pushed values that were over a limit or unusable.", () => Instances.Dropped);
        instruments.Gauges(
            "barnabas.client_metrics.info",
            "1 for each client that has series.",
            () => Instances.Describe().Select(
                static labels => new Measurement<long>(1, labels.Select(static label => KeyValuePair.Create(label.Key, (object?)label.Value)))));
    }
}
