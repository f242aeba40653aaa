namespace Barnabas.Coordination.Transactions;

/// <summary>A partition that takes part in a transaction.</summary>
internal readonly record struct TransactionPartition(string Topic, int Index)
{
    /// <summary>Groups partitions by topic, in an order that is the same in every process.</summary>
    public static IEnumerable<IGrouping<string, int>> ByTopic(IEnumerable<TransactionPartition> partitions) => partitions
        .OrderBy(static partition => partition.Topic, StringComparer.Ordinal)
        .ThenBy(static partition => partition.Index)
        .GroupBy(static partition => partition.Topic, static partition => partition.Index);
}
