using Barnabas.Broker.Metadata;
using Barnabas.Broker.Parts;
using Barnabas.Broker.Replication;
using Barnabas.Broker.Requests;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Fetching;

/// <summary>Serves consumers and followers: records, and the offsets at which to look for them.</summary>
internal sealed class FetchingPart(NodeContext node, MetadataPart metadata, ReplicationPart replication) : NodePart
{
    private readonly FetchSessionCache _sessions =
        new(node.Configuration.MaxIncrementalFetchSessionCacheSlots, node.Memory, node.Time, node.NewRandom());

    /// <summary>On a controller's listeners, Fetch belongs to the quorum.</summary>
    public override IEnumerable<IApiHandler> HandlersFor(HandlerSite site) => site.IsOfController ? [] :
    [
        new FetchHandler(
            replication.Partitions,
            _sessions,
            new(node.Logging.CreateLogger<FetchDownConverter>()),
            replication.Followers,
            replication.Throttles.Leader,
            new(metadata.ImageForClients),
            node.Configuration.FetchMaxBytes,
            node.Time),
        new ListOffsetsHandler(replication.Partitions),
        new DeleteRecordsHandler(replication.Partitions) { Image = metadata.Image },
        new OffsetForLeaderEpochHandler(replication.Partitions),
    ];
}
