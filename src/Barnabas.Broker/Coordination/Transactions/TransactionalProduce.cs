using Barnabas.Protocol.Errors;

namespace Barnabas.Broker.Transactions;

/// <summary>What the versions of Produce mean for transactions. Stateless.</summary>
internal static class TransactionalProduce
{
    private const short FirstVersionWithAbortable = 11;
    private const short FirstVersionThatAdds = 12;

    /// <summary>Whether the client leaves it to the broker to add partitions to its transaction.</summary>
    public static bool Adds(short version) => version >= FirstVersionThatAdds;

    /// <summary>Translates a coordinator's error. Producers know only a few errors, and old ones retry only NOT_ENOUGH_REPLICAS without new metadata.</summary>
    public static ErrorCode ToClient(short version, ErrorCode error) => error switch
    {
        ErrorCode.ProducerFenced => ErrorCode.InvalidProducerEpoch,
        ErrorCode.TransactionAbortable when version < FirstVersionWithAbortable => ErrorCode.InvalidTxnState,
        ErrorCode.ConcurrentTransactions when Adds(version) => error,
        ErrorCode.ConcurrentTransactions or ErrorCode.NetworkException or ErrorCode.CoordinatorNotAvailable or ErrorCode.CoordinatorLoadInProgress or ErrorCode.NotCoordinator
            or ErrorCode.RequestTimedOut => ErrorCode.NotEnoughReplicas,
        _ => error,
    };
}
