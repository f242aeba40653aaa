namespace Barnabas.Coordination.Groups;

/// <summary>Maps a group to its partition of <c>__consumer_offsets</c>, and so to its shard.</summary>
internal static class CoordinatorPartition
{
    /// <summary>
    /// Computes the partition as Kafka does: the absolute value of Java's hash of the name, modulo the number of partitions. Clearing the hash's sign
    /// bit instead, as is done for keyed records, would choose another partition for half of all names. The one hash without a positive counterpart
    /// counts as 0.
    /// </summary>
    public static int Of(string key, int partitions)
    {
        int hash = 0;
        foreach (char c in key)
        {
            hash = unchecked((31 * hash) + c);
        }

        return hash == int.MinValue ? 0 : Math.Abs(hash) % partitions;
    }
}
