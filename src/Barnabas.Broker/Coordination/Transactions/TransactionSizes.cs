using Barnabas.Coordination.Transactions;

namespace Barnabas.Broker.Transactions;

/// <summary>Estimates the memory of transactional ids, in bytes. Stateless; runs on their shard.</summary>
internal static class TransactionSizes
{
    private const int Idle = 512;
    private const int Partition = 96;
    private const long Listed = 80;

    public static IEnumerable<(string Key, long Bytes)> Of(TransactionShard shard) =>
        shard.Transactions.Select(static known => (known.Id, OfId(known.Id) + ((long)known.Partitions.Count * Partition)));

    public static long OfDescription(TransactionShard shard, string id) => Listed * (shard.Find(id)?.Partitions.Count ?? 0);

    public static long OfList(TransactionShard shard) => shard.Transactions.Sum(static _ => Listed);

    /// <summary>The bytes that the start of a producer adds.</summary>
    public static long OfStart(TransactionShard shard, string id) => shard.Find(id) is null ? OfId(id) : 0;

    /// <summary>The table's key and the latest record may each have a copy of the id.</summary>
    private static long OfId(string id) => Idle + (2L * sizeof(char) * id.Length);
}
