using Barnabas.Broker.Configuration;
using Barnabas.Broker.Replication;
using Barnabas.Storage;
using Barnabas.Storage.Compaction;
using Barnabas.Threading;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Maintenance;

/// <summary>
/// The log cleaner. Every <c>log.cleaner.backoff.ms</c> it compacts all logs that are worth compacting, on <c>log.cleaner.threads</c> dedicated threads. It
/// runs from <see cref="Start"/> to <see cref="DisposeAsync"/>, which cancels a compaction in progress.
/// </summary>
internal sealed partial class CleanerLoop(
    LogManager logs, TombstoneHolds holds, CurrentConfiguration configuration, Threads threads, TimeProvider time, ILogger logger) : IAsyncDisposable
{
    /// <summary>A backoff of 0 would keep a processor busy looking for logs to compact.</summary>
    private const long ShortestBackoffMs = 10;

    /// <summary>About 25 days. A much longer delay would exceed the limit of a timer.</summary>
    private const long LongestBackoffMs = int.MaxValue;

    private readonly CancellationTokenSource _stopped = new();
    private Task _loop = Task.CompletedTask;

    public void Start() => _loop = threads.Run(RunAsync);

    public async ValueTask DisposeAsync()
    {
        await threads.CancelAsync(_stopped).ConfigureAwait(false);
        await _loop.ConfigureAwait(false);
        _stopped.Dispose();
    }

    private async Task RunAsync()
    {
        while (!_stopped.IsCancellationRequested)
        {
            try
            {
                long backoff = Math.Clamp(configuration.Value.LogCleanerBackoffMs, ShortestBackoffMs, LongestBackoffMs);
                await threads.Delay(TimeSpan.FromMilliseconds(backoff), time, _stopped.Token).ConfigureAwait(false);
                await CompactAsync(configuration.Value).ConfigureAwait(false);
            }
            catch (OperationCanceledException) when (_stopped.IsCancellationRequested)
            {
                return;
            }
            catch (Exception failure)
            {
                LogFailure(failure);
            }
        }
    }

    private Task CompactAsync(BrokerConfiguration now)
    {
        int count = now.LogCleanerThreads;
        var throttle = new Throttle(now.LogCleanerIoMaxBytesPerSecond, threads, time);
        var options = new CompactionOptions
        {
            KeyTableBytes = now.LogCleanerDedupeBufferSize / Math.Max(count, 1),
            LoadFactor = now.LogCleanerIoBufferLoadFactor,
            BufferBytes = Math.Max(now.LogCleanerIoBufferSize / Math.Max(count, 1), 1),
            OnBytes = throttle.Add,
            MayExpire = holds.MayExpire,
            OnExpiredKept = holds.OnKept,
        };
        return Task.WhenAll(Enumerable.Range(0, count).Select(_ => threads.Run("log cleaner", () =>
        {
            while (!_stopped.IsCancellationRequested && logs.CompactNext(options, _stopped.Token))
            {
            }
        })));
    }

    [LoggerMessage(Level = LogLevel.Error, Message = "The log cleaner failed, and will retry after log.cleaner.backoff.ms")]
    private partial void LogFailure(Exception failure);
}
