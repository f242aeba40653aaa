using Barnabas.Coordination.Runtime;
using Barnabas.Protocol.Errors;

namespace Barnabas.Coordination.Transactions;

/// <summary>
/// The markers that a shard must write for one transaction. They become invalid when the shard is unloaded, even if this broker coordinates the partition again
/// later: by then the producer may be in its next transaction, which a marker with the new coordinator epoch would end. Thread-safe.
/// </summary>
internal sealed class PendingMarkers(CoordinatorRuntime<TransactionShard> runtime, int partition, TransactionShard shard, Transaction prepared)
{
    /// <summary>The transaction, whose outcome is decided and committed.</summary>
    public Transaction Transaction => prepared;

    /// <summary>The marker to write now, or null if another shard has taken over.</summary>
    public TransactionOutcome? Marker => runtime.EpochOf(partition, shard) is { } epoch
        ? new(new(prepared.ProducerId, prepared.ProducerEpoch), prepared.IsCommit, epoch, prepared.Version >= Transaction.VersionWithEpochs)
        : null;

    /// <summary>Records that every partition has its marker. Returns false if that is not committed.</summary>
    public async Task<bool> TryCompleteAsync()
    {
        var answer = await runtime.AskAsync<ProducerAnswer>(partition, (current, decision, reply) => current.Complete(decision, prepared, reply)).ConfigureAwait(false);
        return answer.Error == ErrorCode.None;
    }
}
