using Barnabas.Memory;

namespace Barnabas.Storage.Context;

/// <summary>Counts the producers that all logs of a node remember, once for each log. Thread-safe.</summary>
internal sealed class ProducerCounts(MemoryBudget memory)
{
    public const long BytesPerProducer = 256;

    /// <summary>By default, clients give a batch up after two to five minutes.</summary>
    public static readonly TimeSpan LongIdle = TimeSpan.FromMinutes(15);

    private const int ReportsUpToCeiling = 64;

    private long _total;
    private long _unreported;
    private long _evicted;

    /// <summary>Raised under a log's append lock whenever the total has grown noticeably.</summary>
    public event Action? Grown;

    /// <summary>Above this total, a log that grows evicts by itself. The node normally does so before, and chooses better.</summary>
    public long Ceiling { get; } = memory.LimitOf(BudgetPool.State) / BytesPerProducer;

    /// <summary>Includes the producers of deleted logs until the node sets it.</summary>
    public long Total { get => Volatile.Read(ref _total); set => Volatile.Write(ref _total, value); }

    public long Evicted => Volatile.Read(ref _evicted);

    public void OnAdded(int count)
    {
        Interlocked.Add(ref _total, count);
        if (Interlocked.Add(ref _unreported, count) > Ceiling / ReportsUpToCeiling)
        {
            Volatile.Write(ref _unreported, 0);
            Grown?.Invoke();
        }
    }

    public void OnRemoved(int count) => Interlocked.Add(ref _total, -count);

    public void OnEvicted(int count)
    {
        OnRemoved(count);
        Interlocked.Add(ref _evicted, count);
    }
}
