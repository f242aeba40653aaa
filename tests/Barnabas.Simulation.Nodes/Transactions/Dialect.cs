namespace Barnabas.Simulation.Nodes.Transactions;

/// <summary>The request versions that a kind of client sends.</summary>
internal sealed record Dialect(string Name, short InitProducerId, short AddToTxn, short Produce, short TxnOffsetCommit, short EndTxn)
{
    public static Dialect Librdkafka { get; } = new("librdkafka", 4, 0, 10, 3, 1);

    public static Dialect Java3 { get; } = new("Java 3.9", 5, 3, 11, 4, 4);

    public static Dialect Java4 { get; } = new("Java 4", 5, 3, 12, 5, 5);

    /// <summary>Whether the broker adds partitions itself, and each transaction has its own epoch (transaction.version 2).</summary>
    public bool HasEpochs => EndTxn >= 5;
}
