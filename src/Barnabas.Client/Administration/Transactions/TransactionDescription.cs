using System.Collections.Immutable;

namespace Barnabas.Client.Administration.Transactions;

/// <summary>What a coordinator knows about a transactional id. Immutable.</summary>
/// <param name="CoordinatorId">The broker that coordinates its transactions.</param>
/// <param name="State">The state of its current or last transaction.</param>
/// <param name="ProducerId">The id that its batches carry.</param>
/// <param name="ProducerEpoch">The current epoch of that id.</param>
/// <param name="Timeout">The producer's <c>transaction.timeout.ms</c>.</param>
/// <param name="StartTimestamp">When the transaction began in milliseconds since the epoch, or null if none has.</param>
/// <param name="Partitions">The partitions of the transaction that have no marker yet, without those that the caller may not describe.</param>
public sealed record TransactionDescription(
    int CoordinatorId, TransactionState State, long ProducerId, int ProducerEpoch, TimeSpan Timeout, long? StartTimestamp, ImmutableArray<TopicPartition> Partitions);
