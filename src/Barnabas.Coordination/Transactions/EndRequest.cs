namespace Barnabas.Coordination.Transactions;

/// <summary>
/// A producer's request to commit or abort. With transaction.version 2 each end gives it a new epoch, so that a late request cannot end its next transaction.
/// Immutable.
/// </summary>
internal sealed record EndRequest(string TransactionalId, long ProducerId, short ProducerEpoch, bool IsCommit, bool EndsEpoch);
