using Barnabas.Client.Consuming;
using Barnabas.Client.Consuming.Positions;
using Barnabas.Client.Errors;
using Barnabas.Client.Records;
using Barnabas.Client.Tables.Content;

namespace Barnabas.Client.Tables.Reading;

/// <summary>
/// What a table's loop and its users share: the load that look-ups see, the one that is being read, and who waits for them.
/// A load is shown only once it is complete. Thread-safe; look-ups bypass the lock.
/// </summary>
internal sealed class TableState<TKey, TValue>(string topic, KafkaTableOptions options, TimeProvider time)
    where TKey : notnull
{
    private const string Refilling = "the new topic has fewer keys than the old one so far";
    private const string NotCompacted = "the new topic lacks keys and is not compacted, so a client may have created it after a mistaken "
        + "deletion. Bring the old topic back with barnabas undo, or set cleanup.policy=compact to accept the new one";

    private readonly Lock _gate = new();
    private readonly Moment _created = Moment.Of(time);
    private readonly TaskCompletionSource _loaded = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _heldUp = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource<KafkaException?> _stopped = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly List<ChangeQueue<TKey, TValue>> _watchers = [];
    private readonly HashSet<Waiter> _waiters = [];
    private volatile TableLoad<TKey, TValue>? _shown;
    private TableLoad<TKey, TValue>? _reading;
    private string? _reloadReason;
    private volatile KafkaException? _readFailure;
    private volatile ITableFollower? _follower;

    /// <summary>Why a load that has reached the topic's end is not shown, as a clause.</summary>
    private volatile string? _holdReason;

    public Surveys Surveys { get; } = new(time);

    /// <summary>Why the last poll has failed; null if the consumer has made progress since.</summary>
    public KafkaException? ReadFailure { get => _readFailure; set => _readFailure = value; }

    /// <summary>Null until a service uses the table in its transactions.</summary>
    public ITableFollower? Follower { get => _follower; set => _follower = value; }

    public Task<KafkaException?> Stopped => _stopped.Task;

    /// <summary>Completes if an open transaction keeps the table from becoming ready.</summary>
    public Task HeldUp => _heldUp.Task;

    public bool IsReady => _shown is not null;

    /// <summary>Whether the table keeps its content although it has read a new topic of the same name.</summary>
    public bool IsHoldingBack => _holdReason is not null;

    /// <inheritdoc cref="TopicSurvey.IsCompacted"/>
    public bool? IsCompacted => _shown?.IsCompacted;

    public TableContent<TKey, TValue> Content => _shown?.Content ?? throw Unavailable();

    /// <summary>Why the table may lack records, as a clause.</summary>
    public string Delay
    {
        get
        {
            lock (_gate)
            {
                return (Surveys.Failure ?? ReadFailure)?.Message.TrimEnd('.')
                    ?? _holdReason
                    ?? _reading?.Progress.Delay
                    ?? "it waits for the brokers";
            }
        }
    }

    public KafkaTableStatus Status
    {
        get
        {
            lock (_gate)
            {
                var status = new KafkaTableStatus
                {
                    IsReady = IsReady,
                    Staleness = Moment.Of(time).Since(_shown?.Progress.CompleteAt ?? _created),
                    Bytes = (_shown ?? _reading)?.Content.Bytes ?? 0,
                    UnreadableRecords = (_shown ?? _reading)?.Content.Unreadable ?? 0,
                };
                KafkaException? error = Stopped.IsCompleted ? Stopped.Result : Surveys.Failure ?? ReadFailure;
                return ProblemOf(status) is { } problem ? status with { Problem = $"The table of {topic} {problem}.", Error = error } : status;
            }
        }
    }

    public async Task WaitUntilReadyAsync(CancellationToken cancellation)
    {
        await _loaded.Task.WaitAsync(cancellation).ConfigureAwait(false);
        ThrowIfStopped();
    }

    /// <summary>Waits for a record, or, if that is null, for all records that are committed now.</summary>
    /// <exception cref="TimeoutException">The time has passed.</exception>
    public async Task WaitForAsync(RecordMetadata? sent, TimeSpan timeout, CancellationToken cancellation)
    {
        var waiter = new Waiter(sent);
        lock (_gate)
        {
            ThrowIfStopped();
            if (sent is not { } record)
            {
                waiter.Round = Surveys.Request();
            }
            else if (_shown?.Recent.Contains(record) == true)
            {
                return;
            }

            _waiters.Add(waiter);
        }

        try
        {
            await waiter.Done.Task.WaitAsync(timeout, time, cancellation).ConfigureAwait(false);
            ThrowIfStopped();
        }
        finally
        {
            lock (_gate)
            {
                _waiters.Remove(waiter);
            }
        }
    }

    /// <summary>Reads the content while it does not change.</summary>
    public T Inspect<T>(Func<TableContent<TKey, TValue>, T> read)
    {
        lock (_gate)
        {
            return read(Content);
        }
    }

    public Dictionary<TKey, IReadOnlyList<int>> GetConflicts() => Inspect(static content => content.Conflicts.ToDictionary(
        static versions => versions[0].Key,
        static IReadOnlyList<int> (versions) => [.. versions.Select(static row => row.Partition).Order()],
        KeyComparer.Of<TKey>()));

    /// <summary>Returns a queue that begins with the present content.</summary>
    public ChangeQueue<TKey, TValue> Watch()
    {
        var queue = new ChangeQueue<TKey, TValue>();
        lock (_gate)
        {
            ThrowIfStopped();
            foreach (Row<TKey, TValue> row in _shown?.Content.Rows ?? [])
            {
                queue.Add(row.Key, existed: false, row);
            }

            _watchers.Add(queue);
            _shown?.Content.OnChange = Notify;
        }

        return queue;
    }

    public void Unwatch(ChangeQueue<TKey, TValue> queue)
    {
        lock (_gate)
        {
            _watchers.Remove(queue);
        }
    }

    public void ThrowIfFailed()
    {
        if (Stopped is { IsCompleted: true, Result: not null })
        {
            throw Unavailable();
        }
    }

    public void Begin(TableLoad<TKey, TValue> load)
    {
        lock (_gate)
        {
            _reading = load;
        }
    }

    /// <summary>Ends the reading. If it was shown, it stays so until the next one is complete.</summary>
    public void Abandon(string reason)
    {
        lock (_gate)
        {
            _reading = null;
            _reloadReason = reason;
            _holdReason = null;
        }
    }

    /// <summary>Applies the result of a poll. Returns true if the load is shown from now on.</summary>
    /// <param name="records">May be empty, because positions also pass markers and aborted records.</param>
    /// <param name="positions">Returns the consumer's positions, which costs time for each partition.</param>
    /// <exception cref="KafkaException">The table is too large.</exception>
    public bool Apply(ConsumerRecords<Deserialized<TKey>, Deserialized<TValue>> records, Func<PartitionLag[]> positions)
    {
        var now = Moment.Of(time);
        lock (_gate)
        {
            TableLoad<TKey, TValue> load = _reading!;
            bool wasShown = _shown == load;

            // The claims in a topic's history do not count, because keys move when their input gets more partitions.
            if (load.Apply(records, now.MonotonicMs, wasShown ? Follower : null) is { } tooLarge)
            {
                // Under the same lock, so that no wait succeeds for the record that was too much.
                Stop(tooLarge);
                throw tooLarge;
            }

            TopicSurvey? latest = Surveys.Measured;
            bool needsPositions = _waiters.Count > 0 || (latest is not null && load.Progress.Awaits(latest));
            if (needsPositions && load.Progress.Advance(positions(), latest, now) is { } reached)
            {
                ReadFailure = null;
                load.OnReached(reached, now.MonotonicMs);
                _holdReason = HoldReasonOf(load, now);
                if (!wasShown && _holdReason is null)
                {
                    Show(load);
                }
            }

            if (_shown == load)
            {
                Follower?.OnRead(records.NextOffsets, load.Progress.Complete?.Round ?? 0);
            }
            else if (!IsReady && load.Progress.IsHeldUp)
            {
                _heldUp.TrySetResult();
            }

            if (_shown == load && _waiters.Count > 0)
            {
                _waiters.RemoveWhere(waiter => HasRead(load, waiter) && waiter.Done.TrySetResult());
            }

            return !wasShown && _shown == load;
        }
    }

    /// <summary>Ends all waits and releases the content. Only the first call counts.</summary>
    /// <param name="failure">Null for a disposal.</param>
    public void Stop(KafkaException? failure)
    {
        lock (_gate)
        {
            _stopped.TrySetResult(failure);
            _shown = null;
            _reading = null;
            _loaded.TrySetResult();
            _watchers.ForEach(static watcher => watcher.End());
            foreach (Waiter waiter in _waiters)
            {
                waiter.Done.TrySetResult();
            }
        }
    }

    /// <summary>Returns why a load must not replace the content yet, or null.</summary>
    private string? HoldReasonOf(TableLoad<TKey, TValue> load, Moment now)
    {
        // A restored cluster has another id, but keeps those of its topics.
        TopicSurvey first = load.Progress.First;
        if (_shown is not { } old || first.TopicId == old.Progress.First.TopicId || first.IsRestored)
        {
            return null;
        }

        if (old.IsCompacted == true && load.IsCompacted == false)
        {
            return old.Content.Rows.Any(row => load.Content.Find(row.Key) is null) ? NotCompacted : null;
        }

        return load.Content.Count < old.Content.Count && now.Since(first.Began) < options.RefillTime ? Refilling : null;
    }

    private void Show(TableLoad<TKey, TValue> load)
    {
        TableLoad<TKey, TValue>? old = _shown;
        _shown = load;
        Follower?.OnReloaded();
        _reloadReason = null;
        _loaded.TrySetResult();
        load.Content.OnChange = _watchers.Count > 0 ? Notify : null;
        load.Content.ReportChangesSince(old?.Content);
    }

    private void Notify(TKey key, bool existed, Row<TKey, TValue>? row)
    {
        foreach (ChangeQueue<TKey, TValue> watcher in _watchers)
        {
            watcher.Add(key, existed, row);
        }
    }

    private bool HasRead(TableLoad<TKey, TValue> load, Waiter waiter)
    {
        if (waiter.Sent is not { } sent)
        {
            return load.Progress.Complete?.Round >= waiter.Round;
        }

        if (load.Recent.Contains(sent))
        {
            return true;
        }

        long? position = load.Progress.PositionOf(sent.Partition);
        if (position <= sent.Offset)
        {
            return false;
        }

        // The partition is new, or the record is old or aborted, or it is in a new topic of the same name. A survey tells.
        waiter.Round ??= Surveys.Request();
        return position is not null
            && Surveys.Described is { } survey && survey.Round >= waiter.Round && survey.IsOfSameTopic(load.Progress.First);
    }

    private string? ProblemOf(KafkaTableStatus status) => status switch
    {
        _ when Stopped.IsCompleted => Stopped.Result is { } failure ? $"has failed: {failure.Message.TrimEnd('.')}" : "is disposed",
        { IsReady: false } => $"is not ready: {Delay}",
        _ when _reloadReason is not null => $"shows old content while it reads the topic again, because {_reloadReason}; {Delay}",
        _ when status.Staleness > options.MaxStaleness => $"has fallen behind by up to {status.Staleness.TotalSeconds:0} s: {Delay}",
        { UnreadableRecords: > 0 } => $"cannot deserialize the latest record of {status.UnreadableRecords} keys",
        _ when options.IsNearlyFull(status.Bytes) => $"has {status.Bytes} bytes, and fails above its MaxBytes of {options.MaxBytes}",
        _ => ConflictText.Of(Content),
    };

    private void ThrowIfStopped()
    {
        if (Stopped.IsCompleted)
        {
            throw Unavailable();
        }
    }

    private Exception Unavailable() => Stopped switch
    {
        { IsCompleted: false } => new InvalidOperationException($"The table of {topic} is not ready: {Delay}. Await WaitUntilReadyAsync first."),
        { Result: { } failure } => failure.Told($"The table of {topic} has failed: {failure.Message}"),
        _ => new ObjectDisposedException(nameof(KafkaTable<,>), $"The table of {topic} is disposed."),
    };

    private sealed class Waiter(RecordMetadata? sent)
    {
        public RecordMetadata? Sent => sent;

        public TaskCompletionSource Done { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        /// <summary>The survey that was requested for this wait.</summary>
        public long? Round { get; set; }
    }
}
