using Barnabas.Coordination.Transactions;

namespace Barnabas.Broker.History;

/// <summary>Describes the state changes of a transactional id. Pure.</summary>
internal static class TransactionEvents
{
    /// <summary>Returns null for the steps of a transaction that commits, which would push out everything else.</summary>
    public static string? Describe(Transaction? old, Transaction now) => now.Status switch
    {
        TransactionStatus.Empty => $"producer {now.ProducerId} started with epoch {now.ProducerEpoch}{(old is null ? "" : ", which fences every earlier producer of this id")}",
        TransactionStatus.PrepareAbort when old is { Status: TransactionStatus.Ongoing } => now.UpdatedMs - old.StartedMs > old.TimeoutMs
            ? $"a transaction of producer {old.ProducerId} was aborted after it had been open for longer than its transaction.timeout.ms of {old.TimeoutMs}"
            : $"a transaction of producer {old.ProducerId} was aborted by the producer or its successor",
        _ => null,
    };
}
