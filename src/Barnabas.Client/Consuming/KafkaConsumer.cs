using System.Collections.Immutable;
using System.Text.RegularExpressions;
using Barnabas.Client.Clusters;
using Barnabas.Client.Configuration;
using Barnabas.Client.Consuming.Fetching;
using Barnabas.Client.Consuming.Groups;
using Barnabas.Client.Consuming.Offsets;
using Barnabas.Client.Consuming.Positions;
using Barnabas.Client.Errors;
using Barnabas.Client.Telemetry;
using Barnabas.Network.Brokers;
using Microsoft.Extensions.Logging;

namespace Barnabas.Client.Consuming;

/// <summary>
/// The consumer. The application's thread owns it, one call at a time. A background loop finds positions and fetches ahead, so that a poll usually finds its
/// records in memory.
/// </summary>
public sealed class KafkaConsumer<TKey, TValue> : IKafkaConsumer<TKey, TValue>
{
    private readonly ConsumerOptions _options;
    private readonly ClusterClient _cluster;
    private readonly Assignment _assignment = new();
    private readonly AssignmentControl _control;
    private readonly FetchMachine _fetches;
    private readonly PositionMachine _positions;
    private readonly OffsetLookups _offsets;
    private readonly CommittedOffsets _committed;
    private readonly BackgroundCommits _commits;
    private readonly StoredOffsets _stored;
    private readonly FirstCommits _firstCommits;
    private readonly AutoCommit _autoCommit;
    private readonly GroupParticipation _group;
    private readonly PartitionHandover _handover;
    private readonly ConsumerLoop _loop;
    private readonly RecordReader<TKey, TValue> _reader;
    private readonly RecordSource<TKey, TValue> _records;
    private readonly TopicLister _topics;
    private readonly LoopSignal _poll;
    private readonly CallInterrupts _wakeups;
    private readonly ConcurrentUseGuard _user = new();
    private readonly ConsumerTelemetry _telemetry;
    private readonly ConsumerMetrics _metrics;
    private readonly MetricsPusher _pusher;
    private readonly ILogger _logger;

    /// <summary>Creates a consumer. Call <c>Subscribe</c> or <see cref="Assign"/> before the first poll.</summary>
    /// <exception cref="ClientConfigurationException">An option cannot be used.</exception>
    public KafkaConsumer(ConsumerOptions options)
    {
        bool hasOwnPolicy = options.ResetPolicy is null;
        ResetPolicy resets = options.ResetPolicy ?? new(options.ChosenReset);
        options = options with { ResetPolicy = resets, ClientId = DefaultClientId.OfConsumer(options) };
        _options = options;
        _logger = options.Logging.CreateLogger<KafkaConsumer<TKey, TValue>>();
        ConsumerTable.Table.Start(options, _logger);
        ConsumerOptionRules.Check(options);
        var interceptors = new ConsumerInterceptors<TKey, TValue>(options.Interceptors, _logger);
        _telemetry = new(options, options.GroupId);
        _metrics = new(options, _assignment);
        _poll = new(options.Time, "Kafka poll");
        var (keys, values) = new RecordDeserializer<TKey, TValue>(options.KeyDeserializer, options.ValueDeserializer, options.SchemaRegistry, options).Blocking;
        var random = new Random(RandomIds.Next().GetHashCode());
        var wanted = new WantedTopics();
        _cluster = new(options, new Random(random.Next()), options.AllowAutoCreateTopics, isUnused: wanted.IsUnused);
        _pusher = new(options, _cluster, _metrics.Pushed.All, _logger);
        _wakeups = new(options, _poll, _cluster);
        _cluster.Updated += () => resets.OnMetadata(_cluster.View);
        // New metadata may have topics that match a subscribed pattern, or errors that a poll has to throw.
        _cluster.Updated += _poll.Signal;
        _cluster.Refused += _poll.Signal;
        _fetches = new(_assignment, options);
        _positions = new(_assignment, options);
        var backoff = new Backoff(options.RetryBackoffMs, options.RetryBackoffMaxMs, new Random(random.Next()));
        var finder = new OffsetFinder(_cluster, options, backoff);
        _offsets = new(options, finder, _wakeups, wanted);
        _committed = new(_cluster, options, backoff, _metrics.Pushed.CommitLatency, resets.NoteOf);
        _commits = new(_committed, options, _poll, interceptors.OnCommit);
        _stored = new(_assignment, options);
        _firstCommits = new(options, _assignment, _commits, () => Member, _logger) { IsWanted = hasOwnPolicy };
        _autoCommit = new(options, _assignment, _stored, _commits, _firstCommits, () => Member, _logger);
        _group = new(options, _cluster, wanted, backoff, _poll, _logger);
        var topicErrors = new TopicErrors(_cluster, () => _group.Topics.Concat(Assignment.Select(static partition => partition.Topic)), () => Assignment, _logger);
        _topics = new(_cluster, options, backoff);
        _loop = new(options, _cluster, wanted, _assignment, _fetches, _positions, finder, _committed, () => Member, _metrics, _poll, _logger);
        _control = new(_assignment, options.IsolationLevel, _loop.Wake);
        _handover = new(options, _control, _autoCommit, _commits, _group, _user);
        _reader = new(_assignment, _fetches, options, keys, values, _loop.Wake);
        var cycle = new PollCycle(options, _user, _wakeups, _poll, _group, _handover, _control, _autoCommit, _firstCommits, topicErrors, CallBack, ThrowFailure);
        _records = new(options, _user, _poll, cycle, _reader, _autoCommit, interceptors, _telemetry, _metrics);
    }

