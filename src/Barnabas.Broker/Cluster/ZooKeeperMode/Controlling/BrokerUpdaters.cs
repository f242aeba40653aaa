using Barnabas.Broker.Background;
using Barnabas.Broker.Lifecycle;
using Barnabas.Broker.Peers;
using Barnabas.Broker.ZooKeeperMode.Membership;
using Barnabas.Metadata.Images;
using Barnabas.Metadata.Znodes;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Wire;
using Barnabas.Raft.Consensus;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.ZooKeeperMode.Controlling;

/// <summary>
/// A controller's <see cref="BrokerUpdater"/> for each broker in ZooKeeper mode. Owned by the controller's loop, for one term. <c>delivered</c> is called on
/// any thread when a broker has responded.
/// </summary>
internal sealed class BrokerUpdaters : IAsyncDisposable
{
    private readonly BrokerOptions _options;
    private readonly QuorumLinks _links;
    private readonly Action _delivered;
    private readonly NodeTasks _tasks;
    private readonly ILogger _logger;
    private readonly SortedDictionary<int, BrokerUpdater> _updaters = [];

    public BrokerUpdaters(BrokerOptions options, NodeLinks nodes, Action delivered, NodeTasks tasks)
    {
        (_options, _delivered, _logger) = (options, delivered, options.Logging.CreateLogger<BrokerUpdaters>());
        _tasks = tasks;
        _links = nodes.ToBrokers($"controller-{options.Configuration.NodeId}", _logger);
    }

    /// <summary>Handles the requests for this node's own broker, which may be unable to reach its advertised address.</summary>
    public ControlReceiver? Local { get; init; }

    /// <summary>Starts updating these brokers, and stops updating all others. Never waits.</summary>
    public void Send(MetadataUpdate update, IEnumerable<BrokerRegistration> brokers)
    {
        var wanted = brokers.ToDictionary(static broker => broker.Id);
        foreach (BrokerUpdater old in _updaters.Values.Where(updater => wanted.GetValueOrDefault(updater.Broker.Id)?.Epoch != updater.Broker.Epoch).ToArray())
        {
            old.Dispose();
            _updaters.Remove(old.Broker.Id);
        }

        foreach (BrokerRegistration broker in wanted.Values)
        {
            if (!_updaters.TryGetValue(broker.Id, out BrokerUpdater? updater))
            {
                _updaters[broker.Id] = updater = new(broker, SendAsync, _delivered, _options, _tasks, _logger);
            }

            updater.Send(update);
        }
    }

    /// <summary>Resends all of a broker's replicas with the next update.</summary>
    public void Repeat(int brokerId) => _updaters.GetValueOrDefault(brokerId)?.Repeat();

    /// <summary>Whether every live broker has deleted a topic, and none of its replicas is on a dead broker.</summary>
    public bool HaveDeleted(TopicImage topic) =>
        _updaters.Values.All(updater => updater.Told?.IsDeleting(topic) == true) && topic.Partitions.All(partition => partition.Replicas.All(_updaters.ContainsKey));

    /// <summary>By partition, the brokers that have it on a failed disk and have not restarted since.</summary>
    public ILookup<(Guid TopicId, int Partition), int> LostReplicas(ClusterImage cluster) => _updaters.Values
        .Where(updater => cluster.Broker(updater.Broker.Id)?.Epoch == updater.Broker.Epoch)
        .SelectMany(static updater => updater.Lost, static (updater, lost) => (updater.Broker.Id, Lost: lost))
        .ToLookup(static replica => replica.Lost, static replica => replica.Id);

    public ValueTask DisposeAsync()
    {
        foreach (BrokerUpdater updater in _updaters.Values)
        {
            updater.Dispose();
        }

        return _links.DisposeAsync();
    }

    private async Task<IResponse> SendAsync(BrokerRegistration broker, IRequest request, CancellationToken cancellation)
    {
        ControlReceiver? local = broker.Id == _options.Configuration.NodeId ? Local : null;
        NodeAddress? address = broker.Endpoint(_options.Configuration.InterBrokerListenerName) is { } endpoint ? new(endpoint.Host, endpoint.Port) : null;
        return request switch
        {
            LeaderAndIsrRequest roles => await (local?.AnswerAsync(roles) ?? AskAsync(roles)).ConfigureAwait(false),
            StopReplicaRequest stops => await (local?.AnswerAsync(stops) ?? AskAsync(stops)).ConfigureAwait(false),
            UpdateMetadataRequest news => await (local?.AnswerAsync(news) ?? AskAsync(news)).ConfigureAwait(false),
            _ => throw new ArgumentException($"{request.ApiKey} is not a controller's request.", nameof(request)),
        };

        Task<TResponse> AskAsync<TResponse>(IRequest<TResponse> typed)
            where TResponse : class, IResponse, IMessageType<TResponse>, new() =>
            _links.AskAsync(broker.Id, address, typed.ApiKey, _ => typed, static response => response, cancellation);
    }
}
