using System.Diagnostics.Metrics;
using Barnabas.Broker.Cluster;
using Barnabas.Broker.Configuration;
using Barnabas.Broker.Coordinators;
using Barnabas.Broker.Groups;
using Barnabas.Broker.History;
using Barnabas.Broker.Lifecycle;
using Barnabas.Broker.Metadata;
using Barnabas.Broker.Partitions;
using Barnabas.Broker.Requests;
using Barnabas.Broker.Transactions;
using Barnabas.Coordination.Transactions;
using Barnabas.Metadata.Images;
using Barnabas.Network.Serving;
using Barnabas.Protocol.History;
using Barnabas.Storage;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Monitoring;

/// <summary>What can be observed of a node: its metrics, its history and whether it is ready. Owned by <see cref="BrokerParts"/>; thread-safe after the start.</summary>
internal sealed class NodeMonitor : IMetadataPublisher, IAsyncDisposable
{
    public const string MeterName = "Barnabas.Broker";

    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly INodeMetadata _metadata;
    private readonly PeerLinks _links;
    private readonly PeerQuestions _peers;
    private readonly GroupLag _lag;
    private readonly ReplicaMetrics _replicas;
    private readonly ClusterMetrics _cluster;
    private readonly Counter<long> _transactionsEnded;
    private CoordinatorMetrics? _coordinators;
    private Meter?[] _untagged = [];
    private volatile bool _isRunning;

    public NodeMonitor(BrokerOptions options, NodeLinks links, BrokerIdentity identity, NodeHistory history, PartitionTable partitions, INodeMetadata metadata)
    {
        (Configuration, History, _time, _metadata) = (options.Configuration, history, options.Time, metadata);
        string listener = Configuration.InterBrokerListenerName;
        _logger = options.Logging.CreateLogger<NodeMonitor>();
        var link = links.To(listener, $"broker-{identity.NodeId}-monitor", _logger);
        _links = new(listener, link with { Connection = new() { Threads = options.Threads } }, new Random(options.Seed));
        _peers = new(identity.NodeId, _links, () => metadata.Image, _time);
        _lag = new(partitions, _peers, () => metadata.Image);
        _replicas = new(identity.NodeId, partitions, () => metadata.Image);
        _cluster = new(identity.NodeId, metadata);
        Instruments = new(new(MeterName, null, [new("cluster.id", identity.ClusterId), new("node.id", identity.NodeId)]), Configuration.Monitoring.MaxSeries);
        Traffic = new(Instruments, partitions);
        Requests = new(Instruments, Traffic, _time);
        _transactionsEnded = Instruments.Counter("barnabas.transactions.ended", "Transactions completed, by commit or abort.");
    }

    /// <summary>The configuration with which the node started.</summary>
    public BrokerConfiguration Configuration { get; }

    public NodeHistory History { get; }

    public Instruments Instruments { get; }

    public TrafficMetrics Traffic { get; }

    public RequestMetrics Requests { get; }

    /// <summary>Why the node should get no traffic now, or null if it is ready. A broker goes on serving without a controller, so it stays ready.</summary>
    public string? WhyNotReady => !_isRunning ? "the node is stopping"
        : Configuration.IsBroker ? _metadata.Image.Cluster.IsActive(Configuration.NodeId) ? null : "the controller has fenced this broker"
        : _metadata.Quorum.Leader.LeaderId < 0 ? "the quorum has no leader"
        : null;

    /// <summary>Called when the node has started. The metadata that it caught up with until then is not news, and is neither counted nor remembered.</summary>
    public void Begin(LogManager logs, GroupCoordinator groups, TransactionCoordinator transactions, Meter? authentication, params SocketServer?[] servers)
    {
        _cluster.Declare(Instruments);
        if (Configuration.IsBroker)
        {
            _replicas.Declare(Instruments, logs);
            _coordinators = new(groups, transactions, _lag, _time, _logger);
            _coordinators.Declare(Instruments);
        }

        Instruments.Gauge("kafka.server.socket_server_metrics.connection_count", "Open connections on all listeners.", () => servers.Sum(static server => server?.ConnectionCount ?? 0));
        Instruments.Total("barnabas.metrics.omitted", "Series left out because of barnabas.metrics.max.series.", () => Instruments.Omitted);
        _untagged = [authentication, .. servers.Select(static server => server?.Metrics.Meter)];
        _isRunning = true;
    }

    /// <summary>Whether a meter is one of this node's. Other nodes in the process have meters with the same names.</summary>
    public bool Owns(Meter meter) => meter.Tags?.SequenceEqual(Instruments.Meter.Tags!) == true || _untagged.Contains(meter);

    /// <summary>Brings the metrics of groups and transactions up to date. Call it before collecting.</summary>
    public Task RefreshAsync() => _coordinators?.RefreshAsync() ?? Task.CompletedTask;

    /// <summary>Lets the handler of DescribeCluster answer queries of the history too.</summary>
    public IApiHandler WithHistory(IApiHandler describeCluster) => new HistoryHandler(describeCluster, History, _peers);

    public void OnMetadataChange(MetadataChange change)
    {
        // A snapshot comes as a change from nothing, in which every topic looks new.
        if (!_isRunning || change.Delta.Image.IsEmpty)
        {
            return;
        }

        foreach (var decision in Configuration.IsBroker ? TopicEvents.Of(change) : [])
        {
            History.Add(decision);
        }

        if (change.Delta.Topics is { } topics)
        {
            Count(topics);
        }
    }

    /// <summary>Called by a transaction coordinator for each state that it records.</summary>
    public void OnTransaction(Transaction? old, Transaction now)
    {
        if (now.Status is TransactionStatus.CompleteCommit or TransactionStatus.CompleteAbort)
        {
            _transactionsEnded.Add(1, new KeyValuePair<string, object?>("outcome", now.Status == TransactionStatus.CompleteCommit ? "commit" : "abort"));
        }
        else if (TransactionEvents.Describe(old, now) is { } text)
        {
            History.Add(HistoryKind.Transaction, now.Id, text);
        }
    }

    public ValueTask DisposeAsync()
    {
        _isRunning = false;
        Instruments.Meter.Dispose();
        return _links.DisposeAsync();
    }

    private void Count(TopicsDelta topics)
    {
        foreach (var deleted in topics.DeletedTopics.Keys)
        {
            Traffic.Forget(deleted);
        }

        foreach (var topic in topics.ChangedTopics.Values)
        {
            foreach (var (index, now) in topic.PartitionChanges)
            {
                if (topic.Image?.Partition(index) is { } old)
                {
                    _replicas.OnChanged(old, now);
                    _cluster.OnChanged(old, now);
                }
            }
        }
    }
}
