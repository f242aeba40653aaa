namespace Barnabas.Broker.Sharing;

/// <summary>
/// The fetches that wait for one share partition, oldest first. Only one at a time is woken, and when it has read, the next is woken if records are left.
/// So one batch wakes one consumer, however many wait. Guarded by the share partition's lock.
/// </summary>
internal sealed class FetchQueue
{
    private readonly LinkedList<QueuedFetch> _waiting = new();
    private LinkedListNode<QueuedFetch>? _woken;

    /// <summary>Counts the changes of the share partition and its log. A fetch is woken only for a version that it has not seen.</summary>
    public long Version { get; set; }

    public bool CanWake => _woken is null && _waiting.Count > 0;

    public LinkedListNode<QueuedFetch> Add(WaitingFetch wait, long seenVersion) => _waiting.AddLast(new QueuedFetch(wait, seenVersion));

    public void Remove(LinkedListNode<QueuedFetch> place)
    {
        _woken = _woken == place ? null : _woken;
        place.List?.Remove(place);
    }

    /// <summary>Returns the fetch to wake. It must be removed when it has read.</summary>
    public WaitingFetch? TakeNext()
    {
        _woken = _waiting.First;
        while (_woken?.Value.SeenVersion == Version)
        {
            _woken = _woken.Next;
        }

        return _woken?.Value.Wait;
    }

    public List<WaitingFetch> TakeAll()
    {
        List<WaitingFetch> all = [.. _waiting.Select(static place => place.Wait)];
        _waiting.Clear();
        return all;
    }
}
