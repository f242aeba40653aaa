using System.Net.Sockets;
using System.Threading.Tasks.Sources;

namespace Barnabas.Network.Transports.Polling;

/// <summary>
/// One direction of a non-blocking socket: tries an operation, and tries it again at each event until it no longer would block. Reused for one operation after
/// the other, so that none allocates. <see cref="OnReady"/> is thread-safe.
/// </summary>
internal abstract class PolledOperation : IValueTaskSource<int>
{
    private ManualResetValueTaskSourceCore<int> _completion;
    private State _state;

    private enum State
    {
        /// <summary>No event has come since the last attempt began.</summary>
        Quiet,

        /// <summary>An event has come, so an attempt that began before it may have missed something.</summary>
        Signalled,

        /// <summary>The thread with the next event continues the operation.</summary>
        Waiting,
    }

    /// <summary>Whether the last attempt has shown that another one would block, unless an event has come since.</summary>
    protected virtual bool NeedsEvent => false;

    /// <summary>Continues the operation that waits, if there is one, and then its caller.</summary>
    public void OnReady()
    {
        if (Interlocked.Exchange(ref _state, State.Signalled) != State.Waiting || !TryFinish(out int bytes, out Exception? failure))
        {
            return;
        }

        if (failure is null)
        {
            _completion.SetResult(bytes);
        }
        else
        {
            _completion.SetException(failure);
        }
    }

    public int GetResult(short token) => _completion.GetResult(token);

    public ValueTaskSourceStatus GetStatus(short token) => _completion.GetStatus(token);

    public void OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _completion.OnCompleted(continuation, state, token, flags);

    /// <summary>Does as much of the operation as is possible without waiting.</summary>
    protected abstract SocketError Attempt(out int bytes);

    protected ValueTask<int> RunAsync()
    {
        _completion.Reset();
        if ((NeedsEvent && TryWait()) || !TryFinish(out int bytes, out Exception? failure))
        {
            return new ValueTask<int>(this, _completion.Version);
        }

        return failure is null ? new ValueTask<int>(bytes) : ValueTask.FromException<int>(failure);
    }

    private bool TryWait() => Interlocked.CompareExchange(ref _state, State.Waiting, State.Quiet) == State.Quiet;

    /// <summary>Returns false if the operation now waits. Another thread may then continue it at any moment.</summary>
    private bool TryFinish(out int bytes, out Exception? failure)
    {
        failure = null;
        try
        {
            do
            {
                Interlocked.Exchange(ref _state, State.Quiet);
                SocketError error = Attempt(out bytes);
                if (error != SocketError.WouldBlock)
                {
                    failure = error == SocketError.Success ? null : new SocketException((int)error);
                    return true;
                }
            }
            while (!TryWait());

            return false;
        }
        catch (ObjectDisposedException closed)
        {
            bytes = 0;
            failure = closed;
            return true;
        }
    }
}
