using Barnabas.Protocol.Records;

namespace Barnabas.Coordination.Runtime;

/// <summary>The end of a producer's transaction, as decided by the transaction coordinator of an epoch.</summary>
/// <param name="Producer">The producer, in the epoch of the marker.</param>
/// <param name="IsCommit">Whether it was committed.</param>
/// <param name="CoordinatorEpoch">The coordinator's epoch; a later one fences an earlier one.</param>
/// <param name="EndsEpoch">Whether the epoch is newer than that of all records of the transaction (transaction.version 2).</param>
internal readonly record struct TransactionOutcome(TransactionalProducer Producer, bool IsCommit, int CoordinatorEpoch, bool EndsEpoch)
{
    /// <summary>The marker as a batch, without its offset.</summary>
    public byte[] ToBatch(long timestampMs) => ControlRecords.EndTransactionBatch(
        new(IsCommit ? ControlRecordType.Commit : ControlRecordType.Abort, CoordinatorEpoch), Producer.Id, Producer.Epoch, timestampMs);
}
