using Barnabas.Broker.Configuration;
using Barnabas.Broker.Coordinators;
using Barnabas.Broker.Partitions;
using Barnabas.Coordination.Runtime;
using Barnabas.Coordination.Transactions;
using Barnabas.Metadata;
using Barnabas.Metadata.Features;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Errors;
using Barnabas.Threading;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Transactions;

/// <summary>The transaction coordinators of this broker, which keep their records in <c>__transaction_state</c>.</summary>
internal sealed class TransactionCoordinator : HostedCoordinator<TransactionShard>
{
    private readonly CurrentConfiguration _configuration;
    private readonly Func<MetadataImage> _image;
    private volatile TransactionSettings _settings = new();

    public TransactionCoordinator(
        int brokerId,
        PartitionTable partitions,
        CurrentConfiguration configuration,
        ProducerIdAllocator ids,
        Action<PendingMarkers> sendMarkers,
        Action<Transaction?, Transaction> recorded,
        Func<MetadataImage> image,
        TransactionMetrics metrics,
        Threads threads,
        TimeProvider time,
        ILoggerFactory logging)
        : base(brokerId, TopicName.TransactionState, partitions, () => configuration.Value.TransactionStateLogNumPartitions)
    {
        _configuration = configuration;
        _image = image;
        Runtime = new(
            partition => new(() => _settings, ids.TryTake, (shard, prepared) => sendMarkers(new(Runtime!, partition, shard, prepared))) { Recorded = recorded },
            TransactionRecordTypes.Codec,
            new()
            {
                LoadBufferSize = configuration.Value.TransactionStateLogLoadBufferSize,
                RunElsewhere = threads.Pool("transaction coordinator", () => configuration.Value.GroupCoordinatorThreads),
                Answers = threads,
                Loaded = metrics.OnLoaded,
            },
            time,
            logging.CreateLogger<TransactionCoordinator>());
    }

    /// <summary>The cluster's transaction.version.</summary>
    public short Version => _settings.Version;

    protected override CoordinatorRuntime<TransactionShard> Runtime { get; }

    /// <summary>Adds partitions to a transaction, or only verifies that they were added.</summary>
    public async Task<PartitionsAnswer> EnlistAsync(EnlistRequest request, bool adds)
    {
        // A topic that this broker does not know yet would look deleted, and get no marker.
        var topics = _image().Topics;
        if (request.Partitions.Any(partition => topics.Partition(partition.Topic, partition.Index) is null))
        {
            return PartitionsAnswer.Refused(ErrorCode.UnknownTopicOrPartition);
        }

        var answer = await AskAsync<PartitionsAnswer>(
            request.TransactionalId,
            adds ? (shard, decision, reply) => shard.Enlist(decision, request, reply) : (shard, decision, reply) => shard.Verify(decision, request, reply)).ConfigureAwait(false);
        return answer.Response ?? PartitionsAnswer.Refused(answer.Error);
    }

    protected override void Apply(MetadataChange change)
    {
        var settings = _configuration.Value;
        _settings = new()
        {
            Version = change.Image.Features.LevelOf(FeatureName.TransactionVersion),
            TimeoutCheckMs = settings.TransactionTimeoutCheckIntervalMs,
            ExpirationMs = settings.TransactionalIdExpirationMs,
            ExpirationCheckMs = settings.TransactionalIdExpirationCheckIntervalMs,
            MarkerWaitMs = settings.AddPartitionsToTxnRetryBackoffMaxMs,
        };
    }
}
