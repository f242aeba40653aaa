using System.Collections.Concurrent;
using Barnabas.Client.Clusters;
using Barnabas.Client.Errors;
using Barnabas.Client.Producing.Partitioning;
using Barnabas.Client.Records;
using Barnabas.Client.Telemetry;
using Barnabas.Network.Frames;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Records;

namespace Barnabas.Client.Producing.Accumulating;

/// <summary>
/// Collects unsent records into batches by partition, within <c>buffer.memory</c>. Any thread appends; the producer's loop takes the batches. Thread-safe.
/// </summary>
internal sealed class RecordAccumulator
{
    /// <summary>
    /// The maximum number of bytes that a record takes besides key, value and headers: for its length, attributes, and the deltas of timestamp and offset.
    /// </summary>
    private const int RecordOverhead = Varint.MaxBytes32 + 1 + Varint.MaxBytes64 + Varint.MaxBytes32;

    private const int BatchesOfEach = 4;

    private readonly ProducerOptions _options;
    private readonly Random _random;
    private readonly Func<long> _nowMs;
    private readonly Action _wake;
    private readonly FramePool _buffers;
    private readonly AdaptiveLinger? _linger;
    private readonly ConcurrentDictionary<string, TopicQueues> _topics = new(StringComparer.Ordinal);
    private readonly ConcurrentQueue<PartitionQueue> _listed = new();
    private readonly Stack<ProducerBatch> _unused = new();
    private readonly Lock _gate = new();
    private TopicQueues? _lastTopic;
    private int _queues;
    private volatile bool _isClosed;

    /// <param name="options">The producer's settings.</param>
    /// <param name="random">For the choice of partitions; the accumulator owns it from here on.</param>
    /// <param name="nowMs">A monotonic clock in milliseconds.</param>
    /// <param name="wake">Called when there is work for the producer's loop.</param>
    public RecordAccumulator(ProducerOptions options, Random random, Func<long> nowMs, Action wake)
    {
        _options = options;
        _random = random;
        _nowMs = nowMs;
        _wake = wake;
        _buffers = new(options.BufferMemory);
        Memory = new(options.BufferMemory);

        // A test's clock may stand still, and a lingering record would then never leave.
        _linger = options.Time == TimeProvider.System ? new AdaptiveLinger(options.EffectiveLingerMs, nowMs) : null;
    }

    public BufferMemory Memory { get; }

    public IEnumerable<TopicQueues> Topics => _topics.Values;

    /// <summary>The largest batch in bytes for which every partition in use can still have several in memory.</summary>
    public long FairBytes => Memory.TotalBytes / BatchesOfEach / Math.Max(1, Volatile.Read(ref _queues));

    public static KafkaException Closed() => new(ErrorCode.UnknownServerError, "The producer is closed.");

    public TopicQueues Topic(string name)
    {
        TopicQueues? last = _lastTopic;
        if (last is not null && string.Equals(last.Name, name, StringComparison.Ordinal))
        {
            return last;
        }

        if (!_topics.TryGetValue(name, out TopicQueues? topic))
        {
            topic = _topics.GetOrAdd(name, Make);
        }

        return _lastTopic = topic;
    }

    /// <summary>Shrinks a topic that nothing has been sent to for <c>metadata.max.idle.ms</c>; returns false if it is in use.</summary>
    public bool ShrinkIfIdle(string topic)
    {
        if (_topics.TryGetValue(topic, out TopicQueues? queues) && !queues.IsUnusedSince(_nowMs() - _options.MetadataMaxIdleMs))
        {
            return false;
        }

        queues?.Shrink();
        return true;
    }

    /// <summary>Returns the maximum size in bytes of a batch that holds only this record.</summary>
    public static int SizeAlone(RecordScratch record) => checked(RecordBatchHeader.Size + RecordOverhead + record.TailSize);

