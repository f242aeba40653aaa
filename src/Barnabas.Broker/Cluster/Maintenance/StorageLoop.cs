using Barnabas.Storage;
using Barnabas.Threading;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Maintenance;

/// <summary>
/// Background work of the storage. Once a second, by the broker's clock, it runs retention, flushes, deletions and checkpoints that are due, and looks after
/// replicas that are offline. One loop on a dedicated thread, which may wait for the disk, from <see cref="Start"/> to <see cref="DisposeAsync"/>.
/// </summary>
internal sealed partial class StorageLoop(LogManager logs, Func<Task> tryAgain, long highWatermarkIntervalMs, Threads threads, TimeProvider time, ILogger logger)
    : IAsyncDisposable
{
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(1);

    private readonly PeriodicTimer _timer = new(Period, time);
    private Task _loop = Task.CompletedTask;
    private long? _lastHighWatermarks;

    public void Start() => _loop = threads.Run("storage", Run());

    public async ValueTask DisposeAsync()
    {
        _timer.Dispose();
        await _loop.ConfigureAwait(false);
    }

    private IEnumerable<Task> Run()
    {
        while (true)
        {
            Task<bool> next = _timer.WaitForNextTickAsync().AsTask();
            yield return next;
            if (!next.Result)
            {
                yield break;
            }

            yield return TickAsync();
        }
    }

    private async Task TickAsync()
    {
        Try(logs.Tick);
        Try(CheckpointHighWatermarksIfDue);
        try
        {
            await tryAgain().ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            LogFailure(failure);
        }
    }

    private void CheckpointHighWatermarksIfDue()
    {
        long now = time.GetTimestamp();
        if (_lastHighWatermarks is not { } last || time.GetElapsedTime(last, now).TotalMilliseconds >= highWatermarkIntervalMs)
        {
            logs.CheckpointHighWatermarks();
            _lastHighWatermarks = now;
        }
    }

    /// <summary>One step that fails must not skip the others. Its work is still due, so the next round retries it.</summary>
    private void Try(Action step)
    {
        try
        {
            step();
        }
        catch (Exception failure)
        {
            LogFailure(failure);
        }
    }

    [LoggerMessage(Level = LogLevel.Error, Message = "Background work on the logs failed and will be retried")]
    private partial void LogFailure(Exception failure);
}
