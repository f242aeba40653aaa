using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using System.Text.RegularExpressions;
using Barnabas.Client;
using Barnabas.Client.Clusters;
using Barnabas.Client.Consuming;
using Barnabas.Client.Errors;

namespace Barnabas.Testing.Mocks;

/// <summary>
/// A consumer without a cluster, for testing code that reads. Polls return the records that the test has added for the assigned partitions, and wait
/// for them if there are none. A subscription gets its partitions through <see cref="Rebalance"/>. Thread-safe, so a test can add records while the
/// code under test polls.
/// </summary>
public sealed class MockConsumer<TKey, TValue> : IKafkaConsumer<TKey, TValue>
{
    private readonly Dictionary<TopicPartition, MockPartition<TKey, TValue>> _partitions = [];
    private readonly Queue<Action> _pollTasks = new();
    private readonly Lock _gate = new();

    // Guarded by the lock.
    private ImmutableHashSet<TopicPartition> _assignment = [];
    private ImmutableHashSet<string>? _subscription;
    private IConsumerRebalanceListener? _listener;
    private ImmutableHashSet<TopicPartition>? _next;
    private Exception? _pollException;
    private bool _isWoken;
    private TaskCompletionSource _changed = NewSignal();

    public string GroupId { get; init; } = "mock";

    /// <summary><c>max.poll.records</c></summary>
    public int MaxPollRecords { get; init; } = 500;

    /// <summary><c>auto.offset.reset</c>: earliest, unless the test says otherwise.</summary>
    /// <remarks>With latest, the mock also commits its first position in each partition, as the real consumer does.</remarks>
    public AutoOffsetReset AutoOffsetReset { get; init; } = AutoOffsetReset.Earliest;

    /// <summary>
    /// <c>enable.auto.offset.store</c>. If false, the mock commits the stored offsets at each poll, and when it gives up their partitions. Otherwise it commits
    /// nothing by itself.
    /// </summary>
    public bool EnableAutoOffsetStore { get; init; } = true;

    /// <summary>The clock for the poll timeouts.</summary>
    public TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>How often the application has asked for a rebalance.</summary>
    public int EnforcedRebalances { get; private set; }

    public bool IsClosed { get; private set; }

    public IReadOnlySet<TopicPartition> Assignment => Read(() => _assignment);

    public IReadOnlySet<TopicPartition> Paused => Read(() => _assignment.Where(partition => Of(partition).IsPaused).ToImmutableHashSet());

    public IReadOnlySet<string> Subscription => Read(() => _subscription ?? []);

    public ConsumerGroupMetadata GroupMetadata => new(GroupId);

    /// <summary>Adds a record, which a poll returns when it reaches its offset.</summary>
    public void AddRecord(ConsumerRecord<TKey, TValue> record) => Change(() => Of(record.TopicPartition).Add(record));

    /// <summary>Adds a record after the last one of the partition.</summary>
    public void AddRecord(TopicPartition partition, TKey key, TValue value, long timestamp = 0) => Change(() => Of(partition).Add(new()
    {
        TopicPartition = partition,
        Offset = Of(partition).EndOffset,
        Timestamp = timestamp,
        TimestampType = TimestampType.CreateTime,
        LeaderEpoch = null,
        SerializedKeySize = -1,
        SerializedValueSize = -1,
        Key = key,
        Value = value,
        Headers = [],
    }));

    /// <summary>Assigns exactly these partitions to the subscription. The next poll applies the change and informs the listener.</summary>
    public void Rebalance(IEnumerable<TopicPartition> partitions) => Change(() => _next = [.. partitions]);

    /// <summary>Sets the start and end offsets of a partition, regardless of its records.</summary>
    public void SetOffsets(TopicPartition partition, long beginning, long end) => Change(() => (Of(partition).BeginningOffset, Of(partition).EndOffset) = (beginning, end));

    /// <summary>Makes the next poll, or one that is waiting, throw this exception.</summary>
    public void SetPollException(Exception exception) => Change(() => _pollException = exception);

    /// <summary>Runs an action at the start of a later poll. Each poll runs one, in order.</summary>
    public void SchedulePollTask(Action task) => Change(() => _pollTasks.Enqueue(task));

    public void Subscribe(IReadOnlyCollection<string> topics, IConsumerRebalanceListener? listener = null) => Change(() =>
    {
        ThrowIfClosed();
        if (_subscription is null && !_assignment.IsEmpty)
        {
            throw new InvalidOperationException("The consumer reads partitions of its own choice. Assign none before subscribing.");
        }

        (_subscription, _listener) = ([.. topics], listener);
    });

    /// <summary>Subscribes to a pattern. The rebalances that the test triggers decide which topics match.</summary>
    public void Subscribe(Regex pattern, IConsumerRebalanceListener? listener = null) => Subscribe([pattern.ToString()], listener);

