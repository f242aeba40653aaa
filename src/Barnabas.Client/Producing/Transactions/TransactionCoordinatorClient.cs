using Barnabas.Client.Clusters;
using Barnabas.Client.Errors;
using Barnabas.Client.Producing.Sending;
using Barnabas.Network.Brokers;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Wire;

namespace Barnabas.Client.Producing.Transactions;

/// <summary>
/// Sends requests to the coordinators that a transaction needs: its own, and those of the groups whose offsets it commits. Finds them, and retries until it
/// gets a final result or the producer is closed. Thread-safe.
/// </summary>
internal sealed class TransactionCoordinatorClient(ProducerOptions options, ClusterClient cluster, Random random, CancellationToken closing)
{
    private const string Feature = "transaction.version";
    private const short FirstVersionWithEpochs = 2;

    /// <summary>The last versions in which clients add partitions explicitly and keep their epoch (transaction.version 0 and 1).</summary>
    private const short LastOldEndTxn = 4;
    private const short LastOldTxnOffsetCommit = 4;
    private const short LastClientAddPartitions = 3;

    /// <summary>Later versions need topic ids, which only the offsets that a consumer has returned have.</summary>
    private const short LastTxnOffsetCommitByName = 5;

    /// <summary>A coordinator soon learns of a new topic, so an id that stays unknown is that of a deleted one.</summary>
    private const int MaxUnknownTopicRetries = 5;

    /// <summary>The markers of the last transaction take a few milliseconds.</summary>
    private static readonly TimeSpan ConcurrentBackoff = TimeSpan.FromMilliseconds(20);

    private readonly Backoff _backoff = new(options.RetryBackoffMs, options.RetryBackoffMaxMs, random);
    private readonly string _id = options.TransactionalId!;
    private volatile bool _awaitsEarlier;

    /// <summary>Whether the last response said that an earlier transaction has yet to end.</summary>
    public bool AwaitsEarlier => _awaitsEarlier;

