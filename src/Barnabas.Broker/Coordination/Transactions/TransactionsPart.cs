using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Barnabas.Broker.Groups;
using Barnabas.Broker.History;
using Barnabas.Broker.Metadata;
using Barnabas.Broker.Metrics;
using Barnabas.Broker.Partitions;
using Barnabas.Broker.Parts;
using Barnabas.Broker.Peers;
using Barnabas.Broker.Publishing;
using Barnabas.Broker.Requests;
using Barnabas.Coordination.Transactions;
using Barnabas.Memory;
using Barnabas.Protocol.History;
using Barnabas.Protocol.Messages;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Transactions;

/// <summary>Transactions: their coordinators, the markers that end them, and the check of the records that belong to them.</summary>
internal sealed class TransactionsPart : BackgroundPart
{
    /// <summary>As many as a broker serves on one connection at a time.</summary>
    private const int MaxInFlight = 64;

    private readonly NodeContext _node;
    private readonly MetadataPart _metadata;
    private readonly PartitionTable _partitions;
    private readonly GroupCoordinator _groups;
    private readonly PeerCalls<long, MarkerCall, WriteTxnMarkersResponse> _toLeaders;
    private readonly PeerCalls<string, AddPartitionsCall, AddPartitionsToTxnResponse> _toCoordinators;
    private readonly TransactionMetrics _metrics;
    private readonly Counter<long> _ended;
    private readonly MarkerWriter _writer;
    private readonly TransactionMarkers _markers;

    public TransactionsPart(
        NodeContext node, NodeLinks links, MetadataPart metadata, PartitionTable partitions, GroupCoordinator groups, PeerQuestions peers)
        : base(node.NewTasks(node.Logging.CreateLogger<TransactionsPart>()))
    {
        (_node, _metadata, _partitions, _groups) = (node, metadata, partitions, groups);
        var (configuration, image) = (node.Configuration, metadata.Image);
        var logger = node.Logging.CreateLogger<TransactionsPart>();
        ProducerIds = new(metadata.Source.ActiveController, node.Id, () => metadata.Own.Epoch, node.Threads, logger);
        var link = links.To(configuration.InterBrokerListenerName, $"broker-{node.Id}-transactions", logger) with
        {
            Connection = links.Connection with
            {
                RequestTimeout = TimeSpan.FromMilliseconds(configuration.RequestTimeoutMs),
                MaxInFlight = MaxInFlight,
            },
        };

        // Responses on a connection come in order. On a shared one, a marker that waits for a slow replica would hold up the start of every transaction.
        _toLeaders = new(MarkerCall.Api, NewLinks(), LaneLimit, Tasks);
        _toCoordinators = new(AddPartitionsCall.Api, NewLinks(), LaneLimit, Tasks);
        _metrics = new(node.Identity.ClusterId, node.Id, partitions, configuration.TransactionMaxTimeoutMs, node.Time);
        _ended = node.Instruments.Counter("barnabas.transactions.ended", "Transactions completed, by commit or abort.");
        _writer = new(partitions, groups, node.DiskThreads, node.Time);
        _markers = new(node.Id, _writer, _toLeaders, links.Leaders, image, _metrics, Tasks, logger);
        Coordinator = new(node.Id, partitions, node.Current, ProducerIds, _markers.Send, OnRecorded, image, _metrics, node.DiskThreads, node.Time, node.Logging);
        node.Checks.AddInstant("the transaction coordinators", Coordinator.Check);
        Coordinator.Memory = new(Coordinator, TransactionSizes.Of, node.Memory, MemoryUse.Transactions, Tasks, logger);
        Gate = new(
            node.Id, Coordinator, _toCoordinators, links.Leaders, image, () => TransactionGateSettings.Of(node.Current.Value), _metrics, node.Threads, node.Time);
        node.Checks.Add("the transactions", new TransactionCheck(node, Coordinator, partitions, peers, image).RunAsync);

        PeerLinks NewLinks() => new(configuration.InterBrokerListenerName, link, Tasks, node.NewRandom());

        int LaneLimit() => PeerLanes.LimitOf(node.Current.Value, image().Cluster);
    }

    public ProducerIdAllocator ProducerIds { get; }

    public TransactionCoordinator Coordinator { get; }

    /// <summary>Checks what producers write.</summary>
    public TransactionGate Gate { get; }

    public CommitGate Commits => _markers.Commits;

    public FindShard Shards =>
        partition => Coordinator.AskAsync<TransactionShard>(partition, static (shard, decision, reply) => decision.Reply(reply, shard));

    public override IEnumerable<IMetadataPublisher> Subscribers => [_metadata.Hosting.Before(Coordinator)];

    public override IEnumerable<IApiHandler> HandlersFor(HandlerSite site) => site.IsOfController ? [] :
    [
        new AddPartitionsToTxnHandler(Coordinator, _metadata.Image),
        new AddOffsetsToTxnHandler(Coordinator, _groups),
        new EndTxnHandler(Coordinator),
        new TxnOffsetCommitHandler(_partitions, _groups, Gate, _metadata.Image),
        new WriteTxnMarkersHandler(_writer),
        new DescribeTransactionsHandler(Coordinator),
        new ListTransactionsHandler(Coordinator, _node.Time),
    ];

    public override void DeclareMetrics(Instruments instruments)
    {
        if (_node.Configuration.IsBroker)
        {
            SampleCache<long[]> openForMs = new([], SampleOpenAsync, Tasks);
            instruments.BeforeCollecting(openForMs.RefreshAsync);
            instruments.Gauge("barnabas.transactions.open", "Transactions that have begun and are not complete.", () => openForMs.Latest.Length);
            instruments.Gauge("barnabas.transactions.oldest.seconds", "Age of the oldest open transaction.", () => openForMs.Latest.DefaultIfEmpty().Max() / 1000);
        }
    }

    public override async ValueTask DisposeAsync()
    {
        await Coordinator.StopAsync().ConfigureAwait(false);
        await _toLeaders.DisposeAsync().ConfigureAwait(false);
        await _toCoordinators.DisposeAsync().ConfigureAwait(false);
        _metrics.Dispose();
    }

    private async Task<long[]> SampleOpenAsync()
    {
        ConcurrentQueue<long> openForMs = [];
        await Coordinator.SampleAsync(
            (shard, decision) =>
            {
                foreach (var open in shard.Transactions.Where(static transaction => transaction.Status == TransactionStatus.Ongoing || transaction.IsEnding))
                {
                    openForMs.Enqueue(decision.NowMs - (open.StartedMs < 0 ? open.UpdatedMs : open.StartedMs));
                }
            },
            PeerQuestions.RequestTimeout,
            _node.Time).ConfigureAwait(false);
        return [.. openForMs];
    }

    private void OnRecorded(Transaction? old, Transaction now)
    {
        if (now.Status is TransactionStatus.CompleteCommit or TransactionStatus.CompleteAbort)
        {
            _ended.Add(1, new KeyValuePair<string, object?>("outcome", now.Status == TransactionStatus.CompleteCommit ? "commit" : "abort"));
        }
        else if (TransactionEvents.Describe(old, now) is { } text)
        {
            _node.History.Add(HistoryKind.Transaction, now.Id, text);
        }
    }
}
