using System.Collections.Immutable;
using Barnabas.Client;
using Barnabas.Client.Clusters;
using Barnabas.Client.Consuming;
using Barnabas.Client.Errors;
using Barnabas.Client.Producing;
using Barnabas.Client.Producing.Transactions;
using Barnabas.Client.Records;
using Barnabas.Protocol.Errors;

namespace Barnabas.Testing.Mocks;

/// <summary>
/// A producer without a cluster, for testing code that sends. It keeps the records it receives. Sends succeed immediately, or complete when the test calls
/// <see cref="CompleteNext"/> or <see cref="ErrorNext"/>. Nothing is serialized. Transactions work without a <c>transactional.id</c>. Thread-safe.
/// </summary>
/// <param name="autoComplete">Whether sends succeed immediately.</param>
public sealed class MockProducer<TKey, TValue>(bool autoComplete = true) : IKafkaProducer<TKey, TValue>
{
    private readonly List<ProducerRecord<TKey, TValue>> _history = [];
    private readonly Queue<Pending> _pending = new();
    private readonly Dictionary<TopicPartition, long> _ends = [];
    private readonly Lock _gate = new();
    private readonly List<ProducerRecord<TKey, TValue>> _committed = [];
    private readonly Dictionary<TopicPartition, OffsetAndMetadata> _offsets = [];
    private Dictionary<TopicPartition, OffsetAndMetadata>? _openOffsets;
    private int _begun;
    private KafkaException? _unnoticed;

    /// <summary>Chooses the partition of a record that does not name one. If null, it is 0.</summary>
    public Func<ProducerRecord<TKey, TValue>, int>? Partitioner { get; init; }

    /// <summary>The number of partitions that <see cref="PartitionsForAsync"/> reports for every topic.</summary>
    public int PartitionCount { get; init; } = 1;

    /// <summary>While this is set, sends throw it and do not accept the record.</summary>
    public Exception? SendException { get; set; }

    /// <summary>While this is set, flushes throw it.</summary>
    public Exception? FlushException { get; set; }

    public bool IsClosed { get; private set; }

    /// <summary>Every record that was sent, in order and whatever its outcome.</summary>
    public IReadOnlyList<ProducerRecord<TKey, TValue>> History
    {
        get
        {
            lock (_gate)
            {
                return [.. _history];
            }
        }
    }

    /// <summary>The records of committed transactions, in the order of the sends.</summary>
    public IReadOnlyList<ProducerRecord<TKey, TValue>> Committed
    {
        get
        {
            lock (_gate)
            {
                return [.. _committed];
            }
        }
    }

    /// <summary>The offsets that were sent in committed transactions.</summary>
    public IReadOnlyDictionary<TopicPartition, OffsetAndMetadata> CommittedOffsets
    {
        get
        {
            lock (_gate)
            {
                return _offsets.ToImmutableDictionary();
            }
        }
    }

    /// <summary>While this is set, commits throw it. The transaction stays open, so it has to be aborted.</summary>
    public Exception? CommitException { get; set; }

    /// <summary>The number of pending sends.</summary>
    public int PendingCount
    {
        get
        {
            lock (_gate)
            {
                return _pending.Count;
            }
        }
    }

    /// <summary>Completes the oldest pending send. Returns false if there is none.</summary>
    public bool CompleteNext() => EndNext(null);

    /// <summary>Fails the oldest pending send. Returns false if there is none.</summary>
    public bool ErrorNext(KafkaException error) => EndNext(error);

    /// <summary>Forgets all records and pending sends.</summary>
    public void Clear()
    {
        lock (_gate)
        {
            _history.Clear();
            _pending.Clear();
            _committed.Clear();
            _offsets.Clear();
            _begun = 0;
            _unnoticed = null;
        }
    }

    public Task<RecordMetadata> SendAsync(ProducerRecord<TKey, TValue> record, CancellationToken cancellation = default)
    {
        if (cancellation.IsCancellationRequested)
        {
            return Task.FromCanceled<RecordMetadata>(cancellation);
        }

        var delivery = new TaskCompletionSource<RecordMetadata>(TaskCreationOptions.RunContinuationsAsynchronously);
        try
        {
            Send(record, (metadata, error) => _ = error is null ? delivery.TrySetResult(metadata) : delivery.TrySetException(error));
        }
        catch (Exception e)
        {
            return Task.FromException<RecordMetadata>(e);
        }

        return delivery.Task.WaitAsync(cancellation);
    }

