using Barnabas.Broker.Cluster;
using Barnabas.Broker.Configuration;
using Barnabas.Broker.Coordinators;
using Barnabas.Broker.Groups;
using Barnabas.Broker.Membership;
using Barnabas.Broker.Partitions;
using Barnabas.Broker.Producing;
using Barnabas.Broker.Requests;
using Barnabas.Broker.Transactions;
using Barnabas.Metadata.Images;
using Barnabas.Network.Connecting;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Lifecycle;

/// <summary>What makes transactions work: their coordinators, the markers that end them, and the check of what belongs to them. Owned by <see cref="BrokerParts"/>.</summary>
internal sealed class TransactionParts : IAsyncDisposable
{
    private readonly PeerLinks _toLeaders;
    private readonly PeerLinks _toCoordinators;
    private readonly TransactionMetrics _metrics;
    private readonly TransactionMarkers _markers;

    public TransactionParts(
        BrokerOptions options,
        NodeLinks links,
        BrokerIdentity identity,
        OwnRegistration own,
        PartitionTable partitions,
        GroupCoordinator groups,
        INodeMetadata metadata,
        CurrentConfiguration current,
        Random random)
    {
        var configuration = options.Configuration;
        var logger = options.Logging.CreateLogger<TransactionParts>();
        MetadataImage Image() => metadata.Image;
        ProducerIds = new(metadata.ActiveController, identity, Image) { Threads = options.Threads, BrokerEpoch = () => own.Epoch, Logger = logger };
        var link = links.To(configuration.InterBrokerListenerName, $"broker-{identity.NodeId}-transactions", logger) with
        {
            Connection = new KafkaConnectionOptions { Threads = options.Threads, RequestTimeout = TimeSpan.FromMilliseconds(configuration.RequestTimeoutMs) },
        };

        // A connection answers in order. On a shared one, a marker that waits for a slow replica would hold up the beginning of every transaction.
        _toLeaders = new(configuration.InterBrokerListenerName, link, new Random(random.Next()));
        _toCoordinators = new(configuration.InterBrokerListenerName, link, new Random(random.Next()));
        _metrics = new(identity.ClusterId, identity.NodeId, partitions, configuration.TransactionMaxTimeoutMs, options.Time);
        var writer = new MarkerWriter(partitions, groups, options.Threads, options.Time);
        _markers = new(identity.NodeId, writer, _toLeaders, Image, _metrics, options.Threads, options.Time, logger);
        Coordinator = new(identity.NodeId, partitions, current, ProducerIds, _markers.Send, Image, _metrics, options.Threads, options.Time, options.Logging);
        Gate = new(identity.NodeId, Coordinator, _toCoordinators, Image, () => TransactionGateSettings.Of(current.Value), _metrics, options.Threads, options.Time);
        Handlers =
        [
            new AddPartitionsToTxnHandler(Coordinator, Image),
            new AddOffsetsToTxnHandler(Coordinator, groups),
            new EndTxnHandler(Coordinator),
            new TxnOffsetCommitHandler(partitions, groups, Gate, Image),
            new WriteTxnMarkersHandler(writer),
            new DescribeTransactionsHandler(Coordinator),
            new ListTransactionsHandler(Coordinator, options.Time),
        ];
    }

    public ProducerIdAllocator ProducerIds { get; }

    /// <summary>Subscribe it to the metadata after the partitions and the groups.</summary>
    public TransactionCoordinator Coordinator { get; }

    /// <summary>Checks what producers write.</summary>
    public TransactionGate Gate { get; }

    /// <summary>The handlers of the requests that only transactions need.</summary>
    public IReadOnlyList<IApiHandler> Handlers { get; }

    public async ValueTask DisposeAsync()
    {
        _markers.Dispose();
        await Coordinator.StopAsync().ConfigureAwait(false);
        await _toLeaders.DisposeAsync().ConfigureAwait(false);
        await _toCoordinators.DisposeAsync().ConfigureAwait(false);
        _metrics.Dispose();
    }
}
