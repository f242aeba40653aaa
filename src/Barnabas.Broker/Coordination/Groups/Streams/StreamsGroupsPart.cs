using Barnabas.Broker.Metadata;
using Barnabas.Broker.Parts;
using Barnabas.Broker.Requests;
using Barnabas.Metadata.Features;

namespace Barnabas.Broker.Groups.Streams;

/// <summary>The APIs of Streams groups (KIP-1071). Their state is in the group coordinator.</summary>
internal sealed class StreamsGroupsPart(NodeContext node, MetadataPart metadata, GroupCoordinator groups) : NodePart
{
    public override IEnumerable<IApiHandler> HandlersFor(HandlerSite site) => site.IsOfController ? [] :
    [
        new StreamsGroupHeartbeatHandler(groups, IsOffered, new(site.Controller, node.Changes, node.Time)),
        new StreamsGroupDescribeHandler(groups, IsOffered),
        new TopologyDescriptionUpdateHandler(),
    ];

    private bool IsOffered() =>
        metadata.Image().Features.LevelOf(FeatureName.StreamsVersion) >= 1 && node.Current.Value.GroupCoordinatorRebalanceProtocols.Contains("streams");
}
