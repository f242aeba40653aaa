using Barnabas.Broker.Background;

namespace Barnabas.Broker.Metrics;

/// <summary>
/// Metric values that are owned by a coordinator's shards. Instruments cannot wait for a shard, so they report the last sample. Our exporters take a new sample
/// before they collect; other listeners see the one that their previous collection started. Thread-safe.
/// </summary>
internal sealed class SampleCache<T>(T empty, Func<Task<T>> take, NodeTasks tasks)
{
    private static readonly TimeSpan ShelfLife = TimeSpan.FromSeconds(5);

    private readonly Lock _gate = new();
    private volatile Taken _last = new(null, empty);
    private int _running;

    /// <summary>Gets each sample once it has been replaced and no <see cref="Read"/> has it, so that the next sample can use its arrays.</summary>
    public Action<T>? Retire { get; init; }

    /// <summary>Use <see cref="Read"/> for the parts of a sample that <see cref="Retire"/> takes back.</summary>
    public T Latest
    {
        get
        {
            RenewIfStale();
            return _last.Value;
        }
    }

    /// <summary>Enumerates items of the latest sample, which is not retired meanwhile.</summary>
    public IEnumerable<TItem> Read<TItem>(Func<T, IEnumerable<TItem>> select)
    {
        RenewIfStale();
        Taken read;
        lock (_gate)
        {
            read = _last;
            read.Holders++;
        }

        try
        {
            foreach (TItem item in select(read.Value))
            {
                yield return item;
            }
        }
        finally
        {
            Release(read);
        }
    }

    public Task RefreshAsync() => SampleAsync(take);

    private void RenewIfStale()
    {
        if (Volatile.Read(ref _running) == 0 && (_last.At is not { } at || tasks.Time.GetElapsedTime(at) > ShelfLife))
        {
            tasks.Start("sampling the coordinators for metrics", () => SampleAsync(() => tasks.UntilStopping(take())));
        }
    }

    private async Task SampleAsync(Func<Task<T>> sample)
    {
        Interlocked.Increment(ref _running);
        try
        {
            T value = await sample().ConfigureAwait(false);
            Taken replaced;
            lock (_gate)
            {
                replaced = _last;
                _last = new Taken(tasks.Time.GetTimestamp(), value);
            }

            Release(replaced);
        }
        finally
        {
            Interlocked.Decrement(ref _running);
        }
    }

    private void Release(Taken sample)
    {
        lock (_gate)
        {
            if (--sample.Holders == 0)
            {
                Retire?.Invoke(sample.Value);
            }
        }
    }

    private sealed record Taken(long? At, T Value)
    {
        /// <summary>Its readers, and the cache while it is the latest sample. Guarded by the lock.</summary>
        public int Holders { get; set; } = 1;
    }
}