    /// <inheritdoc/>
    public IReadOnlySet<TopicPartition> Assignment => _control.Partitions;

    /// <inheritdoc/>
    public IReadOnlySet<TopicPartition> Paused => _control.Paused;

    /// <inheritdoc/>
    public IReadOnlySet<string> Subscription => _group.Topics;

    /// <inheritdoc/>
    public ConsumerGroupMetadata GroupMetadata => _group.Metadata with { NoteOf = _committed.NoteOf };

    /// <summary>For a hosted consumer's health check, which reads the metadata.</summary>
    internal ClusterClient Cluster => _cluster;

    /// <inheritdoc cref="GroupParticipation.IsConfirmed"/>
    internal bool IsMember => _group.IsConfirmed;

    private MemberIdentity Member => _group.Identity;

    /// <inheritdoc cref="RecordReader{TKey, TValue}.Limit"/>
    internal int PollLimit { set => _reader.Limit = value; }

    /// <summary>The positions that are known, without waiting for the others, and without those in deleted topics. The caller owns the result.</summary>
    internal Dictionary<TopicPartition, OffsetAndMetadata> Positions() => _assignment.PositionsIn(Cluster.View);

    internal PartitionLag[] Lags() => PartitionLag.Of(_assignment, _options);

    /// <summary>Names the paused partitions whose turn will come by itself, so that their fetched records are not dropped. Takes ownership of the set.</summary>
    internal void KeepFetched(IReadOnlySet<TopicPartition> partitions)
    {
        lock (_assignment.Gate)
        {
            if (_fetches.Kept.SetEquals(partitions))
            {
                return;
            }

            _fetches.Kept = partitions;
        }

        _loop.Wake();
    }

    /// <summary>Passes the bytes from <see cref="ConsumerOptions.OnRead"/> through the deserializers and the interceptors again.</summary>
    /// <exception cref="RecordDeserializationException">A deserializer has thrown.</exception>
    /// <exception cref="SchemaRegistryUnavailableException">A record may be readable later.</exception>
    internal ConsumerRecords<TKey, TValue> ReadAgain(IEnumerable<ConsumerRecord<byte[]?, byte[]?>> bytes) => _records.ReadAgain(bytes);

    /// <inheritdoc/>
    public void Subscribe(IReadOnlyCollection<string> topics, IConsumerRebalanceListener? listener = null) => Subscribe(() => _group.Subscribe(Named(topics, static topic => topic), listener));

    /// <inheritdoc/>
    public void Subscribe(Regex pattern, IConsumerRebalanceListener? listener = null) => Subscribe(() => _group.Subscribe(pattern, listener));

    /// <inheritdoc/>
    public void SubscribeByBroker(string pattern, IConsumerRebalanceListener? listener = null) => Subscribe(() => _group.SubscribeByBroker(pattern, listener));

    /// <inheritdoc/>
    public void Assign(IReadOnlyCollection<TopicPartition> partitions)
    {
        using ConcurrentUseGuard.Use use = Enter();
        if (_group.IsActive)
        {
            throw new InvalidOperationException("The consumer is subscribed: partitions are assigned by its group. Unsubscribe first.");
        }

        _firstCommits.SetMembership(isMember: false);
        _autoCommit.Begin();
        _control.Replace(Named(partitions, static partition => partition.Topic));
    }