    /// <inheritdoc cref="Subscribe(Regex, IConsumerRebalanceListener?)"/>
    public void SubscribeByBroker(string pattern, IConsumerRebalanceListener? listener = null) => Subscribe([pattern], listener);

    public void Assign(IReadOnlyCollection<TopicPartition> partitions) => Change(() =>
    {
        ThrowIfClosed();
        if (_subscription is not null)
        {
            throw new InvalidOperationException("The consumer is subscribed: partitions are assigned by its group. Unsubscribe first.");
        }

        TakeOver([.. partitions]);
    });

    public Task UnsubscribeAsync(CancellationToken cancellation = default) => LeaveAsync(closes: false);

    public ValueTask<ConsumerRecords<TKey, TValue>> PollAsync(TimeSpan timeout, CancellationToken cancellation = default) => PollAsync(MaxPollRecords, timeout, cancellation);

    /// <summary>As in the real consumer, the position advances with each record.</summary>
    public async IAsyncEnumerable<ConsumerRecord<TKey, TValue>> ReadAllAsync([EnumeratorCancellation] CancellationToken cancellation = default)
    {
        // Yield at most one poll's worth of records, because scheduled tasks run at the next poll.
        int left = 0;
        while (true)
        {
            var records = left > 0 ? await TakeAsync(1, cancellation).ConfigureAwait(false) : [];
            if (records.Count == 0)
            {
                left = MaxPollRecords;
                records = [.. await PollAsync(1, TimeSpan.FromSeconds(1), cancellation).ConfigureAwait(false)];
            }

            foreach (var record in records)
            {
                left--;
                yield return record;
            }
        }
    }

