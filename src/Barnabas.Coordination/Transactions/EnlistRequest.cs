using System.Collections.Immutable;

namespace Barnabas.Coordination.Transactions;

/// <summary>A request to add partitions to a transaction, or to verify that they belong to it. Immutable.</summary>
internal sealed record EnlistRequest(string TransactionalId, long ProducerId, short ProducerEpoch, ImmutableHashSet<TransactionPartition> Partitions, short Version);
