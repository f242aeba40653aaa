using Barnabas.Storage.Tiering.Stores;

namespace Barnabas.ObjectStores;

/// <summary>
/// One attempt at a call. The first is given up if its connection stays silent. The second has no timeout of its own, so a
/// store that is merely slow still works. Finding credentials and an SDK's backoff do not count as silence. Thread-safe.
/// </summary>
internal sealed class Attempt : IDisposable
{
    public static readonly TimeSpan CallTimeout = TimedStore.FirstAttemptTimeout;

    /// <summary>Longer, because the socket's buffer drains unseen, and the server stores the body before it responds.</summary>
    public static readonly TimeSpan UploadTimeout = TimeSpan.FromSeconds(30);

    /// <summary>The SDKs have no common way to pass a value from a call to its HTTP requests.</summary>
    private static readonly AsyncLocal<Attempt?> Ambient = new();

    private readonly Lock _lock = new();
    private readonly TimeSpan _timeout;
    private readonly CancellationTokenSource _silence;
    private bool _isRunning;
    private bool _isOver;

    private Attempt(TimeSpan timeout, TimeProvider time)
    {
        _timeout = timeout;
        _silence = new CancellationTokenSource(Timeout.InfiniteTimeSpan, time);
    }

    public static Attempt? Current => Ambient.Value;

    public bool IsRetry { get; private init; }

    /// <summary>The first attempt has ended before the second begins, but may still take effect in the store.</summary>
    public static async Task<T> RunAsync<T>(
        Func<CancellationToken, Task<T>> request, TimeSpan timeout, TimeProvider time, CancellationToken cancellation)
    {
        using var first = new Attempt(timeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellation, first._silence.Token);
        try
        {
            Ambient.Value = first;
            return await StartAsync(either.Token).ConfigureAwait(false);
        }
        catch (Exception) when (first._silence.IsCancellationRequested && !cancellation.IsCancellationRequested)
        {
            using var second = new Attempt(Timeout.InfiniteTimeSpan, time) { IsRetry = true };
            Ambient.Value = second;
            return await StartAsync(cancellation).ConfigureAwait(false);
        }

        // The SDKs read files, find credentials and hash the body before their first await.
        Task<T> StartAsync(CancellationToken token) => Task.Run(() => request(token), token);
    }

    /// <summary>Restarts or stops the clock.</summary>
    public void SetRunning(bool isRunning)
    {
        lock (_lock)
        {
            if (!_isOver)
            {
                _isRunning = isRunning;
                _silence.CancelAfter(isRunning ? _timeout : Timeout.InfiniteTimeSpan);
            }
        }
    }

    public void OnProgress()
    {
        lock (_lock)
        {
            SetRunning(_isRunning);
        }
    }

    public void Dispose()
    {
        lock (_lock)
        {
            _isOver = true;
        }

        _silence.Dispose();
    }
}
