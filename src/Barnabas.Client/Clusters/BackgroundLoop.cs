using System.Runtime.ExceptionServices;
using Barnabas.Network.Brokers;

namespace Barnabas.Client.Clusters;

/// <summary>Starts, wakes and stops a loop of a consumer. The parameters are those of <see cref="LoopSignal"/>.</summary>
internal abstract class BackgroundLoop(TimeProvider time, string? threadName = null) : IAsyncDisposable
{
    private readonly CancellationTokenSource _stopping = new();
    private ClusterClient? _watched;
    private Task? _running;

    protected LoopSignal Wakeup { get; } = new(time, threadName);

    protected CancellationToken Stopping => _stopping.Token;

    /// <summary>Unlike <see cref="Stopping"/>, this can be read after the disposal.</summary>
    protected bool IsStopping => _stopping.IsCancellationRequested;

    protected Task Running => _running ?? Task.CompletedTask;

    protected long Now => time.MonotonicMs;

    public virtual async ValueTask DisposeAsync()
    {
        await StopAsync().ConfigureAwait(false);
        Wakeup.Dispose();
        _stopping.Dispose();
    }

    protected abstract Task RunAsync();

    /// <summary>Called when an exception has ended the loop. By default, <see cref="StopAsync"/> throws it.</summary>
    protected virtual void Fail(Exception cause) => ExceptionDispatchInfo.Throw(cause);

    /// <summary>Starts the loop, once. New metadata of <paramref name="watched"/> wakes it. Calls must not overlap.</summary>
    protected void Start(ClusterClient? watched = null)
    {
        if (_running is null)
        {
            _watched = watched;
            _watched?.Updated += Wakeup.Signal;
            _running = OwnContext.Run(RunToEndAsync);
        }
    }

    protected async Task StopAsync()
    {
        await _stopping.CancelAsync().ConfigureAwait(false);
        _watched?.Updated -= Wakeup.Signal;
        Wakeup.Signal();
        await Running.ConfigureAwait(false);
    }

    private async Task RunToEndAsync()
    {
        try
        {
            await RunAsync().ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (IsStopping)
        {
            // The consumer is closed.
        }
        catch (Exception e)
        {
            Fail(e);
        }
    }
}