    /// <inheritdoc/>
    public async Task UnsubscribeAsync(CancellationToken cancellation = default)
    {
        using ConcurrentUseGuard.Use use = Enter();
        await _wakeups.RunAsync(
            async bound =>
            {
                _firstCommits.OnLeaving();
                _autoCommit.Begin();
                await _commits.DrainAsync(bound).ConfigureAwait(false);
                await _handover.LeaveAsync(GroupMembershipOperation.Default, "the consumer unsubscribes", bound).ConfigureAwait(false);
                return true;
            },
            cancellation).ConfigureAwait(false);
    }

    /// <inheritdoc/>
    public ValueTask<ConsumerRecords<TKey, TValue>> PollAsync(TimeSpan timeout, CancellationToken cancellation = default) => _records.PollAsync(timeout, cancellation);

    /// <inheritdoc/>
    public IAsyncEnumerable<ConsumerRecord<TKey, TValue>> ReadAllAsync(CancellationToken cancellation = default) => _records.ReadAllAsync(cancellation);

    /// <inheritdoc/>
    public bool StoreOffset(ConsumerRecord<TKey, TValue> record) => _stored.Store(record);

    /// <inheritdoc/>
    public bool StoreOffset(TopicPartition partition, OffsetAndMetadata offset) => _stored.Store(partition, offset);

    /// <inheritdoc/>
    public Task CommitAsync(CancellationToken cancellation = default) => CommitOrAllAsync(null, cancellation);

    /// <inheritdoc/>
    public Task CommitAsync(IReadOnlyDictionary<TopicPartition, OffsetAndMetadata> offsets, CancellationToken cancellation = default) => CommitOrAllAsync(offsets, cancellation);

    /// <inheritdoc/>
    public void CommitInBackground(
        IReadOnlyDictionary<TopicPartition, OffsetAndMetadata>? offsets = null, Action<IReadOnlyDictionary<TopicPartition, OffsetAndMetadata>, KafkaException?>? callback = null)
    {
        using ConcurrentUseGuard.Use use = Enter();
        _committed.RequireGroup();
        CallBack();
        // The commit is sent later, and the application may change its dictionary in the meantime.
        var copy = _autoCommit.OnCommit(offsets);
        _commits.Begin(copy, () => Member, callback ?? _autoCommit.LogFailure);
    }

    /// <inheritdoc/>
    public async Task<IReadOnlyDictionary<TopicPartition, OffsetAndMetadata>> CommittedAsync(IReadOnlyCollection<TopicPartition> partitions, CancellationToken cancellation = default)
    {
        using ConcurrentUseGuard.Use use = Enter();
        var found = await _wakeups.RunAsync(bound => _committed.FetchAsync(partitions, () => Member, bound), cancellation).ConfigureAwait(false);
        return found.ToDictionary(static pair => pair.Key, static pair => CommitNote.Hide(pair.Value));
    }

    /// <inheritdoc/>
    public async ValueTask<long> PositionAsync(TopicPartition partition, CancellationToken cancellation = default)
    {
        using ConcurrentUseGuard.Use use = Enter();
        if (_control.PositionOf(partition) is { } known)
        {
            return known;
        }

        _control.Ask(partition);
        return await _wakeups.RunAsync(
            async bound =>
            {
                while (true)
                {
                    bound.ThrowIfCancellationRequested();
                    _user.ThrowIfClosing();
                    _loop.Wake();
                    if (_control.PositionOf(partition) is { } offset)
                    {
                        return offset;
                    }

                    ThrowFailure();
                    await _poll.WaitAsync(_options.RetryBackoffMs).ConfigureAwait(false);
                }
            },
            cancellation).ConfigureAwait(false);
    }

    /// <inheritdoc/>
    public void Seek(TopicPartition partition, long offset) => Seek(partition, new OffsetAndMetadata(offset));

