using Barnabas.Broker.Partitions;

namespace Barnabas.Broker.Fetching;

public sealed partial class FetchReader
{
    public static void Unwatch(List<Partition> watched, FetchWait wait) => watched.ForEach(partition => partition.Unwatch(wait));

    /// <summary>Releases the file regions of results that are not sent, and clears the list.</summary>
    public static void Release(List<(FetchedPartition Partition, FetchPartitionResult Result)> results)
    {
        ReleaseRecords(results);
        results.Clear();
    }

    /// <summary>Makes the long poll watch every requested partition. The result is for <see cref="Unwatch"/>.</summary>
    public List<Partition> Watch(IReadOnlyList<FetchedPartition> asked, FetchWait wait)
    {
        var watched = new List<Partition>(asked.Count);
        foreach (var fetched in asked)
        {
            FindReplica(fetched.Key, out var partition);
            if (partition is not null)
            {
                watched.Add(partition);
                partition.Watch(wait);
            }
        }

        return watched;
    }
}
