using Barnabas.Protocol.History;

namespace Barnabas.Broker.History;

/// <summary>The latest events of many subjects, within a memory budget. The subject that has been quiet the longest is evicted first. Thread-safe.</summary>
internal sealed class EventRings(int budgetBytes)
{
    public const int EventsPerSubject = 64;

    private const int RingOverheadBytes = 256;
    private const int EventOverheadBytes = 96;

    private readonly Lock _gate = new();
    private readonly Dictionary<(string Name, int Partition), LinkedListNode<Ring>> _rings = [];
    private readonly LinkedList<Ring> _quietestFirst = [];
    private long _bytes;

    /// <summary>Adds an event. It replaces the subject's last one if both have the same <paramref name="sort"/>, so that a flood does not push out its cause.</summary>
    public void Add(string name, int partition, HistoryEvent happened, string? sort)
    {
        lock (_gate)
        {
            var ring = Touch(name, partition);
            if (sort is not null && sort == ring.LastSort)
            {
                happened = happened with { Count = ring.Events[^1].Count + 1 };
                Remove(ring, ring.Events.Count - 1);
            }
            else if (ring.Events.Count == EventsPerSubject)
            {
                Remove(ring, 0);
            }

            ring.Events.Add(happened);
            ring.LastSort = sort;
            _bytes += SizeOf(happened);
            while (_bytes > budgetBytes && _quietestFirst.First?.Value is { } quietest)
            {
                _quietestFirst.RemoveFirst();
                _rings.Remove((quietest.Name, quietest.Partition));
                _bytes -= SizeOf(quietest.Name) + quietest.Events.Sum(SizeOf);
            }
        }
    }

    /// <summary>Returns the events of a name itself, and those of one of its partitions or, with -1, of all.</summary>
    public List<HistoryEvent> Find(string name, int partition)
    {
        lock (_gate)
        {
            return [.. _quietestFirst.Where(ring => ring.Name == name && (partition < 0 || ring.Partition < 0 || ring.Partition == partition)).SelectMany(static ring => ring.Events)];
        }
    }

    private static int SizeOf(HistoryEvent happened) => EventOverheadBytes + (sizeof(char) * happened.Text.Length);

    private static int SizeOf(string name) => RingOverheadBytes + (sizeof(char) * name.Length);

    private Ring Touch(string name, int partition)
    {
        if (_rings.TryGetValue((name, partition), out var node))
        {
            _quietestFirst.Remove(node);
        }
        else
        {
            _rings[(name, partition)] = node = new(new(name, partition));
            _bytes += SizeOf(name);
        }

        _quietestFirst.AddLast(node);
        return node.Value;
    }

    private void Remove(Ring ring, int index)
    {
        _bytes -= SizeOf(ring.Events[index]);
        ring.Events.RemoveAt(index);
    }

    private sealed record Ring(string Name, int Partition)
    {
        public List<HistoryEvent> Events { get; } = [];

        public string? LastSort { get; set; }
    }
}
