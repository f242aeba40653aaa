namespace Barnabas.Client.Administration.Transactions;

/// <summary>Names a hanging transaction by the values that <see cref="IAdminClient.DescribeProducersAsync"/> returns. Immutable.</summary>
/// <param name="Partition">The partition in which the transaction is open.</param>
/// <param name="ProducerId">The producer's id.</param>
/// <param name="ProducerEpoch">The producer's epoch in that partition.</param>
/// <param name="CoordinatorEpoch">The coordinator's epoch in the producer's last marker, or 0 if there is none.</param>
public sealed record AbortTransactionSpec(TopicPartition Partition, long ProducerId, int ProducerEpoch, int CoordinatorEpoch);
