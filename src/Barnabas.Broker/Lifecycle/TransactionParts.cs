using Barnabas.Broker.Cluster;
using Barnabas.Broker.Configuration;
using Barnabas.Broker.Coordinators;
using Barnabas.Broker.Groups;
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
    private readonly PeerLinks _peers;
    private readonly TransactionMarkers _markers;

    public TransactionParts(
        BrokerOptions options, NodeLinks links, BrokerIdentity identity, PartitionTable partitions, GroupCoordinator groups, MetadataParts metadata, CurrentConfiguration current, Random random)
    {
        var configuration = options.Configuration;
        var logger = options.Logging.CreateLogger<TransactionParts>();
        MetadataImage Image() => metadata.Loop.Image;
        ProducerIds = new(metadata.ActiveController, identity, Image) { Threads = options.Threads };
        _peers = new(
            configuration.InterBrokerListenerName,
            links.To(configuration.InterBrokerListenerName, $"broker-{identity.NodeId}-transactions", logger) with
            {
                Connection = new KafkaConnectionOptions { Threads = options.Threads, RequestTimeout = TimeSpan.FromMilliseconds(configuration.RequestTimeoutMs) },
            },
            random);
        var writer = new MarkerWriter(partitions, groups, options.Threads, options.Time);
        _markers = new(identity.NodeId, writer, _peers, Image, options.Threads, options.Time, logger) { Coordinator = () => Coordinator! };
        Coordinator = new(identity.NodeId, partitions, current, ProducerIds, _markers.Send, options.Threads, options.Time, options.Logging);
        Gate = new(identity.NodeId, Coordinator, _peers, Image, () => TransactionGateSettings.Of(current.Value), options.Threads, options.Time);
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
        await _peers.DisposeAsync().ConfigureAwait(false);
    }
}
