using Barnabas.Broker.Partitions;

namespace Barnabas.Broker.Fetching;

/// <summary>The lists in which a fetch reads its partitions. Owned by the request from its first read until its response is built.</summary>
internal sealed class FetchLists
{
    private const int MaxKeptCapacity = 64;

    /// <summary>The partitions of the current read.</summary>
    public List<FetchedPartition> Due { get; } = [];

    /// <summary>The results of the current read.</summary>
    public List<(FetchedPartition Partition, FetchPartitionResult Result)> Read { get; private set; } = [];

    /// <summary>The latest result of every partition, if the response has to list them all.</summary>
    public List<(FetchedPartition Partition, FetchPartitionResult Result)> All { get; private set; } = [];

    /// <summary>Moves the results of the current read to <see cref="All"/>. The first read must have had all partitions.</summary>
    public void KeepRead()
    {
        if (All.Count == 0)
        {
            (All, Read) = (Read, All);
            return;
        }

        foreach (var entry in Read)
        {
            All[(int)entry.Partition.Watch!.Order] = entry;
        }
    }

    /// <summary>Call it before a wait, which must not keep the lists of a large read.</summary>
    public void EndRead()
    {
        Empty(Due);
        Empty(Read);
    }

    private static void Empty<T>(List<T> list)
    {
        list.Clear();
        if (list.Capacity > MaxKeptCapacity)
        {
            list.Capacity = 0;
        }
    }
}
