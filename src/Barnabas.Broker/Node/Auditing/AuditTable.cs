using System.Collections.Concurrent;

namespace Barnabas.Broker.Auditing;

/// <summary>
/// Counts accesses by key, and decides when their lines are due: a key's first line at once, and then at most one in each
/// interval. A key without an access for an interval is forgotten. Clients take turns for the lines and cannot take all of the
/// memory, so that a flood hides only its sender. It has no clock and no I/O. Thread-safe.
/// </summary>
internal sealed class AuditTable(long intervalMs, long maxBytes)
{
    /// <summary>An entry with the longest client id, its strings' headers, its places in the collections, and a client of its own.</summary>
    private const int EntryBytes = 800;

    private readonly ConcurrentDictionary<AuditKey, Entry> _entries = new();

    /// <summary>Guards the fields below, and changes of <see cref="_entries"/>. It is taken before an entry's lock.</summary>
    private readonly Lock _gate = new();
    private readonly Dictionary<(string Owner, bool IsAllowed), Client> _clients = [];

    /// <summary>The clients that have due entries.</summary>
    private readonly Queue<Client> _turns = [];

    /// <summary>The entries whose line has been taken, in the order in which their intervals end.</summary>
    private readonly Queue<(Entry Entry, long UntilMs)> _resting = [];
    private long _bytes;
    private long _dropped;
    private string? _droppedOwner;

    /// <summary>The path of nearly every access. It takes no lock that other keys share. Returns false for a new key.</summary>
    public bool TryCount(in AuditKey key, in AuditDetails details) => _entries.TryGetValue(key, out var entry) && entry.TryCount(details);

    /// <summary>Counts an access whose key may be new, or drops it if the owner holds as much memory as is still free.</summary>
    public void Add(in AuditKey key, in AuditDetails details, string owner)
    {
        lock (_gate)
        {
            if (TryCount(key, details))
            {
                return;
            }

            // Anybody can cause refusals, from many addresses too, so refusals leave a quarter to allowed accesses.
            long freeBytes = (key.IsAllowed ? maxBytes : maxBytes / 4 * 3) - _bytes;
            var id = (owner, key.IsAllowed);
            Client client = _clients.GetValueOrDefault(id) ?? new Client(id);
            long bytes = BytesOf(key);
            if (client.Bytes + bytes > freeBytes)
            {
                _dropped++;
                _droppedOwner = owner;
                return;
            }

            var entry = new Entry(key, client);
            entry.TryCount(details);
            _entries[key] = entry;
            _clients[id] = client;
            client.Bytes += bytes;
            _bytes += bytes;
            MakeDue(entry);
        }
    }

    /// <summary>Returns lines that are due at a time of the monotonic clock. The others stay due, and go on counting.</summary>
    public List<AuditLine> Take(long nowMs, int maxLines)
    {
        List<AuditLine> lines = [];
        lock (_gate)
        {
            EndIntervals(nowMs);
            while (lines.Count < maxLines && _turns.TryDequeue(out var client))
            {
                Entry entry = client.Due.Dequeue();
                lines.Add(entry.Take());
                if (entry.Key.Change is { Number: > 0 })
                {
                    Forget(entry);
                }
                else
                {
                    _resting.Enqueue((entry, nowMs + intervalMs));
                }

                if (client.Due.Count > 0)
                {
                    _turns.Enqueue(client);
                }
                else
                {
                    client.Due.TrimExcess();
                }
            }
        }

        return lines;
    }

    /// <summary>Returns how many accesses were dropped since the last call, and the owner of the latest.</summary>
    public (long Count, string? Owner) TakeDropped()
    {
        lock (_gate)
        {
            long count = _dropped;
            _dropped = 0;
            return (count, _droppedOwner);
        }
    }

    /// <summary>Makes every access due that no line has counted yet.</summary>
    public void EndAllIntervals()
    {
        lock (_gate)
        {
            EndIntervals(long.MaxValue);
        }
    }

    private static long BytesOf(in AuditKey key) => EntryBytes + (sizeof(char) * key.TextLength);

    private void EndIntervals(long nowMs)
    {
        while (_resting.TryPeek(out var next) && next.UntilMs <= nowMs)
        {
            _resting.Dequeue();
            if (next.Entry.TryClose())
            {
                Forget(next.Entry);
            }
            else
            {
                MakeDue(next.Entry);
            }
        }
    }

    private void MakeDue(Entry entry)
    {
        entry.Client.Due.Enqueue(entry);
        if (entry.Client.Due.Count == 1)
        {
            _turns.Enqueue(entry.Client);
        }
    }

    private void Forget(Entry entry)
    {
        long bytes = BytesOf(entry.Key);
        _entries.TryRemove(entry.Key, out _);
        _bytes -= bytes;
        entry.Client.Bytes -= bytes;
        if (entry.Client.Bytes == 0)
        {
            _clients.Remove(entry.Client.Id);
        }
    }

    private sealed class Client((string Owner, bool IsAllowed) id)
    {
        public (string Owner, bool IsAllowed) Id => id;

        public Queue<Entry> Due { get; } = [];

        public long Bytes { get; set; }
    }

    private sealed class Entry(AuditKey key, Client client)
    {
        private readonly Lock _gate = new();
        private long _count;
        private long _firstMs;
        private AuditDetails _latest;
        private bool _isClosed;

        public AuditKey Key => key;

        public Client Client => client;

        /// <summary>Returns false if the table is forgetting this entry.</summary>
        public bool TryCount(in AuditDetails details)
        {
            lock (_gate)
            {
                if (_count++ == 0)
                {
                    _firstMs = details.TimeMs;
                }

                _latest = details;
                return !_isClosed;
            }
        }

        /// <summary>Returns false if there are accesses to report.</summary>
        public bool TryClose()
        {
            lock (_gate)
            {
                _isClosed = _count == 0;
                return _isClosed;
            }
        }

        public AuditLine Take()
        {
            lock (_gate)
            {
                var line = new AuditLine(key, _count, _firstMs, _latest);
                _count = 0;
                return line;
            }
        }
    }
}
