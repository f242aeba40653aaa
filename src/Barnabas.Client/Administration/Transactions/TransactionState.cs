namespace Barnabas.Client.Administration.Transactions;

/// <summary>The state of a transactional id at its coordinator, named as in Kafka.</summary>
public enum TransactionState
{
    /// <summary>A state that this client does not know.</summary>
    Unknown,

    /// <summary>The producer has its epoch and has not begun a transaction.</summary>
    Empty,

    /// <summary>A transaction is open.</summary>
    Ongoing,

    /// <summary>The commit is decided, and its markers are being written.</summary>
    PrepareCommit,

    /// <summary>The abort is decided, and its markers are being written.</summary>
    PrepareAbort,

    /// <summary>The last transaction was committed.</summary>
    CompleteCommit,

    /// <summary>The last transaction was aborted.</summary>
    CompleteAbort,

    /// <summary>The producer is being fenced.</summary>
    PrepareEpochFence,
}
