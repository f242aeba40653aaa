using Barnabas.Broker.Configuration;
using Barnabas.Broker.Coordinators;
using Barnabas.Broker.Metadata;
using Barnabas.Broker.Partitions;
using Barnabas.Broker.Producing;
using Barnabas.Coordination.Groups;
using Barnabas.Coordination.Runtime;
using Barnabas.Coordination.Transactions;
using Barnabas.Metadata;
using Barnabas.Metadata.Features;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Errors;
using Barnabas.Threading;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Transactions;

/// <summary>
/// The transaction coordinators of this broker, one for each partition of <c>__transaction_state</c> that it leads. Thread-safe; lives as long as the broker accepts
/// requests.
/// </summary>
internal sealed class TransactionCoordinator : IMetadataPublisher
{
    private readonly int _brokerId;
    private readonly PartitionTable _partitions;
    private readonly CurrentConfiguration _configuration;
    private readonly Func<MetadataImage> _image;
    private readonly CoordinatorRuntime<TransactionShard> _runtime;
    private volatile int _partitionCount;
    private volatile TransactionSettings _settings = new();

    /// <param name="brokerId">This broker.</param>
    /// <param name="partitions">Its partitions.</param>
    /// <param name="configuration">Its settings.</param>
    /// <param name="ids">New producer ids.</param>
    /// <param name="sendMarkers">Starts to write the markers of a transaction that a partition's coordinator has ended.</param>
    /// <param name="image">The metadata by which the markers are sent.</param>
    /// <param name="metrics">Hears of loads.</param>
    /// <param name="threads">Runs loads and long queues.</param>
    /// <param name="time">For time-outs.</param>
    /// <param name="logging">For the coordinators' log.</param>
    public TransactionCoordinator(
        int brokerId,
        PartitionTable partitions,
        CurrentConfiguration configuration,
        ProducerIdAllocator ids,
        Action<MarkerDuty> sendMarkers,
        Func<MetadataImage> image,
        TransactionMetrics metrics,
        Threads threads,
        TimeProvider time,
        ILoggerFactory logging)
    {
        _brokerId = brokerId;
        _partitions = partitions;
        _configuration = configuration;
        _image = image;
        _runtime = new(
            partition => new(() => _settings, ids.TryTake, (shard, prepared) => sendMarkers(new(_runtime!, partition, shard, prepared))) { Recorded = Recorded },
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

    /// <summary>Observes all coordinators: see <see cref="TransactionShard.Recorded"/>. Set it before the first metadata.</summary>
    public Action<Transaction?, Transaction>? Recorded { get; set; }

    /// <summary>The cluster's transaction.version.</summary>
    public short Version => _settings.Version;

    /// <summary>Returns the partition of <c>__transaction_state</c> that a transactional id belongs to, whether or not the topic exists yet.</summary>
    public int PartitionOf(string transactionalId) =>
        CoordinatorPartition.Of(transactionalId, _partitionCount > 0 ? _partitionCount : _configuration.Value.TransactionStateLogNumPartitions);

    /// <summary>Sends a request to the coordinator of a transactional id.</summary>
    public Task<CoordinatorAnswer<TResponse>> AskAsync<TResponse>(string transactionalId, Action<TransactionShard, Decision, PendingReply<TResponse>> request)
        where TResponse : class => _runtime.AskAsync(PartitionOf(transactionalId), request);

    /// <summary>Adds partitions to a transaction, or only asks whether they were added.</summary>
    public async Task<PartitionsAnswer> EnlistAsync(EnlistRequest request, bool adds)
    {
        // A topic that this broker has not heard of yet would pass for deleted, and get no marker.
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

    /// <summary>Sends a request to all coordinators of this broker, and skips those that have been unloaded in the meantime.</summary>
    public async Task<IReadOnlyList<CoordinatorAnswer<TResponse>>> AskAllAsync<TResponse>(Action<TransactionShard, Decision, PendingReply<TResponse>> request)
        where TResponse : class
    {
        var answers = await Task.WhenAll(_runtime.Partitions.Order().Select(partition => _runtime.AskAsync(partition, request))).ConfigureAwait(false);
        return [.. answers.Where(static answer => answer.Error != ErrorCode.NotCoordinator)];
    }

    public void OnMetadataChange(MetadataChange change)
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
        if (change.Delta.Topics is { } topics)
        {
            _partitionCount = change.Image.Topics.Find(TopicName.TransactionState)?.Partitions.Length ?? 0;
            CoordinatorLeadership.Follow(_runtime, TopicName.TransactionState, _partitions, topics.LocalChanges(_brokerId));
        }
    }

    /// <summary>Answers all who wait with an error that makes them look for a new coordinator. Nothing is appended after that.</summary>
    public Task StopAsync() => _runtime.StopAsync();
}
