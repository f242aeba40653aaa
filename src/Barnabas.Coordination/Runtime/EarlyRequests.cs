namespace Barnabas.Coordination.Runtime;

/// <summary>Requests that wait briefly for their shard to load, in order of arrival. Owned by the shard's loop.</summary>
internal sealed class EarlyRequests(ShardClock clock, int maxWaitMs)
{
    private readonly Queue<Action> _requests = new();
    private long _untilMs;
    private bool _hasLoadEnded;

    /// <summary>Queues a request until the load has ended, or until the first request has waited too long.</summary>
    public void Add(Action handle)
    {
        _requests.Enqueue(handle);
        if (_hasLoadEnded)
        {
            Release();
        }
        else if (_requests.Count == 1)
        {
            _untilMs = clock.ElapsedMs + maxWaitMs;
            clock.Arm(_untilMs);
        }
    }

    /// <summary>Called when the load has succeeded, failed or been cancelled.</summary>
    public void OnLoadEnded()
    {
        _hasLoadEnded = true;
        Release();
    }

    public void OnTick(long nowMs)
    {
        if (nowMs >= _untilMs)
        {
            Release();
        }
        else if (_requests.Count > 0)
        {
            clock.Arm(_untilMs);
        }
    }

    private void Release()
    {
        while (_requests.TryDequeue(out var handle))
        {
            handle();
        }
    }
}
