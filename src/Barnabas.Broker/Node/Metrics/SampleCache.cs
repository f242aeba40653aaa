using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Metrics;

/// <summary>
/// Metric values that are owned by a coordinator's shards. Instruments cannot wait for a shard, so they report the last sample. Our exporters take a new sample
/// before they collect; other listeners see the one that their previous collection started. Thread-safe.
/// </summary>
internal sealed partial class SampleCache<T>(T empty, Func<Task<T>> take, TimeProvider time, ILogger logger)
{
    private static readonly TimeSpan ShelfLife = TimeSpan.FromSeconds(5);

    private volatile Taken _last = new(null, empty);
    private int _running;

    public T Latest
    {
        get
        {
            if (Volatile.Read(ref _running) == 0 && (_last.At is not { } at || time.GetElapsedTime(at) > ShelfLife))
            {
                _ = RefreshInBackgroundAsync();
            }

            return _last.Value;
        }
    }

    public async Task RefreshAsync()
    {
        Interlocked.Increment(ref _running);
        try
        {
            T value = await take().ConfigureAwait(false);
            _last = new(time.GetTimestamp(), value);
        }
        finally
        {
            Interlocked.Decrement(ref _running);
        }
    }

    private async Task RefreshInBackgroundAsync()
    {
        try
        {
            await RefreshAsync().ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            LogFailed(logger, failure);
        }
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "The metrics of groups and transactions could not be updated; the next collection tries again")]
    private static partial void LogFailed(ILogger logger, Exception failure);

    private sealed record Taken(long? At, T Value);
}
