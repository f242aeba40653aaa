using System.Runtime.InteropServices;
using Barnabas.Metadata.Images;

namespace Barnabas.Metadata.Control.Topics;

/// <summary>
/// One entry of the <see cref="PartitionIndex"/>: the partitions that meet a condition, in eight bytes each. A change takes
/// constant time, because sorting and removal wait until the list is read or half empty. Owned by the index.
/// </summary>
/// <param name="topics">The index's topics by slot. A free slot is null.</param>
/// <param name="belongs">The condition.</param>
internal sealed class PartitionList(List<TopicImage?> topics, Func<PartitionRegistration, bool> belongs)
{
    private const int MaxSlack = 64;

    private readonly List<(int Slot, int Index)> _entries = [];
    private bool _isSorted = true;

    public int Count { get; private set; }

    /// <summary>Takes the change of a partition. Null means that the partition does not exist.</summary>
    public void Update(int slot, int index, PartitionRegistration? before, PartitionRegistration? after)
    {
        int change = (Belongs(after) ? 1 : 0) - (Belongs(before) ? 1 : 0);
        Count += change;
        if (change > 0)
        {
            _entries.Add((slot, index));
            _isSorted = false;
        }
    }

    /// <summary>Returns the partitions by topic name and index. The list must not change meanwhile.</summary>
    public IEnumerable<(TopicImage Topic, int Index)> Read()
    {
        if (!_isSorted)
        {
            RemoveStale();
            Sort();
        }

        foreach (var entry in _entries)
        {
            if (IsCurrent(entry))
            {
                yield return (topics[entry.Slot]!, entry.Index);
            }
        }
    }

    public void TidyIfSparse()
    {
        if (_entries.Count <= (2 * Count) + MaxSlack)
        {
            return;
        }

        RemoveStale();
        if (_entries.Count > Count)
        {
            Sort();
        }

        _entries.TrimExcess();
    }

    private void RemoveStale() => _entries.RemoveAll(entry => !IsCurrent(entry));

    /// <summary>Also removes duplicates. All entries must be current.</summary>
    private void Sort()
    {
        Span<(int Slot, int Index)> entries = CollectionsMarshal.AsSpan(_entries);
        if (!IsAscending(entries))
        {
            entries.Sort(Compare);
        }

        // A partition that has left and returned has two entries.
        int kept = 0;
        foreach (var entry in entries)
        {
            if (kept == 0 || entries[kept - 1] != entry)
            {
                entries[kept++] = entry;
            }
        }

        CollectionsMarshal.SetCount(_entries, kept);
        _isSorted = true;
    }

    private bool IsAscending(Span<(int Slot, int Index)> entries)
    {
        for (int i = 1; i < entries.Length; i++)
        {
            if (Compare(entries[i - 1], entries[i]) > 0)
            {
                return false;
            }
        }

        return true;
    }

    private int Compare((int Slot, int Index) one, (int Slot, int Index) other) => one.Slot == other.Slot
        ? one.Index - other.Index
        : string.CompareOrdinal(topics[one.Slot]!.Name, topics[other.Slot]!.Name);

    private bool IsCurrent((int Slot, int Index) entry) => Belongs(topics[entry.Slot]?.Partition(entry.Index));

    private bool Belongs(PartitionRegistration? partition) => partition is not null && belongs(partition);
}
