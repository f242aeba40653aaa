namespace Barnabas.Coordination.Transactions;

/// <summary>The kinds of a transaction shard's timers.</summary>
internal static class TransactionTimer
{
    public const int Timeouts = 1;
    public const int Expiration = 2;

    /// <summary>Ends the wait of a producer's next transaction. Its key names the transactional id.</summary>
    public const int Wait = 3;
}
