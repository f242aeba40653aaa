namespace Barnabas.Client.Consuming;

/// <summary>
/// Ends the disposal of a consumer early if it waits for a cluster of which no broker responds. The full timeout is worth waiting for while a coordinator moves,
/// but with the cluster down it would use up the grace period of a container. Thread-safe.
/// </summary>
internal sealed class SilenceTimeout : IDisposable
{
    private static readonly TimeSpan MaxSilence = TimeSpan.FromSeconds(5);

    private readonly Func<long> _responses;
    private readonly Func<bool> _isWaiting;
    private readonly CancellationTokenSource _closing;
    private readonly Lock _gate = new();
    private readonly ITimer _timer;
    private long _lastResponses;
    private bool _wasWaiting = true;
    private bool _isDisposed;

    /// <param name="time">The consumer's clock.</param>
    /// <param name="responses">Changes with each response of any broker.</param>
    /// <param name="isWaiting">Whether the consumer waits for a broker, as opposed to the application's listener.</param>
    /// <param name="closing">Cancelled after the silence. It must outlive this object.</param>
    public SilenceTimeout(TimeProvider time, Func<long> responses, Func<bool> isWaiting, CancellationTokenSource closing)
    {
        _responses = responses;
        _isWaiting = isWaiting;
        _closing = closing;
        _lastResponses = responses();
        _timer = time.CreateTimer(static timeout => ((SilenceTimeout)timeout!).Check(), this, MaxSilence, MaxSilence);
    }

    public void Dispose()
    {
        lock (_gate)
        {
            _isDisposed = true;
        }

        _timer.Dispose();
    }

    private void Check()
    {
        lock (_gate)
        {
            long responses = _responses();
            bool isWaiting = _isWaiting();
            if (!_isDisposed && _wasWaiting && isWaiting && responses == _lastResponses)
            {
                // The callbacks continue the disposal, which must not run under the lock.
                _ = _closing.CancelAsync();
            }

            _lastResponses = responses;
            _wasWaiting = isWaiting;
        }
    }
}
