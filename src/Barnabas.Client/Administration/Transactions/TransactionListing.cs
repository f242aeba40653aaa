namespace Barnabas.Client.Administration.Transactions;

/// <summary>A transactional id in a list. Immutable.</summary>
/// <param name="TransactionalId">The producer's <c>transactional.id</c>.</param>
/// <param name="CoordinatorId">The broker that coordinates its transactions.</param>
/// <param name="ProducerId">The id that its batches carry.</param>
/// <param name="State">The state of its current or last transaction.</param>
public sealed record TransactionListing(string TransactionalId, int CoordinatorId, long ProducerId, TransactionState State);