    private async ValueTask<ConsumerRecords<TKey, TValue>> PollAsync(int max, TimeSpan timeout, CancellationToken cancellation)
    {
        Read(() => _pollTasks.TryDequeue(out Action? task) ? task : null)?.Invoke();
        long start = Time.GetTimestamp();
        while (true)
        {
            Task changed = Read(() => _changed.Task);
            var records = await TakeAsync(max, cancellation).ConfigureAwait(false);
            TimeSpan left = timeout == Timeout.InfiniteTimeSpan ? TimeSpan.MaxValue : timeout - Time.GetElapsedTime(start);
            if (records.Count > 0 || left <= TimeSpan.Zero)
            {
                return new(records);
            }

            using var over = new CancellationTokenSource(left.TotalMilliseconds > int.MaxValue ? Timeout.InfiniteTimeSpan : left, Time);
            using var either = CancellationTokenSource.CreateLinkedTokenSource(over.Token, cancellation);
            await changed.WaitAsync(either.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    public bool StoreOffset(ConsumerRecord<TKey, TValue> record) =>
        Store(record.TopicPartition, new OffsetAndMetadata(record.Offset + 1, "", record.LeaderEpoch), isOfRecord: true);

    public bool StoreOffset(TopicPartition partition, OffsetAndMetadata offset) => Store(partition, offset, isOfRecord: false);

    public Task CommitAsync(CancellationToken cancellation = default) => Read(() => CommitAsync(OffsetsToCommit(), cancellation));

    public Task CommitAsync(IReadOnlyDictionary<TopicPartition, OffsetAndMetadata> offsets, CancellationToken cancellation = default)
    {
        Change(() =>
        {
            ThrowIfClosed();
            foreach (var (partition, offset) in offsets)
            {
                Of(partition).Committed = offset;
                Of(partition).Stored = null;
            }

            if (offsets.Count > 0)
            {
                CommitFirstPositions();
            }
        });
        return Task.CompletedTask;
    }

    /// <summary>Calls the callback immediately.</summary>
    public void CommitInBackground(
        IReadOnlyDictionary<TopicPartition, OffsetAndMetadata>? offsets = null, Action<IReadOnlyDictionary<TopicPartition, OffsetAndMetadata>, KafkaException?>? callback = null)
    {
        offsets ??= OffsetsToCommit();
        _ = CommitAsync(offsets);
        callback?.Invoke(offsets, null);
    }

    public Task<IReadOnlyDictionary<TopicPartition, OffsetAndMetadata>> CommittedAsync(IReadOnlyCollection<TopicPartition> partitions, CancellationToken cancellation = default) =>
        Answer<OffsetAndMetadata>(partitions.Where(partition => Of(partition).Committed is not null), partition => Of(partition).Committed!);

    public ValueTask<long> PositionAsync(TopicPartition partition, CancellationToken cancellation = default) => new(Read(() => PositionOf(Assigned(partition))));

    public void Seek(TopicPartition partition, long offset) => Change(() => Assigned(partition).Seek(offset));

    public void Seek(TopicPartition partition, OffsetAndMetadata offset) => Seek(partition, offset.Offset);

    public void SeekToBeginning(IReadOnlyCollection<TopicPartition> partitions) => Change(partitions, static state => state.Reset(state.BeginningOffset));

    public void SeekToEnd(IReadOnlyCollection<TopicPartition> partitions) => Change(partitions, static state => state.Reset(state.EndOffset));

    public void Pause(IReadOnlyCollection<TopicPartition> partitions) => Change(() => partitions.Select(Assigned).ToList().ForEach(static state => state.IsPaused = true));

    public void Resume(IReadOnlyCollection<TopicPartition> partitions) => Change(() => partitions.Select(Assigned).ToList().ForEach(static state => state.IsPaused = false));

    public Task<IReadOnlyDictionary<TopicPartition, OffsetAndTimestamp?>> OffsetsForTimesAsync(IReadOnlyDictionary<TopicPartition, long> timestamps, CancellationToken cancellation = default) =>
        Answer(timestamps.Keys, partition => Of(partition).Records.Find(record => record.Timestamp >= timestamps[partition]) is { } found ? new OffsetAndTimestamp(found.Offset, found.Timestamp) : null);

    public Task<IReadOnlyDictionary<TopicPartition, long>> BeginningOffsetsAsync(IReadOnlyCollection<TopicPartition> partitions, CancellationToken cancellation = default) =>
        Answer(partitions, partition => Of(partition).BeginningOffset);

    public Task<IReadOnlyDictionary<TopicPartition, long>> EndOffsetsAsync(IReadOnlyCollection<TopicPartition> partitions, CancellationToken cancellation = default) =>
        Answer(partitions, partition => Of(partition).EndOffset);

    public long? CurrentLag(TopicPartition partition) => Read(() => Assigned(partition) is { Position: { } position, EndOffset: var end } ? end - position : (long?)null);

    public async Task<TopicView> PartitionsForAsync(string topic, CancellationToken cancellation = default) =>
        (await ListTopicsAsync(cancellation).ConfigureAwait(false)).GetValueOrDefault(topic) ?? MockTopic.Of(topic, 0);

    /// <summary>Lists the topics of all partitions that the test or the application has named.</summary>
    public Task<ImmutableDictionary<string, TopicView>> ListTopicsAsync(CancellationToken cancellation = default) => Task.FromResult(Read(() => _partitions.Keys
        .GroupBy(static partition => partition.Topic).ToImmutableDictionary(static topic => topic.Key, static topic => MockTopic.Of(topic.Key, topic.Max(static partition => partition.Partition) + 1))));

    public void EnforceRebalance(string? reason = null) => EnforcedRebalances++;

    public void Wakeup() => Change(() => _isWoken = true);

    public Task CloseAsync(TimeSpan timeout) => CloseAsync(new CloseOptions());

    public Task CloseAsync(CloseOptions options) => LeaveAsync(closes: true);

    public async ValueTask DisposeAsync() => await CloseAsync(new CloseOptions()).ConfigureAwait(false);

    private async Task LeaveAsync(bool closes)
    {
        if (_listener is { } listener && Assignment is { Count: > 0 } all)
        {
            await listener.OnPartitionsRevokedAsync([.. all]).ConfigureAwait(false);
        }

        Change(() =>
        {
            IsClosed |= closes;
            (_subscription, _listener, _next) = (null, null, null);
            TakeOver([]);
        });
    }

    private async ValueTask<List<ConsumerRecord<TKey, TValue>>> TakeAsync(int max, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        ThrowIfAsked();
        await RebalanceAsync().ConfigureAwait(false);
        return Read(() => Take(max));
    }

    private static TaskCompletionSource NewSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    private void ThrowIfClosed() => ObjectDisposedException.ThrowIf(IsClosed, this);

    private T Read<T>(Func<T> read)
    {
        lock (_gate)
        {
            return read();
        }
    }

    private void Change(Action change)
    {
        TaskCompletionSource changed;
        lock (_gate)
        {
            change();
            changed = _changed;
            _changed = NewSignal();
        }

        changed.SetResult();
    }

    /// <summary>Changes these partitions, or all assigned ones if none are named.</summary>
    private void Change(IReadOnlyCollection<TopicPartition> partitions, Action<MockPartition<TKey, TValue>> change) =>
        Change(() => (partitions.Count == 0 ? _assignment : partitions).Select(Assigned).ToList().ForEach(change));

    private Task<IReadOnlyDictionary<TopicPartition, T>> Answer<T>(IEnumerable<TopicPartition> partitions, Func<TopicPartition, T> answer) =>
        Task.FromResult(Read(() => (IReadOnlyDictionary<TopicPartition, T>)partitions.Distinct().ToDictionary(static partition => partition, answer)));

    private bool Store(TopicPartition partition, OffsetAndMetadata offset, bool isOfRecord)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(offset.Offset);
        if (EnableAutoOffsetStore)
        {
            throw new InvalidOperationException("StoreOffset needs EnableAutoOffsetStore = false, or commits would also cover records that are not stored.");
        }

        lock (_gate)
        {
            if (!_assignment.Contains(partition) || (isOfRecord && !(offset.Offset <= Of(partition).Position)))
            {
                return false;
            }

            Of(partition).Stored = offset;
            return true;
        }
    }

    private Dictionary<TopicPartition, OffsetAndMetadata> OffsetsToCommit() => EnableAutoOffsetStore ? Positions() : StoredOffsets();

    private Dictionary<TopicPartition, OffsetAndMetadata> StoredOffsets() => Read(() => _assignment.Where(partition => Of(partition).Stored is not null)
        .ToDictionary(static partition => partition, partition => Of(partition).Stored!));

    private Dictionary<TopicPartition, OffsetAndMetadata> Positions() => Read(() => _assignment.Where(partition => Of(partition).Position is not null)
        .ToDictionary(static partition => partition, partition => new OffsetAndMetadata(Of(partition).Position!.Value)));

    /// <summary>Finds or creates a partition. This and the following methods require the lock.</summary>
    private MockPartition<TKey, TValue> Of(TopicPartition partition) => _partitions.TryGetValue(partition, out var known) ? known : _partitions[partition] = new();

    private MockPartition<TKey, TValue> Assigned(TopicPartition partition) =>
        _assignment.Contains(partition) ? Of(partition) : throw new InvalidOperationException($"Partition {partition} is not assigned to this consumer.");

    private long PositionOf(MockPartition<TKey, TValue> state)
    {
        if (state.Position is null && state.Committed is null && AutoOffsetReset.IsNone)
        {
            throw new NoOffsetException(_assignment.Where(partition => Of(partition) == state).ToDictionary(static partition => partition, static _ => (long?)null));
        }

        state.Position ??= state.Committed?.Offset ?? (AutoOffsetReset == AutoOffsetReset.Latest ? state.EndOffset : state.BeginningOffset);
        return state.Position.Value;
    }

    private List<ConsumerRecord<TKey, TValue>> Take(int max)
    {
        foreach (TopicPartition partition in _assignment)
        {
            Of(partition).CommitStored();
        }

        List<ConsumerRecord<TKey, TValue>> records = [];
        foreach (MockPartition<TKey, TValue> state in _assignment.Select(Of).Where(static state => !state.IsPaused))
        {
            PositionOf(state);
            records.AddRange(state.Take(max - records.Count));
        }

        if (!EnableAutoOffsetStore && (_subscription is not null || StoredOffsets().Count > 0))
        {
            CommitFirstPositions();
        }

        return records;
    }

    private void CommitFirstPositions()
    {
        if (AutoOffsetReset != AutoOffsetReset.Earliest && !AutoOffsetReset.IsNone)
        {
            foreach (TopicPartition partition in _assignment)
            {
                Of(partition).CommitFirstPosition();
            }
        }
    }

    private void TakeOver(ImmutableHashSet<TopicPartition> assignment)
    {
        foreach (TopicPartition gone in _assignment.Except(assignment))
        {
            Of(gone).CommitStored();
            Of(gone).Stored = null;
            (Of(gone).Position, Of(gone).IsPaused) = (null, false);
        }

        _assignment = assignment;
    }

    private void ThrowIfAsked()
    {
        lock (_gate)
        {
            ThrowIfClosed();
            if (_isWoken)
            {
                _isWoken = false;
                throw new WakeupException();
            }

            if (_pollException is { } exception)
            {
                _pollException = null;
                throw exception;
            }

            if (_subscription is null && _assignment.IsEmpty)
            {
                throw new InvalidOperationException("The consumer reads nothing: subscribe to topics, or assign partitions, before polling.");
            }
        }
    }

    /// <summary>Applies a rebalance in the order of the real consumer: first the revoked partitions, then the new ones.</summary>
    private async Task RebalanceAsync()
    {
        var (next, before, listener) = Read(() => (_next, _assignment, _listener));
        if (next is null)
        {
            return;
        }

        if (listener is not null && !before.IsSubsetOf(next))
        {
            await listener.OnPartitionsRevokedAsync([.. before.Except(next)]).ConfigureAwait(false);
        }

        Change(() =>
        {
            _next = null;
            TakeOver(next);
        });
        if (listener is not null)
        {
            await listener.OnPartitionsAssignedAsync([.. next.Except(before)]).ConfigureAwait(false);
        }
    }
}