    /// <inheritdoc/>
    public void Seek(TopicPartition partition, OffsetAndMetadata offset)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(offset.Offset);
        Change([partition], state =>
        {
            state.Seek(new(offset.Offset, offset.LeaderEpoch));
            state.MayOvertake = true;
        });
    }

    /// <inheritdoc/>
    public void SeekToBeginning(IReadOnlyCollection<TopicPartition> partitions) => ResetTo(AutoOffsetReset.Earliest, partitions);

    /// <inheritdoc/>
    public void SeekToEnd(IReadOnlyCollection<TopicPartition> partitions) => ResetTo(AutoOffsetReset.Latest, partitions);

    /// <inheritdoc/>
    public void Pause(IReadOnlyCollection<TopicPartition> partitions) => Change(partitions, static state => state.IsPaused = true);

    /// <inheritdoc/>
    public void Resume(IReadOnlyCollection<TopicPartition> partitions) => Change(partitions, static state => state.IsPaused = false);

    /// <inheritdoc/>
    public async Task<IReadOnlyDictionary<TopicPartition, OffsetAndTimestamp?>> OffsetsForTimesAsync(
        IReadOnlyDictionary<TopicPartition, long> timestamps, CancellationToken cancellation = default)
    {
        foreach (long timestamp in timestamps.Values)
        {
            ArgumentOutOfRangeException.ThrowIfNegative(timestamp, nameof(timestamps));
        }

        using ConcurrentUseGuard.Use use = Enter();
        return await _offsets.ByTimeAsync(timestamps, cancellation).ConfigureAwait(false);
    }

    /// <inheritdoc/>
    public Task<IReadOnlyDictionary<TopicPartition, long>> BeginningOffsetsAsync(IReadOnlyCollection<TopicPartition> partitions, CancellationToken cancellation = default) =>
        FindAsync(AutoOffsetReset.Earliest, partitions, cancellation);

    /// <inheritdoc/>
    public Task<IReadOnlyDictionary<TopicPartition, long>> EndOffsetsAsync(IReadOnlyCollection<TopicPartition> partitions, CancellationToken cancellation = default) =>
        FindAsync(AutoOffsetReset.Latest, partitions, cancellation);

    /// <inheritdoc/>
    public long? CurrentLag(TopicPartition partition)
    {
        using ConcurrentUseGuard.Use use = Enter();
        return _control.LagOf(partition);
    }

    /// <inheritdoc/>
    public async Task<TopicView> PartitionsForAsync(string topic, CancellationToken cancellation = default)
    {
        using ConcurrentUseGuard.Use use = Enter();
        return await _wakeups.RunAsync(bound => _topics.FindAsync(topic, bound), cancellation).ConfigureAwait(false);
    }

    /// <inheritdoc/>
    public async Task<ImmutableDictionary<string, TopicView>> ListTopicsAsync(CancellationToken cancellation = default)
    {
        using ConcurrentUseGuard.Use use = Enter();
        return await _wakeups.RunAsync(_topics.ListAsync, cancellation).ConfigureAwait(false);
    }

    /// <inheritdoc/>
    public void EnforceRebalance(string? reason = null)
    {
        using ConcurrentUseGuard.Use use = Enter();
        _group.Rejoin(string.IsNullOrEmpty(reason) ? "the application asks for it" : reason);
    }

    /// <inheritdoc/>
    public void Wakeup() => _wakeups.Set();

    /// <inheritdoc/>
    public Task CloseAsync(TimeSpan timeout) => CloseAsync(new CloseOptions { Timeout = timeout });

    /// <inheritdoc/>
    public Task CloseAsync(CloseOptions options) => CloseAsync(options, isDisposal: false);

    /// <summary>
    /// Closes the consumer, like <see cref="CloseAsync(TimeSpan)"/> with a timeout of 30 seconds. It does not commit the records of
    /// the last poll, because an exception may have interrupted their handling.
    /// </summary>
    /// <remarks>
    /// If no broker responds for 5 to 10 seconds, the consumer gives up its last commit, and logs an error.
    /// </remarks>
    public async ValueTask DisposeAsync() => await CloseAsync(new CloseOptions(), isDisposal: true).ConfigureAwait(false);

    /// <summary>Like <see cref="DisposeAsync"/>, for callers that cannot await it; blocks.</summary>
    public void Dispose() => Blocking.Dispose(this);

    private Task CloseAsync(CloseOptions options, bool isDisposal) =>
        _user.CloseAsync(() => CloseOnceAsync(options, isDisposal), failure => ConsumerLog.CloseFailed(_logger, failure));

    private async Task CloseOnceAsync(CloseOptions options, bool isDisposal)
    {
        // Interrupts a poll in progress.
        _poll.Signal();
        using var bound = _options.Time.Limit(options.Timeout);
        using var silence = isDisposal
            ? new SilenceTimeout(_options.Time, () => _cluster.Responses, () => _commits.Finished < _commits.Begun || _wakeups.IsInCall, bound)
            : null;
        using CancellationTokenRegistration end = bound.Token.UnsafeRegister(static wakeups => ((CallInterrupts)wakeups!).End(), _wakeups);
        bool isAlone = await _user.EnterAsync(bound.Token).ConfigureAwait(false);
        try
        {
            if (isAlone)
            {
                _reader.Settle();
                if (isDisposal)
                {
                    _autoCommit.OnDisposing();
                }

                _firstCommits.OnLeaving();
                _autoCommit.Begin();
                if (!await _commits.EndAsync(bound.Token).ConfigureAwait(false) && isDisposal)
                {
                    ConsumerLog.LastCommitAbandoned(_logger, _options.GroupId);
                }

                await _handover.LeaveAsync(options.GroupMembership, "the consumer is closed", bound.Token).ConfigureAwait(false);
                _autoCommit.OnClosed();
                CallBack();
            }
        }
        finally
        {
            // Even if a listener or a callback throws.
            await _group.DisposeAsync().ConfigureAwait(false);
            await _loop.DisposeAsync().ConfigureAwait(false);
            await _commits.DisposeAsync().ConfigureAwait(false);
            await _pusher.CloseAsync(bound.Token).ConfigureAwait(false);
            await _cluster.DisposeAsync().ConfigureAwait(false);
            _poll.Dispose();
            _telemetry.Dispose();
            _metrics.Dispose();
        }
    }

    private void Subscribe(Action subscribe)
    {
        using ConcurrentUseGuard.Use use = Enter();
        if (!_group.IsActive && Assignment.Count > 0)
        {
            throw new InvalidOperationException("The consumer has manually assigned partitions. Assign an empty collection before subscribing.");
        }

        subscribe();
        _firstCommits.SetMembership(isMember: true);
        _control.Follow(_group.Accepts);
    }

    private static IReadOnlyCollection<T> Named<T>(IReadOnlyCollection<T> wanted, Func<T, string> topic) =>
        wanted.Any(one => string.IsNullOrWhiteSpace(topic(one))) ? throw new ArgumentException("A topic name is empty.") : wanted;

    /// <summary>Runs the callbacks of completed commits.</summary>
    private void CallBack()
    {
        if (_commits.HasEnded)
        {
            using ConcurrentUseGuard.Pause callbacks = _user.LetIn();
            _commits.CallBack();
        }
    }

    private ConcurrentUseGuard.Use Enter()
    {
        ConcurrentUseGuard.Use use = _user.Enter();
        _reader.Settle();
        return use;
    }

    /// <param name="offsets">The offsets to commit; null for those of all partitions.</param>
    /// <param name="cancellation">Cancels the wait.</param>
    private async Task CommitOrAllAsync(IReadOnlyDictionary<TopicPartition, OffsetAndMetadata>? offsets, CancellationToken cancellation)
    {
        using ConcurrentUseGuard.Use use = Enter();
        var all = _autoCommit.OnCommit(offsets);
        await new InlineAwait(_wakeups.RunAsync(
            async bound =>
            {
                await new InlineAwait(_commits.DrainAsync(bound));
                await new InlineAwait(_committed.CommitAsync(all, Member, () => Member, bound));
                return true;
            },
            cancellation));
        _commits.Tell(all);
        CallBack();
    }

    private void Change(IReadOnlyCollection<TopicPartition> partitions, Action<PartitionState> change)
    {
        using ConcurrentUseGuard.Use use = Enter();
        _control.Change(partitions, change);
    }

    private void ResetTo(AutoOffsetReset place, IReadOnlyCollection<TopicPartition> partitions)
    {
        using ConcurrentUseGuard.Use use = Enter();
        _control.Reset(partitions.Count == 0 ? [.. Assignment] : partitions, place);
    }

    private void ThrowFailure()
    {
        _loop.ThrowIfFailed();
        KafkaException? failure;
        lock (_assignment.Gate)
        {
            failure = _positions.TakeFailure() ?? _fetches.TakeFailure() ?? _cluster.TakeRefusal();
        }

        if (failure is not null)
        {
            throw failure;
        }
    }

    private async Task<IReadOnlyDictionary<TopicPartition, long>> FindAsync(AutoOffsetReset place, IReadOnlyCollection<TopicPartition> partitions, CancellationToken cancellation)
    {
        using ConcurrentUseGuard.Use use = Enter();
        return await _offsets.OfAsync(place, partitions, cancellation).ConfigureAwait(false);
    }
}