    /// <summary>Whether the cluster bumps the producer's epoch at the end of each transaction (transaction.version 2).</summary>
    public async Task<bool> HasEpochsAsync()
    {
        int failures = 0;
        while (true)
        {
            try
            {
                int node = await cluster.FindCoordinatorAsync(CoordinatorType.Transaction, _id, closing).ConfigureAwait(false);
                using IDisposable? watch = cluster.WatchCoordinator(CoordinatorType.Transaction, _id, node);
                return (await cluster.VersionsAsync(node, closing).ConfigureAwait(false)).Features.GetValueOrDefault(Feature) >= FirstVersionWithEpochs;
            }
            catch (KafkaException failure) when (failure.IsRetriable)
            {
                cluster.ForgetCoordinator(CoordinatorType.Transaction, _id);
                await BackOffAsync(ErrorCode.NetworkException, ++failures).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Gets the producer's id and epoch; a new epoch of the same id, if it has one.</summary>
    public async Task<ProducerIdentity> InitAsync(ProducerIdentity known)
    {
        var request = new InitProducerIdRequest
        {
            TransactionalId = _id,
            TransactionTimeoutMs = options.TransactionTimeoutMs,
            ProducerId = known.Id,
            ProducerEpoch = known.Epoch,
        };
        var response = await AskAsync(ApiKey.InitProducerId, request, static answer => answer.ErrorCode).ConfigureAwait(false);
        return new(response.ProducerId, response.ProducerEpoch);
    }

    public Task AnnounceAsync(ProducerIdentity producer, IEnumerable<TopicPartition> partitions, Func<bool> isAborting) => AskAsync(
        ApiKey.AddPartitionsToTxn,
        new AddPartitionsToTxnRequest
        {
            V3AndBelowTransactionalId = _id,
            V3AndBelowProducerId = producer.Id,
            V3AndBelowProducerEpoch = producer.Epoch,
            V3AndBelowTopics = [.. partitions.GroupBy(static partition => partition.Topic).Select(static topic => new AddPartitionsToTxnRequest.AddPartitionsToTxnTopic
            {
                Name = topic.Key,
                Partitions = [.. topic.Select(static partition => partition.Partition)],
            })],
        },
        static answer => WorstOf(from topic in answer.ResultsByTopicV3AndBelow from partition in topic.ResultsByPartition select partition.PartitionErrorCode),
        LastClientAddPartitions,
        isAborting: isAborting);

    public Task AnnounceOffsetsAsync(ProducerIdentity producer, string group, Func<bool> isAborting) => AskAsync(
        ApiKey.AddOffsetsToTxn,
        new AddOffsetsToTxnRequest { TransactionalId = _id, ProducerId = producer.Id, ProducerEpoch = producer.Epoch, GroupId = group },
        static answer => answer.ErrorCode,
        isAborting: isAborting);

    /// <summary>Commits offsets within the transaction.</summary>
    public Task CommitOffsetsAsync(TxnOffsetCommitRequest request, bool hasEpochs, Func<bool> isAborting) => AskAsync(
        ApiKey.TxnOffsetCommit,
        request,
        static answer => WorstOf(from topic in answer.Topics from partition in topic.Partitions select partition.ErrorCode),
        hasEpochs ? LastVersionFor(request) : LastOldTxnOffsetCommit,
        (CoordinatorType.Group, request.GroupId),
        isAborting);

    /// <summary>Ends the transaction, and returns the id and epoch of the next one.</summary>
    public async Task<ProducerIdentity> EndAsync(ProducerIdentity producer, bool commit, bool hasEpochs)
    {
        var request = new EndTxnRequest { TransactionalId = _id, ProducerId = producer.Id, ProducerEpoch = producer.Epoch, Committed = commit };
        var response = await AskAsync(ApiKey.EndTxn, request, static answer => answer.ErrorCode, hasEpochs ? short.MaxValue : LastOldEndTxn).ConfigureAwait(false);
        return response.ProducerId >= 0 ? new(response.ProducerId, response.ProducerEpoch) : producer;
    }

    /// <summary>Coordinator errors that are fatal to the producer: it has been fenced, or its id is no longer known.</summary>
    private static bool IsFatal(ErrorCode error) => (error.Facts.IsFatal && error != ErrorCode.FencedInstanceId)
        || error is ErrorCode.InvalidProducerEpoch or ErrorCode.InvalidTxnState or ErrorCode.InvalidProducerIdMapping or ErrorCode.InvalidTransactionTimeout;

    private static short LastVersionFor(TxnOffsetCommitRequest request) =>
        request.Topics.Exists(static topic => topic.TopicId == Guid.Empty) ? LastTxnOffsetCommitByName : short.MaxValue;

    private static ErrorCode WorstOf(IEnumerable<ErrorCode> errors)
    {
        var worst = ErrorCode.None;
        foreach (var error in errors)
        {
            // A partition that was skipped because another one failed has no error of its own.
            if (error is not (ErrorCode.None or ErrorCode.OperationNotAttempted) && (worst == ErrorCode.None || worst.Facts.IsRetriable))
            {
                worst = error;
            }
        }

        return worst;
    }

    private async Task<TResponse> AskAsync<TResponse>(
        ApiKey key,
        IRequest<TResponse> request,
        Func<TResponse, ErrorCode> errorOf,
        short highestVersion = short.MaxValue,
        (CoordinatorType Type, string Key)? coordinator = null,
        Func<bool>? isAborting = null)
        where TResponse : class, IResponse, IMessageType<TResponse>, new()
    {
        var (type, of) = coordinator ?? (CoordinatorType.Transaction, _id);
        int failures = 0;
        while (true)
        {
            ErrorCode error;
            try
            {
                int node = await cluster.FindCoordinatorAsync(type, of, closing).ConfigureAwait(false);
                using IDisposable? watch = cluster.WatchCoordinator(type, of, node);
                using var answer = await cluster.AskAsync(node, key, _ => request, closing, highestVersion).ConfigureAwait(false);
                error = errorOf(answer.Response);
                _awaitsEarlier = error == ErrorCode.ConcurrentTransactions;
                if (error == ErrorCode.None)
                {
                    return answer.Response;
                }
            }
            catch (KafkaException failure) when (failure.IsRetriable)
            {
                error = failure.Code;
            }

            if (!error.Facts.IsRetriable && error != ErrorCode.ConcurrentTransactions)
            {
                string causes = TransactionErrors.CausesOf(error, options.TransactionTimeoutMs);
                throw new TransactionException(error, $"{key} of {of}: {error.Facts.Message}{causes}", IsFatal(error));
            }

            if (error == ErrorCode.UnknownTopicId && failures >= MaxUnknownTopicRetries)
            {
                throw new TransactionException(
                    error, $"{key} of {of}: a topic was deleted after these offsets were read. Abort the transaction.", isFatal: false);
            }

            if (error is not (ErrorCode.ConcurrentTransactions or ErrorCode.CoordinatorLoadInProgress))
            {
                cluster.ForgetCoordinator(type, of);
            }

            await BackOffAsync(error, ++failures).ConfigureAwait(false);
            if (isAborting?.Invoke() == true)
            {
                throw new TransactionException(ErrorCode.TransactionAbortable, $"{key} of {of}: the transaction was aborted.", isFatal: false);
            }
        }
    }

    private Task BackOffAsync(ErrorCode error, int failures) =>
        Task.Delay(error == ErrorCode.ConcurrentTransactions ? ConcurrentBackoff : TimeSpan.FromMilliseconds(_backoff.After(failures)), options.Time, closing);
}
