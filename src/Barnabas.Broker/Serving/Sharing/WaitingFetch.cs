using Barnabas.Threading;

namespace Barnabas.Broker.Sharing;

/// <summary>One wait of a ShareFetch, for any of its partitions. The fetch continues on the thread that wakes it. Thread-safe.</summary>
internal sealed class WaitingFetch
{
    [ThreadStatic]
    private static bool _isWaking;

    private readonly TaskCompletionSource _ended = new();

    public Task Ended => _ended.Task;

    /// <summary>Call it with no lock held.</summary>
    public void Wake() => WakeUps.Run(static wait => ((WaitingFetch)wait).End(), this);

    /// <summary>A fetch that has been woken wakes the next if it leaves records over. Such a chain runs as a loop, so that the stack does not grow.</summary>
    private void End()
    {
        if (_isWaking)
        {
            _ended.TrySetResult();
            return;
        }

        var chain = new WakeUps();
        _isWaking = true;
        try
        {
            using (chain.Gather())
            {
                _ended.TrySetResult();
            }

            chain.Release();
        }
        finally
        {
            _isWaking = false;
        }
    }
}
