using Barnabas.Client.Clusters;
using Barnabas.Client.Producing.Partitioning;
using Barnabas.Client.Producing.Sending;
using Barnabas.Protocol.Records;

namespace Barnabas.Client.Producing.Accumulating;

/// <summary>The producer's state for a topic that it sends to. Thread-safe.</summary>
internal sealed class TopicQueues(string name, RecordAccumulator accumulator, BatchTarget target, Random random, long nowMs)
{
    private readonly Lock _gate = new();
    private volatile PartitionQueue[] _partitions = [];
    private volatile Known? _known;
    private int _waiting;
    private int _withoutMetadata;
    private Task _lastReport = Task.CompletedTask;
    private int _batches;
    private int _countedQueues;
    private long _lastUsedMs = nowMs;

    public string Name { get; } = name;

    public BatchTarget Target { get; } = target;

    /// <summary>Used only by the producer's loop.</summary>
    public BatchGrowth Growth { get; } = new();

    /// <summary>Replaces the producer's <c>compression.type</c>. Set before the records are appended.</summary>
    public CompressionCodec? Codec { get; set; }

    public StickyPartition Sticky { get; } = new(target, random);

    /// <summary>Held by one send at a time among those that cannot append immediately, in the order of the calls.</summary>
    public SemaphoreSlim Turn { get; } = new(1);

    /// <summary>Whether sends are waiting. If so, later ones have to queue behind them.</summary>
    public bool HasWaiting => Volatile.Read(ref _waiting) > 0;

    /// <summary>Whether one of the waiting sends found no metadata for its partition when it was queued.</summary>
    public bool HasWaitingWithoutMetadata => Volatile.Read(ref _withoutMetadata) > 0;

    /// <summary>
    /// Completes when every queued <c>Send</c> whose caller has returned is in the buffer, or has passed its failure to the
    /// producer's loop. Each of them waits for the previous one, which keeps their callbacks in order.
    /// </summary>
    public Task LastReport => Volatile.Read(ref _lastReport);

    public PartitionQueue[] Partitions => _partitions;

    /// <summary>Counts a new batch for the topic.</summary>
    public void OnBatchStarted(long nowMs)
    {
        Volatile.Write(ref _lastUsedMs, nowMs);
        Interlocked.Increment(ref _batches);
        CountQueues(_partitions.Length);
    }

    public void OnBatchReturned() => Interlocked.Decrement(ref _batches);

    /// <summary>Whether the topic has neither batches nor waiting sends, and its last batch was started before <paramref name="ms"/>.</summary>
    public bool IsUnusedSince(long ms) => Volatile.Read(ref _batches) == 0 && !HasWaiting && Volatile.Read(ref _lastUsedMs) < ms;

    /// <summary>
    /// Gives up what an idle topic does not need: its metadata, its share of the buffer, and the room in its queues. The
    /// sequence numbers stay, because the brokers would take a batch that starts again at 0 for a duplicate.
    /// </summary>
    public void Shrink()
    {
        _known = null;
        Sticky.Load = null;
        CountQueues(0);
        foreach (PartitionQueue queue in _partitions)
        {
            queue.Shrink();
        }
    }

    /// <summary>Updates the estimate of how well the topic's records compress.</summary>
    public void OnCompressed(int recordBytes, int encodedBytes) => Target.Learn(recordBytes, encodedBytes, accumulator.FairBytes);

    public void BeginWait(bool lacksMetadata = false)
    {
        Interlocked.Add(ref _withoutMetadata, lacksMetadata ? 1 : 0);
        Interlocked.Increment(ref _waiting);
    }

    public void EndWait(bool lackedMetadata = false)
    {
        Interlocked.Add(ref _withoutMetadata, lackedMetadata ? -1 : 0);
        Interlocked.Decrement(ref _waiting);
    }

    /// <summary>Replaces <see cref="LastReport"/>, and returns the previous one.</summary>
    public Task ExchangeLastReport(Task next) => Interlocked.Exchange(ref _lastReport, next);

    /// <summary>Returns the topic's metadata in a view; null if the view has no partitions for it. The result is cached for the view.</summary>
    public TopicView? Find(ClusterView view)
    {
        Known? known = _known;
        if (known is null || known.ViewVersion != view.Version)
        {
            _known = known = new(view.Version, view.FindTopic(Name) is { Partitions.IsEmpty: false } topic ? topic : null);
        }

        return known.Topic;
    }

    public PartitionQueue Queue(int partition)
    {
        PartitionQueue[] partitions = _partitions;
        return partition < partitions.Length ? partitions[partition] : Grow(partition);
    }

    private void CountQueues(int count)
    {
        if (Volatile.Read(ref _countedQueues) != count)
        {
            accumulator.AddQueuesInUse(count - Interlocked.Exchange(ref _countedQueues, count));
        }
    }

    private PartitionQueue Grow(int partition)
    {
        lock (_gate)
        {
            PartitionQueue[] partitions = _partitions;
            if (partition >= partitions.Length)
            {
                int known = partitions.Length;
                Array.Resize(ref partitions, partition + 1);
                for (int i = known; i <= partition; i++)
                {
                    partitions[i] = new(this, i, accumulator);
                }

                _partitions = partitions;
            }

            return partitions[partition];
        }
    }

    /// <summary>Does not hold the view, or each quiet topic would keep its own copy of all topics alive.</summary>
    private sealed record Known(long ViewVersion, TopicView? Topic);
}
