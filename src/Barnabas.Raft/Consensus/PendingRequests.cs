namespace Barnabas.Raft.Consensus;

/// <summary>The in-flight requests, at most one per node, and the backoff after a failed one. Owned by <see cref="QuorumMachine"/>.</summary>
internal sealed class PendingRequests(QuorumTimes times, ICollection<QuorumEffect> effects)
{
    private readonly SortedDictionary<int, Pending> _nodes = [];
    private long _lastId;

    /// <summary>When the next request times out or may be sent again.</summary>
    public long NextDeadline(long now) => _nodes.Values.Where(p => p.Until > now).Select(p => p.Until).DefaultIfEmpty(long.MaxValue).Min();

    /// <summary>Sends a request, or returns false if another one to this node is pending or has just failed.</summary>
    public bool TrySend(long now, int node, QuorumRequest request)
    {
        if (_nodes.TryGetValue(node, out Pending? pending) && now < pending.Until)
        {
            return false;
        }

        Send(now, node, request);
        return true;
    }

    /// <summary>Sends a request in any case. The response to a pending one will be ignored.</summary>
    public void Send(long now, int node, QuorumRequest request)
    {
        _nodes[node] = new Pending(++_lastId, now + times.RequestTimeout);
        effects.Add(new SendRequest(node, _lastId, request));
    }

    /// <summary>Whether the response is to the pending request. Any other is late or a duplicate, and has to be ignored.</summary>
    public bool TryComplete(int node, long requestId) =>
        _nodes.TryGetValue(node, out Pending? pending) && pending.Id == requestId && _nodes.Remove(node);

    /// <summary>Sends nothing to the node until the retry backoff has passed.</summary>
    public void BackOff(long now, int node) => _nodes[node] = new Pending(0, now + times.RetryBackoff);

    /// <summary>Forgets all requests, because this node's role has changed and it needs different ones.</summary>
    public void Clear() => _nodes.Clear();

    private sealed record Pending(long Id, long Until);
}
