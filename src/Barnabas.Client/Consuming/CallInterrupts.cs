using Barnabas.Client.Clusters;
using Barnabas.Client.Errors;

namespace Barnabas.Client.Consuming;

/// <summary>
/// Implements <c>Wakeup</c> and the timeout of calls. A wakeup interrupts the waiting call, or the next one that would wait, and is consumed by it.
/// Thread-safe.
/// </summary>
internal sealed class CallInterrupts(ConsumerOptions options, LoopSignal poll, ClusterClient cluster)
{
    private readonly Lock _gate = new();
    private bool _isSet;
    private readonly CancellationTokenSource _end = new();
    private CancellationTokenSource? _call;

    /// <summary>Whether a call of the application waits for a broker.</summary>
    public bool IsInCall => Volatile.Read(ref _call) is not null;

    /// <summary>Cancels every call, whatever its own timeout, because the timeout for closing the consumer has expired.</summary>
    public void End() => _end.Cancel();

    public void Set()
    {
        lock (_gate)
        {
            _isSet = true;
            // CancelAsync runs the callbacks on another thread. They may continue into the application's code, which must not run under the lock.
            _ = _call?.CancelAsync();
        }

        poll.Signal();
    }

    /// <exception cref="WakeupException">There was a wakeup.</exception>
    public void ThrowIfSet()
    {
        lock (_gate)
        {
            if (_isSet)
            {
                _isSet = false;
                throw new WakeupException();
            }
        }
    }

    /// <summary>Runs a call that sends requests, with <c>default.api.timeout.ms</c> as its timeout.</summary>
    /// <exception cref="WakeupException">There was a wakeup, before or during the call.</exception>
    /// <exception cref="KafkaTimeoutException">The timeout was exceeded.</exception>
    public async Task<T> RunAsync<T>(Func<CancellationToken, Task<T>> call, CancellationToken cancellation)
    {
        using var bound = new CancellationTokenSource(TimeSpan.FromMilliseconds(options.DefaultApiTimeoutMs), options.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(bound.Token, cancellation, _end.Token);
        CancellationTokenSource? outer = null;
        try
        {
            lock (_gate)
            {
                outer = _call;
                ThrowIfSet();
                _call = either;
            }

            return await new InlineAwait<T>(call(either.Token));
        }
        catch (OperationCanceledException e) when (e is not WakeupException && !cancellation.IsCancellationRequested)
        {
            ThrowIfSet();
            string late = _end.IsCancellationRequested ? "when the time to close the consumer was" : $"after {options.DefaultApiTimeoutMs} ms";
            throw new KafkaTimeoutException($"The call had not completed {late}{(cluster.LastMetadataError is { } trouble ? $": {trouble}" : ".")}", e);
        }
        finally
        {
            lock (_gate)
            {
                // A call from a rebalance listener runs within another call.
                _call = outer;
            }
        }
    }
}
