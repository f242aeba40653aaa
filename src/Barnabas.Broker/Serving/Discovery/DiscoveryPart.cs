using Barnabas.Broker.Controllers;
using Barnabas.Broker.History;
using Barnabas.Broker.Metadata;
using Barnabas.Broker.Parts;
using Barnabas.Broker.Peers;
using Barnabas.Broker.Publishing;
using Barnabas.Broker.Requests;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Discovery;

/// <summary>
/// Serves a client's first requests: the APIs, the nodes and the recent history of the cluster. On a controller, also the requests that brokers forward.
/// </summary>
internal sealed class DiscoveryPart : BackgroundPart
{
    private readonly NodeContext _node;
    private readonly MetadataPart _metadata;
    private readonly PeerLinks _links;
    private readonly DecisionRecorder _decisions;

    public DiscoveryPart(NodeContext node, NodeLinks links, MetadataPart metadata)
        : base(node.NewTasks(node.Logging.CreateLogger<PeerQuestions>()))
    {
        (_node, _metadata) = (node, metadata);
        _decisions = new DecisionRecorder(node.Id, node.History, node.Time);
        string listener = node.Configuration.InterBrokerListenerName;
        var link = links.To(listener, $"broker-{node.Id}-monitor", node.Logging.CreateLogger<PeerQuestions>());
        _links = new(listener, link, Tasks, new Random(node.Options.Seed));
        Peers = new(node.Id, _links, metadata.Image, node.Time);
    }

    /// <summary>Queries the other brokers for monitoring.</summary>
    public PeerQuestions Peers { get; }

    public override IEnumerable<IMetadataPublisher> Subscribers =>
        _node.Configuration.IsBroker ? [_node.OnLiveChange(_decisions.OnChange)] : [];

    public override IEnumerable<IApiHandler> HandlersFor(HandlerSite site)
    {
        yield return new ApiVersionsHandler(site.Table, _metadata.Image, () => _metadata.Source.Quorum.KRaftVersion)
        {
            Identity = site.IsOfController ? null : _node.Identity,
        };
        if (site.IsOfController)
        {
            yield return new DescribeClusterHandler(_node.Identity, _metadata.Image, ClusterEndpointType.Controller)
            {
                ActiveController = () => _metadata.Source.Quorum.Leader.LeaderId,
            };
            yield return new EnvelopeHandler(site.Table);
        }
        else
        {
            yield return new DescribeClusterHandler(_node.Identity, _metadata.Image, ClusterEndpointType.Broker);
        }
    }

    public override IEnumerable<TaggedQuery> QueriesFor(HandlerSite site) =>
        site.IsOfController ? [] : [new HistoryHandler(_node.History, Peers)];

    public override ValueTask DisposeAsync() => _links.DisposeAsync();
}
