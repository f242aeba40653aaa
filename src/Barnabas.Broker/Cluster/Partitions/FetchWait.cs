namespace Barnabas.Broker.Partitions;

/// <summary>
/// One long poll. It ends when its partitions have received enough bytes, when one of them changes in another way, or when its time is up. Thread-safe; the fetch
/// request that created it disposes it. The waiting handler continues on the thread that ends it.
/// </summary>
internal sealed class FetchWait : IDisposable
{
    private readonly TaskCompletionSource _ended = new();
    private readonly ITimer _timer;
    private long _missingBytes;

    public FetchWait(long missingBytes, TimeSpan limit, TimeProvider time)
    {
        _missingBytes = missingBytes;
        _timer = time.CreateTimer(static state => ((FetchWait)state!).Expire(), this, limit, Timeout.InfiniteTimeSpan);
    }

    public Task Ended => _ended.Task;

    /// <summary>Whether the poll has timed out.</summary>
    public bool IsExpired { get; private set; }

    /// <summary>Counts new readable bytes of a watched partition. Returns true if the poll now has enough, and <see cref="End"/> should be called.</summary>
    public bool Gain(long bytes) => Interlocked.Add(ref _missingBytes, -bytes) <= 0;

    public void End() => _ended.TrySetResult();

    public void Dispose() => _timer.Dispose();

    /// <summary>Ends the poll as if it had timed out.</summary>
    internal void Expire()
    {
        IsExpired = true;
        End();
    }
}
