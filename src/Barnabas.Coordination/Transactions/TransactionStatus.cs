namespace Barnabas.Coordination.Transactions;

/// <summary>The state of a transaction, numbered as in <c>__transaction_state</c>.</summary>
internal enum TransactionStatus : sbyte
{
    /// <summary>The producer has its id and has begun nothing yet.</summary>
    Empty = 0,

    Ongoing = 1,

    /// <summary>The commit is decided; its markers are being written.</summary>
    PrepareCommit = 2,

    /// <summary>The abort is decided; its markers are being written.</summary>
    PrepareAbort = 3,

    /// <summary>Every partition has its commit marker.</summary>
    CompleteCommit = 4,

    /// <summary>Every partition has its abort marker.</summary>
    CompleteAbort = 5,
}
