using System.Collections.Immutable;
using Barnabas.Coordination.Runtime;
using Barnabas.Protocol.TransactionRecords;

namespace Barnabas.Coordination.Transactions;

/// <summary>The latest transaction of a transactional id, as it is recorded. Immutable.</summary>
internal sealed record Transaction(string Id)
{
    public const long NoProducerId = -1;
    public const short NoEpoch = -1;

    /// <summary>The last epoch that a producer is given. The one after it only carries the last markers of its id.</summary>
    public const short LastEpoch = short.MaxValue - 1;

    /// <summary>The transaction.version from which each transaction has an epoch of its own (KIP-890).</summary>
    public const short VersionWithEpochs = 2;

    /// <summary>The timeout with which Kafka records a transaction that only an external coordinator may end (KIP-939).</summary>
    public const int NoTimeout = int.MaxValue;

    public long ProducerId { get; init; } = NoProducerId;

    /// <summary>The id before the current one, whose epochs were used up.</summary>
    public long PreviousProducerId { get; init; } = NoProducerId;

    /// <summary>The id that follows when the transaction has ended, because the epochs of the current one are used up.</summary>
    public long NextProducerId { get; init; } = NoProducerId;

    public short ProducerEpoch { get; init; } = NoEpoch;

    public int TimeoutMs { get; init; }

    public TransactionStatus Status { get; init; }

    public ImmutableHashSet<TransactionPartition> Partitions { get; init; } = [];

    /// <summary>When the first partition was added, in milliseconds since the epoch; -1 before that.</summary>
    public long StartedMs { get; init; } = -1;

    public long UpdatedMs { get; init; }

    /// <summary>The transaction.version whose rules apply to this transaction.</summary>
    public short Version { get; init; }

    public bool IsEnding => Status is TransactionStatus.PrepareCommit or TransactionStatus.PrepareAbort;

    public bool IsCommit => Status is TransactionStatus.PrepareCommit or TransactionStatus.CompleteCommit;

    public bool IsEpochExhausted => ProducerEpoch >= LastEpoch;

    /// <summary>The id and epoch with which the producer continues once the transaction has ended.</summary>
    public (long ProducerId, short ProducerEpoch) Successor => NextProducerId == NoProducerId ? (ProducerId, ProducerEpoch) : (NextProducerId, (short)0);

    public static Transaction Of(TransactionLogKey key, TransactionLogValue value) => new(key.TransactionalId)
    {
        ProducerId = value.ProducerId,
        PreviousProducerId = value.PreviousProducerId,
        NextProducerId = value.NextProducerId,
        ProducerEpoch = value.ProducerEpoch,
        TimeoutMs = value.TransactionTimeoutMs,
        Status = (TransactionStatus)value.TransactionStatus,
        Partitions = [.. (value.TransactionPartitions ?? []).SelectMany(static topic => topic.PartitionIds.Select(index => new TransactionPartition(topic.Topic, index)))],
        StartedMs = value.TransactionStartTimestampMs,
        UpdatedMs = value.TransactionLastUpdateTimestampMs,
        Version = value.ClientTransactionVersion,
    };

    /// <summary>The record that makes this the state of its id.</summary>
    /// <param name="clusterVersion">The cluster's transaction.version: without it, older brokers have to be able to read the record.</param>
    public CoordinatorRecord ToRecord(short clusterVersion)
    {
        bool isFlexible = clusterVersion > 0;
        return new(
            TransactionRecordTypes.Log,
            new TransactionLogKey { TransactionalId = Id },
            new TransactionLogValue
            {
                ProducerId = ProducerId,
                PreviousProducerId = isFlexible ? PreviousProducerId : NoProducerId,
                NextProducerId = isFlexible ? NextProducerId : NoProducerId,
                ProducerEpoch = ProducerEpoch,
                TransactionTimeoutMs = TimeoutMs,
                TransactionStatus = (sbyte)Status,
                TransactionPartitions = Status == TransactionStatus.Empty ? null : InTopics(),
                TransactionLastUpdateTimestampMs = UpdatedMs,
                TransactionStartTimestampMs = StartedMs,
                ClientTransactionVersion = isFlexible ? Version : (short)0,
            },
            isFlexible ? (short)1 : (short)0);
    }

    /// <summary>The partitions by topic, in an order that does not depend on how they were added.</summary>
    public IEnumerable<IGrouping<string, int>> ByTopic() => TransactionPartition.ByTopic(Partitions);

    private List<TransactionLogValue.PartitionsSchema> InTopics() =>
        [.. ByTopic().Select(static topic => new TransactionLogValue.PartitionsSchema { Topic = topic.Key, PartitionIds = [.. topic] })];
}
