using Barnabas.Broker.Background;

namespace Barnabas.Broker.Metrics;

/// <summary>
/// Metric values that are owned by a coordinator's shards. Instruments cannot wait for a shard, so they report the last sample. Our exporters take a new sample
/// before they collect; other listeners see the one that their previous collection started. Thread-safe.
/// </summary>
internal sealed class SampleCache<T>(T empty, Func<Task<T>> take, NodeTasks tasks)
{
    private static readonly TimeSpan ShelfLife = TimeSpan.FromSeconds(5);

    private volatile Taken _last = new(null, empty);
    private int _running;

    public T Latest
    {
        get
        {
            if (Volatile.Read(ref _running) == 0 && (_last.At is not { } at || tasks.Time.GetElapsedTime(at) > ShelfLife))
            {
                tasks.Start("sampling the coordinators for metrics", () => SampleAsync(() => tasks.UntilStopping(take())));
            }

            return _last.Value;
        }
    }

    public Task RefreshAsync() => SampleAsync(take);

    private async Task SampleAsync(Func<Task<T>> sample)
    {
        Interlocked.Increment(ref _running);
        try
        {
            T value = await sample().ConfigureAwait(false);
            _last = new(tasks.Time.GetTimestamp(), value);
        }
        finally
        {
            Interlocked.Decrement(ref _running);
        }
    }

    private sealed record Taken(long? At, T Value);
}
