using Barnabas.Coordination.Transactions;

namespace Barnabas.Broker.Transactions;

/// <summary>Estimates the memory of transactional ids, in bytes. Stateless; runs on their shard.</summary>
internal static class TransactionSizes
{
    /// <summary>The transaction, its node in the table, its entry in the budget, and the header of its id.</summary>
    private const int Idle = 232;
    private const int Renewal = 96;
    private const int Partition = 96;
    private const long Listed = 80;

    public static IEnumerable<(string Key, long Bytes)> Of(TransactionShard shard) =>
        shard.Transactions.Select(known => (known.Id, Of(known) + (shard.HasRenewal(known.Id) ? Renewal : 0)));

    public static long OfDescription(TransactionShard shard, string id) => Listed * (shard.Find(id)?.Partitions.Count ?? 0);

    public static long OfList(TransactionShard shard) => shard.Transactions.Sum(static _ => Listed);

    /// <summary>The bytes that the start of a producer adds.</summary>
    public static long OfStart(TransactionShard shard, string id) => shard.Find(id) is null ? OfId(id) : 0;

    private static long Of(Transaction known) => OfId(known.Id) + ((long)known.Partitions.Count * Partition);

    private static long OfId(string id) => Idle + (sizeof(char) * id.Length);
}
