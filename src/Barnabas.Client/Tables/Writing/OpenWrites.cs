using System.Runtime.InteropServices;
using Barnabas.Client.Tables.Content;

namespace Barnabas.Client.Tables.Writing;

/// <summary>What a service's open transaction has written to one table, and what its running handler has read. A pure state machine.</summary>
internal sealed class OpenWrites<TKey, TValue>
    where TKey : notnull
{
    private readonly Dictionary<TKey, OwnWrite<TKey, TValue>> _writes = new(KeyComparer.Of<TKey>());
    private readonly List<OwnWrite<TKey, TValue>> _sent = [];
    private readonly HashSet<TKey> _read = new(KeyComparer.Of<TKey>());

    /// <summary>The keys that another service has changed since the handler has read them.</summary>
    private readonly HashSet<TKey> _outdated = new(KeyComparer.Of<TKey>());

    private bool _hasReadAll;
    private long _call;

    /// <summary>The last write of each key.</summary>
    public IReadOnlyCollection<OwnWrite<TKey, TValue>> All => _writes.Values;

    public OwnWrite<TKey, TValue>? Find(TKey key) => _writes.TryGetValue(key, out OwnWrite<TKey, TValue>? write) ? write : null;

    /// <summary>Whether the record at this place is one of the writes, even if a later one has replaced it.</summary>
    public bool HasSent(int partition, long offset) => _sent.FindLastIndex(write => write.Partition == partition && write.Offset == offset) >= 0;

    public bool HasRead(TKey key) => _hasReadAll || _read.Contains(key);

    public bool IsOutdated(TKey key) => _outdated.Count > 0 && _outdated.Contains(key);

    /// <summary>Names the running call of the handler. What an earlier call has read does not concern this one.</summary>
    public void Enter(long call)
    {
        if (call != _call)
        {
            _call = call;
            ForgetReads();
        }
    }

    public void OnRead(TKey key) => _read.Add(KeyComparer.Keep(key));

    public void OnReadAll() => _hasReadAll = true;

    public void Add(OwnWrite<TKey, TValue> write)
    {
        ref OwnWrite<TKey, TValue>? latest = ref CollectionsMarshal.GetValueRefOrAddDefault(_writes, write.Row.Key, out _);
        write.Follow(latest);
        latest = write;
        _sent.Add(write);
    }

    public void OnCommitOf(OpenWrites<TKey, TValue> other)
    {
        if (_hasReadAll || _read.Count > 0)
        {
            _outdated.UnionWith(other._writes.Keys.Where(HasRead));
        }
    }

    public void Clear()
    {
        _writes.Clear();
        _sent.Clear();
        ForgetReads();
    }

    private void ForgetReads()
    {
        _read.Clear();
        _outdated.Clear();
        _hasReadAll = false;
    }
}
