using Barnabas.Operations.Filters;

namespace Barnabas.WebConsole.Records;

/// <summary>
/// The last record of each key in one window of a partition. If they do not all fit, the oldest are dropped, and the window begins
/// after them. Owned by one step of a search.
/// </summary>
internal sealed class LatestWindow(int maxKeys, int maxValues, long maxBytes, ReadMemory memory)
{
    /// <summary>An entry, its node and its place in the dictionary.</summary>
    private const int EntryBytes = 256;

    private readonly LinkedList<Entry> _entries = [];
    private readonly Dictionary<UInt128, LinkedListNode<Entry>> _nodes = [];
    private int _values;
    private long _valueBytes;

    /// <summary>In offset order.</summary>
    public IEnumerable<Entry> Entries => _entries;

    /// <summary>The offset after the last dropped record; null if none was dropped.</summary>
    public long? KeptFrom { get; private set; }

    /// <summary>Takes records in offset order. The last one always stays, so that every step makes progress.</summary>
    public void Add(Entry entry)
    {
        if (_nodes.TryGetValue(entry.Key, out var earlier))
        {
            Remove(earlier);
        }

        long weight = entry.Value?.Weight ?? 0;
        memory.Keep(EntryBytes + weight);
        _nodes[entry.Key] = _entries.AddLast(entry);
        _values += entry.Value is null ? 0 : 1;
        _valueBytes += weight;
        while (_entries.Count > 1 && (_entries.Count > maxKeys || _values > maxValues || _valueBytes > maxBytes))
        {
            KeptFrom = _entries.First!.Value.Offset + 1;
            Remove(_entries.First);
        }
    }

    /// <summary>Releases the memory of the entries and their values.</summary>
    public void Clear()
    {
        while (_entries.First is { } first)
        {
            Remove(first);
        }
    }

    private void Remove(LinkedListNode<Entry> node)
    {
        long weight = node.Value.Value?.Weight ?? 0;
        memory.Release(EntryBytes + weight);
        _entries.Remove(node);
        _nodes.Remove(node.Value.Key);
        _values -= node.Value.Value is null ? 0 : 1;
        _valueBytes -= weight;
    }

    /// <param name="Key">Its id in <see cref="SeenKeys"/>.</param>
    /// <param name="Offset">The record's offset.</param>
    /// <param name="Timestamp">The record's timestamp.</param>
    /// <param name="Value">Null for a tombstone, and for a record that does not match. Both still hide the key's earlier records.</param>
    /// <param name="WhyUnreadable">Set if the verdict of the filter is <see cref="Verdict.Unknown"/>.</param>
    internal readonly record struct Entry(UInt128 Key, long Offset, long Timestamp, FoundRecord? Value, string? WhyUnreadable);
}
