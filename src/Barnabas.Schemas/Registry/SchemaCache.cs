using Barnabas.Memory;
using Barnabas.Schemas.Languages;

namespace Barnabas.Schemas.Registry;

/// <summary>Keeps the recently used parsed schemas, within a bound and as far as the budget has room. Thread-safe.</summary>
internal sealed class SchemaCache(long maxBytes = SchemaCache.MaxBytes, MemoryLease? lease = null)
{
    public const long MaxBytes = 64 << 20;

    private readonly Lock _lock = new();
    private readonly Dictionary<UInt128, LinkedListNode<Entry>> _entries = [];
    private readonly LinkedList<Entry> _newestFirst = [];

    public long Bytes { get; private set; }

    public ParsedSchema? Find(UInt128 key)
    {
        lock (_lock)
        {
            if (!_entries.TryGetValue(key, out var node))
            {
                return null;
            }

            _newestFirst.Remove(node);
            _newestFirst.AddFirst(node);
            return node.Value.Schema;
        }
    }

    public void Add(UInt128 key, ParsedSchema schema, long bytes)
    {
        lock (_lock)
        {
            if (bytes > maxBytes || _entries.ContainsKey(key))
            {
                return;
            }

            _entries.Add(key, _newestFirst.AddFirst(new Entry(key, schema, bytes)));
            Bytes += bytes;
            while (Bytes > maxBytes || lease?.TryResize(Bytes) == false)
            {
                var oldest = _newestFirst.Last!.Value;
                _newestFirst.RemoveLast();
                _entries.Remove(oldest.Key);
                Bytes -= oldest.Bytes;
            }
        }
    }

    private sealed record Entry(UInt128 Key, ParsedSchema Schema, long Bytes);
}
