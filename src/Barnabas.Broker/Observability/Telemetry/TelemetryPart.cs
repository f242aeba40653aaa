using System.Diagnostics.Metrics;
using Barnabas.Broker.Metadata;
using Barnabas.Broker.Metrics;
using Barnabas.Broker.Parts;
using Barnabas.Broker.Requests;
using Barnabas.Metadata.Images;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Telemetry;

/// <summary>
/// Client telemetry (KIP-714). As in Apache Kafka, a broker offers the two APIs only if it exports metrics, so that clients do not push in vain. ZooKeeper mode
/// has no subscriptions.
/// </summary>
internal sealed class TelemetryPart : NodePart, IMetadataPublisher
{
    private readonly NodeContext _node;
    private readonly ILogger _logger;

    public TelemetryPart(NodeContext node)
    {
        (_node, _logger) = (node, node.Logging.CreateLogger<TelemetryPart>());
        Instances = new(new(ConfigurationsImage.Empty, _logger), node.Configuration.Monitoring.MaxSeries, node.Time);
    }

    public ClientInstances Instances { get; }

    public override IEnumerable<IMetadataPublisher> Subscribers => IsOn ? [this] : [];

    private bool IsOn => _node.Configuration is { IsBroker: true, Monitoring.IsExported: true, ZooKeeper.IsMode: false };

    public override IEnumerable<IApiHandler> HandlersFor(HandlerSite site)
    {
        int maxBytes = _node.Configuration.Monitoring.TelemetryMaxBytes;
        return IsOn && !site.IsOfController
            ? [new GetTelemetrySubscriptionsHandler(Instances, maxBytes, _node.NewRandom()), new PushTelemetryHandler(Instances, maxBytes, _logger)]
            : [];
    }

    public void OnMetadataChange(MetadataChange change)
    {
        // A snapshot arrives as a change from the empty image, and does not name the subscriptions that it lacks.
        if (change.Delta.Image.IsEmpty || change.Delta.Configurations?.ChangedResources.Any(static one => one.Type == ConfigResourceType.ClientMetrics) == true)
        {
            Instances.Apply(new(change.Image.Configurations, _logger));
        }
    }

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
