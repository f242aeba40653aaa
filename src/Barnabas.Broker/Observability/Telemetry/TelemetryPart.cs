using Barnabas.Broker.Parts;
using Barnabas.Broker.Publishing;
using Barnabas.Broker.Requests;
using Barnabas.Metadata.Images;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Telemetry;

/// <summary>
/// Client telemetry (KIP-714). As in Apache Kafka, a broker offers the two APIs only if it exports metrics, so that clients do not push in vain.
/// </summary>
internal sealed class TelemetryPart(NodeContext node, ClientInstances instances) : NodePart, IMetadataPublisher
{
    private readonly ILogger _logger = node.Logging.CreateLogger<TelemetryPart>();

    public override IEnumerable<IMetadataPublisher> Subscribers => [this];

    public override IEnumerable<IApiHandler> HandlersFor(HandlerSite site)
    {
        int maxBytes = node.Configuration.Monitoring.TelemetryMaxBytes;
        return !site.IsOfController
            ? [new GetTelemetrySubscriptionsHandler(instances, maxBytes, node.NewRandom()), new PushTelemetryHandler(instances, maxBytes, _logger)]
            : [];
    }

    public void OnMetadataChange(MetadataChange change)
    {
        // A snapshot arrives as a change from the empty image, and does not name the subscriptions that it lacks.
        if (change.Delta.Image.IsEmpty || change.Delta.Configurations?.ChangedResources.Any(static one => one.Type == ConfigResourceType.ClientMetrics) == true)
        {
            instances.Apply(new(change.Image.Configurations, _logger));
        }
    }
}