    /// <summary>
    /// Appends a record to <paramref name="partition"/>, which may be <see cref="IPartitioner.Any"/>. <paramref name="reserved"/> is the number of bytes that
    /// the caller has reserved for a new batch; it is set to 0 if they are used.
    /// </summary>
    /// <returns>False if there was not enough buffer memory.</returns>
    public bool TryAppend(RecordScratch record, object? receiver, TopicQueues topic, TopicView view, int partition, ref int reserved)
    {
        if (_isClosed)
        {
            throw Closed();
        }

        if (partition != IPartitioner.Any)
        {
            return topic.Queue(partition).Append(record, receiver, null, view, ref reserved) == AppendOutcome.Appended;
        }

        while (true)
        {
            AppendOutcome outcome = topic.Queue(topic.Sticky.Current(view)).Append(record, receiver, topic.Sticky, view, ref reserved);
            if (outcome != AppendOutcome.MovesOn)
            {
                return outcome == AppendOutcome.Appended;
            }
        }
    }

    /// <summary>Returns how many bytes to reserve for a batch that starts with this record.</summary>
    public static int BatchBytes(RecordScratch record, TopicQueues topic) => Math.Max(topic.Target.Bytes, SizeAlone(record));

    /// <summary>Creates a batch for a queue whose lock the caller holds; returns null if there is not enough memory.</summary>
    public ProducerBatch? TryOpen(PartitionQueue queue, RecordScratch record, ref int reserved)
    {
        int bytes = BatchBytes(record, queue.Topic);
        if (reserved < bytes && !Memory.TryReserve(bytes - reserved))
        {
            return null;
        }

        bytes = Math.Max(bytes, reserved);
        reserved = 0;
        ProducerBatch batch = Rent();
        batch.Start(queue, _buffers.Rent(bytes), bytes, bytes, record.QueuedMs ?? _nowMs());
        return batch;
    }

    /// <summary>Returns an empty batch. The caller starts it, and finally passes it to <see cref="Return"/>.</summary>
    public ProducerBatch Rent()
    {
        lock (_gate)
        {
            return _unused.TryPop(out ProducerBatch? batch) ? batch : new();
        }
    }

    /// <summary>Replaces closed batches of one partition by a single one, whose records take at most <paramref name="bytes"/>.</summary>
    public ProducerBatch Join(ReadOnlySpan<ProducerBatch> batches, int bytes)
    {
        ProducerBatch joined = Rent();
        joined.Start(batches[0].Queue, _buffers.Rent(bytes), bytes, 0, batches[0].CreatedMs);
        foreach (ProducerBatch batch in batches)
        {
            joined.Absorb(batch);
            Return(batch);
        }

        joined.Close();
        return joined;
    }

    /// <summary>
    /// Called once for each appended record. Returns whether it should leave without lingering: a caller waits for the
    /// outcome and has not asked for a linger time, and lingering does not pay.
    /// </summary>
    public bool OnAppended(object? receiver) =>
        !_options.IsLingerSet
        && receiver is TaskCompletionSource<RecordMetadata> or TracedSend { Receiver: TaskCompletionSource<RecordMetadata> }
        && _linger?.OnRecord() != true;

    public byte[] RentBuffer(int size) => _buffers.Rent(size);

    /// <summary>Takes back a completed batch, for reuse.</summary>
    /// <returns>The bytes that were reserved for the batch; the caller must release them.</returns>
    public int Return(ProducerBatch batch)
    {
        int reserved = batch.ReservedBytes;
        _buffers.Return(batch.Release());
        lock (_gate)
        {
            _unused.Push(batch);
        }

        return reserved;
    }

    /// <summary>Notifies the producer's loop that a queue has batches again. Called under the queue's lock.</summary>
    public void List(PartitionQueue queue) => _listed.Enqueue(queue);

    public bool TryTakeListed([System.Diagnostics.CodeAnalysis.NotNullWhen(true)] out PartitionQueue? queue) => _listed.TryDequeue(out queue);

    public void AddQueuesInUse(int count) => Interlocked.Add(ref _queues, count);

    public void Wake() => _wake();

    public bool IsClosed => _isClosed;

    /// <summary>Rejects all further records; those already here stay.</summary>
    public void Close() => _isClosed = true;

    private TopicQueues Make(string name)
    {
        lock (_gate)
        {
            return new(name, this, new(_options.EffectiveBatchSize), new Random(_random.Next()), _nowMs());
        }
    }
}
