using Barnabas.Broker.Metadata;
using Barnabas.Broker.Partitions;
using Barnabas.Broker.Parts;
using Barnabas.Broker.Peers;
using Barnabas.Broker.Publishing;
using Barnabas.Broker.Requests;
using Barnabas.Broker.ShareState.Apis;
using Barnabas.Broker.Topics;
using Barnabas.Coordination.ShareState;
using Barnabas.Metadata;
using Barnabas.Metadata.Images;
using Barnabas.Network.Brokers;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Wire;
using Barnabas.Storage.Records;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.ShareState;

/// <summary>
/// The share coordinator, and the route from this broker to the coordinator of any share partition. It is idle until <c>__share_group_state</c> exists.
/// </summary>
internal sealed class ShareStatePart : BackgroundPart
{
    /// <summary>The time that a coordinator has for its response, in addition to its write timeout.</summary>
    private static readonly TimeSpan ResponseMargin = TimeSpan.FromSeconds(3);

    private readonly NodeContext _node;
    private readonly MetadataPart _metadata;
    private readonly ShareStateTopic _topic;
    private readonly PeerLinks _peers;
    private readonly LeaderMoves _leaders;
    private readonly RemoteShareCoordinators _remote;
    private readonly ShareStateStore _store;

    public ShareStatePart(
        NodeContext node,
        NodeLinks links,
        MetadataPart metadata,
        PartitionTable partitions,
        AutoTopicCreation creation,
        ShareStateMetrics metrics)
        : base(node.NewTasks(node.Logging.CreateLogger<ShareCoordinator>()))
    {
        (_node, _metadata) = (node, metadata);
        var logger = node.Logging.CreateLogger<ShareCoordinator>();
        Coordinator = new(node.Id, partitions, node.Configuration, metrics, node.DiskThreads, Tasks, logger);
        node.Checks.AddInstant("the share coordinators", Coordinator.Check);
        string listener = node.Configuration.InterBrokerListenerName;
        var link = links.To(listener, $"broker-{node.Id}-share-state", logger) with
        {
            Connection = links.Connection with { RequestTimeout = Coordinator.WriteTimeout + ResponseMargin },
        };
        _peers = new(listener, link, Tasks, new Random(node.Options.Seed));
        _leaders = links.Leaders;
        _topic = new(creation, node.Threads, node.Time);
        _remote = new(SendAsync, Tasks);
        _store = new(AttemptAsync, metadata.Image, metrics, Tasks, logger);
    }

    public ShareCoordinator Coordinator { get; }

    public IShareStateStore Store => _store;

    public override IEnumerable<IMetadataPublisher> Subscribers => [_metadata.Hosting.Before(Coordinator)];

    public override IEnumerable<IApiHandler> HandlersFor(HandlerSite site) => site.IsOfController ? [] :
    [
        HandlerOf(InitializeStateApi.Instance),
        HandlerOf(ReadStateApi.Instance),
        HandlerOf(WriteStateApi.Instance),
        HandlerOf(DeleteStateApi.Instance),
        HandlerOf(SummarizeStateApi.Instance),
    ];

    public override async ValueTask DisposeAsync()
    {
        await Coordinator.StopAsync().ConfigureAwait(false);
        await _peers.DisposeAsync().ConfigureAwait(false);
    }

    private ShareStateHandler<TOperation, TRequest, TResponse> HandlerOf<TOperation, TRequest, TResponse>(ShareStateApi<TOperation, TRequest, TResponse> api)
        where TOperation : ShareStateOperation
        where TRequest : class, IRequest<TResponse>, IMessageType<TRequest>, new()
        where TResponse : class, IResponse, IMessageType<TResponse>, new() => new(api, Coordinator);

    private Task<ShareStateResult> AttemptAsync(IShareStateApi api, ShareStateOperation operation)
    {
        if (_metadata.Image().Topics.Find(TopicName.ShareGroupState) is not { } topic)
        {
            return CreateAndAttemptAsync(api, operation);
        }

        int index = Coordinator.PartitionOf(operation.Key);
        int leader = topic.Partition(index)?.Leader ?? PartitionRegistration.NoLeader;
        return leader == _node.Id ? Coordinator.RunAsync(index, operation)
            : leader != PartitionRegistration.NoLeader ? _remote.RunAsync(leader, api, operation)
            : Task.FromResult(new ShareStateResult(
                ErrorCode.CoordinatorNotAvailable, $"{topic.Name}-{index} has no leader. Start the brokers that have its replicas."));
    }

    private async Task<ShareStateResult> CreateAndAttemptAsync(IShareStateApi api, ShareStateOperation operation)
    {
        var error = await _topic.CreateAsync().ConfigureAwait(false);
        if (_metadata.Image().Topics.Find(TopicName.ShareGroupState) is not null)
        {
            return await AttemptAsync(api, operation).ConfigureAwait(false);
        }

        return new(ErrorCode.CoordinatorNotAvailable, $"{TopicName.ShareGroupState} cannot be created: " + error switch
        {
            ErrorCode.None => "no controller has responded.",
            ErrorCode.InvalidReplicationFactor => "there are too few brokers. Start more, or lower share.coordinator.state.topic.replication.factor.",
            _ => error.Facts.Message,
        });
    }

    private Task<List<PartitionResult>> SendAsync(int brokerId, IShareStateApi api, IReadOnlyList<ShareStateOperation> operations)
    {
        MetadataImage seen = _metadata.Image();
        BrokerLink link = _peers.To(brokerId, seen.Cluster)
            ?? throw new BrokerLinkException(ErrorCode.NetworkException, "It has no address on the inter-broker listener.");
        var partitions = operations.Select(operation => new TopicPartition(TopicName.ShareGroupState, Coordinator.PartitionOf(operation.Key)));
        return _leaders.AskAsync(brokerId, seen, partitions, ending => api.SendAsync(link, operations, ending), CancellationToken.None);
    }
}
