using Barnabas.Threading;

namespace Barnabas.Network.Brokers;

/// <summary>
/// Re-authenticates before a SASL session expires (KIP-368). The first request after most of the lifetime starts the login. Requests wait for it and keep their
/// order, so callers notice only a delay. Thread-safe; no request is sent under the lock, because sending may block.
/// </summary>
/// <param name="lifetimeMs">The lifetime of the session that has just begun.</param>
/// <param name="logIn">Returns the lifetime of the next session. Never fails: it closes the connection instead.</param>
/// <param name="time">The clock.</param>
/// <param name="threads">Runs the login.</param>
internal sealed class SessionRenewal(long lifetimeMs, Func<Task<long>> logIn, TimeProvider time, Threads threads)
{
    /// <summary>Later than the default token refresh (0.8), so that the login uses a fresh token.</summary>
    private const double UsedShare = 0.85;

    private readonly Queue<Action> _waiting = new();
    private long _dueMs = DueMs(lifetimeMs, time);
    private int _passing;
    private bool _isRenewing;

    /// <summary>Runs <paramref name="send"/> now, or after the login that is due.</summary>
    /// <param name="send">Sends a request.</param>
    /// <param name="mayRenew">False to leave a login that has not begun to the next request.</param>
    public void Pass(Action send, bool mayRenew = true)
    {
        lock (_waiting)
        {
            if (_isRenewing || (mayRenew && time.MonotonicMs >= _dueMs))
            {
                _waiting.Enqueue(send);
                RenewIfClear();
                return;
            }

            _passing++;
        }

        try
        {
            send();
        }
        finally
        {
            lock (_waiting)
            {
                _passing--;
                RenewIfClear();
            }
        }
    }

    private static long DueMs(long lifetimeMs, TimeProvider time) => lifetimeMs > 0 ? time.MonotonicMs + (long)(lifetimeMs * UsedShare) : long.MaxValue;

    /// <summary>Starts the login once no earlier request can slip in between its messages. Called under the lock.</summary>
    private void RenewIfClear()
    {
        if (!_isRenewing && _passing == 0 && _waiting.Count > 0)
        {
            _isRenewing = true;
            _ = threads.Run(RenewAsync);
        }
    }

    private async Task RenewAsync()
    {
        long dueMs = DueMs(await logIn().ConfigureAwait(false), time);
        while (true)
        {
            Action? send;
            lock (_waiting)
            {
                if (!_waiting.TryDequeue(out send))
                {
                    (_dueMs, _isRenewing) = (dueMs, false);
                    return;
                }
            }

            send();
        }
    }
}