    public void Send(ProducerRecord<TKey, TValue> record, DeliveryCallback? callback = null)
    {
        lock (_gate)
        {
            ThrowIfClosed();
            if (SendException is { } refusal)
            {
                throw refusal;
            }

            if (record.Timestamp < 0)
            {
                throw new KafkaException(ErrorCode.InvalidTimestamp, $"The record for {record.Topic} has the timestamp {record.Timestamp}: it must be 0 or more, or null for the time of the send.");
            }

            _history.Add(record);
            _pending.Enqueue(new(new(record.Topic, record.Partition ?? Partitioner?.Invoke(record) ?? 0), record.Timestamp ?? -1, callback));
        }

        if (autoComplete)
        {
            CompleteNext();
        }
    }

    /// <summary>Completes all pending sends. As in the real producer, it throws the failure of a send without a callback.</summary>
    public Task FlushAsync(CancellationToken cancellation = default)
    {
        if (FlushException is { } failure)
        {
            return Task.FromException(failure);
        }

        while (CompleteNext())
        {
            // Continue with the next send.
        }

        return Interlocked.Exchange(ref _unnoticed, null) is { } unnoticed ? Task.FromException(unnoticed) : Task.CompletedTask;
    }

    public Task InitTransactionsAsync(CancellationToken cancellation = default) => Task.CompletedTask;

    public ProducerTransaction BeginTransaction()
    {
        lock (_gate)
        {
            ThrowIfClosed();
            if (_openOffsets is not null)
            {
                throw new InvalidOperationException("A transaction is open already.");
            }

            (_openOffsets, _begun) = ([], _history.Count);
            var offsets = _openOffsets;
            return new(this) { Phase = () => PhaseOf(offsets) };
        }
    }

    public Task SendOffsetsToTransactionAsync(IReadOnlyDictionary<TopicPartition, OffsetAndMetadata> offsets, ConsumerGroupMetadata group, CancellationToken cancellation = default)
    {
        lock (_gate)
        {
            foreach (var (partition, offset) in offsets)
            {
                RequireTransaction()[partition] = offset;
            }
        }

        return Task.CompletedTask;
    }

    public async Task CommitTransactionAsync(CancellationToken cancellation = default)
    {
        await FlushAsync(cancellation).ConfigureAwait(false);
        lock (_gate)
        {
            var offsets = RequireTransaction();
            if (CommitException is { } failure)
            {
                throw failure;
            }

            _committed.AddRange(_history.Skip(_begun));
            foreach (var (partition, offset) in offsets)
            {
                _offsets[partition] = offset;
            }

            _openOffsets = null;
        }
    }

    public Task AbortTransactionAsync(CancellationToken cancellation = default)
    {
        lock (_gate)
        {
            RequireTransaction();
            _openOffsets = null;
            _unnoticed = null;
        }

        return Task.CompletedTask;
    }

    public Task<ImmutableArray<PartitionView>> PartitionsForAsync(string topic, CancellationToken cancellation = default)
    {
        ThrowIfClosed();
        return Task.FromResult(MockTopic.Of(topic, PartitionCount).Partitions);
    }

    public Task CloseAsync(TimeSpan timeout)
    {
        IsClosed = true;
        return FlushAsync();
    }

    public async ValueTask DisposeAsync() => await CloseAsync(Timeout.InfiniteTimeSpan).ConfigureAwait(false);

    private Dictionary<TopicPartition, OffsetAndMetadata> RequireTransaction() => _openOffsets ?? throw new InvalidOperationException("No transaction is open: call BeginTransaction first.");

    /// <summary>Each transaction has its own dictionary of offsets, which identifies it.</summary>
    private TransactionPhase PhaseOf(Dictionary<TopicPartition, OffsetAndMetadata> offsets)
    {
        lock (_gate)
        {
            return offsets == _openOffsets ? TransactionPhase.Open : TransactionPhase.Ready;
        }
    }

    private void ThrowIfClosed()
    {
        if (IsClosed)
        {
            throw new KafkaException(ErrorCode.UnknownServerError, "The producer is closed.");
        }
    }

    private bool EndNext(KafkaException? error)
    {
        Pending? next;
        long offset = RecordMetadata.UnknownOffset;
        lock (_gate)
        {
            if (!_pending.TryDequeue(out next))
            {
                return false;
            }

            if (error is null)
            {
                offset = _ends.GetValueOrDefault(next.Partition);
                _ends[next.Partition] = offset + 1;
            }
            else if (next.Callback is null)
            {
                _unnoticed ??= error;
            }
        }

        // Called outside the lock, because the application may send again.
        next.Callback?.Invoke(new(next.Partition, offset, next.Timestamp, -1, -1), error);
        return true;
    }

    private sealed record Pending(TopicPartition Partition, long Timestamp, DeliveryCallback? Callback);
}
