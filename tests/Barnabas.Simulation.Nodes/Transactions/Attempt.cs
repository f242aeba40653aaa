namespace Barnabas.Simulation.Nodes.Transactions;

/// <summary>One transaction, as its producer and the readers have seen it.</summary>
internal sealed class Attempt(int number, string transactionalId)
{
    /// <summary>Counts the transactions of all producers. It is also the offset that the transaction commits for its group.</summary>
    public int Number { get; } = number;

    public string TransactionalId { get; } = transactionalId;

    public int Sent { get; set; }

    public int Delivered { get; set; }

    public bool HasOffset { get; set; }

    public bool IsOffsetRead { get; set; }

    /// <summary>Whether the producer has asked to commit, which it does only after all its records are acknowledged.</summary>
    public bool MayCommit { get; set; }

    /// <summary>Whether the commit was acknowledged.</summary>
    public bool IsCommitted { get; set; }

    public override string ToString() => $"transaction {Number} of {TransactionalId}";
}
