using Barnabas.Broker.Background;
using Barnabas.Broker.Configuration;
using Barnabas.Protocol.Records;
using Barnabas.Protocol.Wire;
using Barnabas.Storage.Tiering.Catalog;
using Barnabas.Storage.Tiering.Stores;
using Barnabas.Threading;

namespace Barnabas.Broker.RemoteLogs;

/// <summary>
/// Follows one partition of <c>__remote_log_metadata</c>, and appends to it. Its state changes only by reading committed
/// records, also after its own appends, so every broker sees a prefix of the same history. Thread-safe.
/// </summary>
internal sealed class RemoteMetadataPartition
{
    private const int MaxBatchBytes = 16 << 20;
    private const int MaxAttempts = 8;

    private static readonly TimeSpan FirstBackoff = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan MaxBackoff = TimeSpan.FromSeconds(5);

    private readonly RemoteMetadata _owner;
    private readonly RemoteCatalog _catalog;
    private readonly TieringProblems _problems;
    private readonly NodeTasks _tasks;
    private readonly SharedRounds<long> _rounds;
    private readonly Lock _gate = new();
    private RemoteMetadataState _state = new();
    private Guid _topicId;
    private long _next;
    private volatile bool _isLoaded;
    private int _generation;

    /// <summary>The leader epoch whose log is known to have the batches that were replayed.</summary>
    private int? _confirmedEpoch;
    private uint? _lastCrc;
    private bool _hasSeenDamage;

    public RemoteMetadataPartition(RemoteMetadata owner, int index, RemoteCatalog catalog, TieringProblems problems, NodeTasks tasks)
    {
        _owner = owner;
        Index = index;
        _catalog = catalog;
        _problems = problems;
        _tasks = tasks;
        _rounds = new SharedRounds<long>("reading the metadata of remote segments", tasks, ReadToEndAsync);
    }

    public int Index { get; }

    public bool IsLoaded => _isLoaded;

    /// <summary>Changes whenever the state is dropped, after which segments may be missing.</summary>
    public int Generation => Volatile.Read(ref _generation);

    public bool IsLedHere => _owner.Image?.Partition(Index)?.Leader == _owner.BrokerId;

    private int? LeaderEpoch => _owner.Image?.Partition(Index)?.LeaderEpoch;

    private IRemoteMetadataTopic Topic => _owner.Topic ?? throw new InvalidOperationException("The node has no part that reads the topic.");

    /// <summary>Looks at the state, which does not change meanwhile.</summary>
    public T Inspect<T>(Func<RemoteMetadataState, T> look)
    {
        lock (_gate)
        {
            return look(_state);
        }
    }

    /// <summary>Reads what was committed before this call. Returns the next offset.</summary>
    /// <exception cref="ObjectStoreException">The partition cannot be read now.</exception>
    public async Task<long> RefreshAsync(CancellationToken cancellation)
    {
        Task<long> round = _rounds.NextAsync();
        try
        {
            return await round.WaitAsync(cancellation).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
        {
            _tasks.Start("ending a refresh of remote segments", async () => await ((Task)round).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing));
            throw;
        }
    }

    /// <summary>Records the state of segments, and returns when the catalog shows the outcome.</summary>
    /// <exception cref="ObjectStoreException">It did not succeed in time. The records may be committed all the same.</exception>
    public Task RecordAsync(IEnumerable<RemoteSegment> segments, RemoteSegmentState state, CancellationToken cancellation) =>
        RecordAsync(segments.Select(segment => segment with { State = state }), cancellation);

    /// <inheritdoc cref="RecordAsync(IEnumerable{RemoteSegment}, RemoteSegmentState, CancellationToken)"/>
    public async Task RecordAsync(IEnumerable<RemoteSegment> segments, CancellationToken cancellation)
    {
        byte[] batch = BatchOf(segments, out int count);
        long? end = null;
        for (int attempt = 1; ; attempt++)
        {
            try
            {
                end ??= await Topic.AppendAsync(Index, batch).ConfigureAwait(false) + count;
                if (await RefreshAsync(cancellation).ConfigureAwait(false) >= end)
                {
                    return;
                }

                throw new ObjectStoreException(StoreFault.Unavailable, $"The leader of {this} does not show the latest records yet.");
            }
            catch (ObjectStoreException) when (attempt < MaxAttempts)
            {
                TimeSpan backoff = ExponentialBackoff.After(attempt, FirstBackoff, MaxBackoff);
                await _tasks.Threads.Delay(backoff, _tasks.Time, cancellation).ConfigureAwait(false);
            }
        }
    }

    public override string ToString() => $"{RemoteMetadataRecords.Topic}-{Index}";

    private byte[] BatchOf(IEnumerable<RemoteSegment> segments, out int count)
    {
        long now = _tasks.Time.GetUtcNow().ToUnixTimeMilliseconds();
        using var builder = new RecordBatchBuilder();
        foreach (RemoteSegment segment in segments)
        {
            RemoteSegment changed = segment with { BrokerId = _owner.BrokerId, EventTimestampMs = now };
            bool isNew = segment.State == RemoteSegmentState.CopyStarted;
            builder.Append(now, key: null, isNew ? RemoteMetadataRecords.Added(changed) : RemoteMetadataRecords.Updated(changed));
        }

        count = builder.Count;
        return builder.ToArray();
    }

    private async Task<long> ReadToEndAsync()
    {
        // The caller may hold a lock, or serve connections.
        await _tasks.Threads.Yield().ConfigureAwait(false);
        var topic = _owner.Image;
        if ((topic?.Id ?? Guid.Empty) != _topicId)
        {
            _topicId = topic?.Id ?? Guid.Empty;
            StartOver(0);
        }

        if (topic is not null && topic.Partitions.Length != _owner.Partitions.Count)
        {
            throw WrongPartitionCount($"It has {topic.Partitions.Length} partitions");
        }

        long? end = topic is null ? 0 : null;
        while (!(_next >= end))
        {
            _tasks.Stopping.ThrowIfCancellationRequested();
            int? epoch = LeaderEpoch;
            if (await Topic.ReadAsync(Index, _next).ConfigureAwait(false) is not var (batches, highWatermark))
            {
                await ContinueAtStartAsync().ConfigureAwait(false);
                end = null;
                continue;
            }

            if (batches.Length > 0 && LeaderEpoch != _confirmedEpoch)
            {
                if (!await MayContinueAsync().ConfigureAwait(false))
                {
                    StartOver(0);
                    end = null;
                    continue;
                }

                _confirmedEpoch = epoch;
            }

            long before = _next;
            end ??= highWatermark;
            await _tasks.Threads.Yield().ConfigureAwait(false);
            Replay(batches, highWatermark);
            if (_next == before && _next < end)
            {
                throw new ObjectStoreException(StoreFault.Unavailable, $"The leader of {this} sends no records at offset {_next}.");
            }
        }

        _isLoaded = true;
        return _next;
    }

    /// <summary>A new leader may have other records at the offsets that were read, or intact copies of damaged ones.</summary>
    private async Task<bool> MayContinueAsync()
    {
        if (_lastCrc is not { } crc || await Topic.ReadAsync(Index, _next - 1).ConfigureAwait(false) is not var (batches, _))
        {
            return true;
        }

        return !_hasSeenDamage && batches.Length >= RecordBatchHeader.Size && new RecordBatchHeader(batches).Crc == crc;
    }

    private async Task ContinueAtStartAsync()
    {
        long start = await Topic.LogStartAsync(Index).ConfigureAwait(false);
        if (start == _next)
        {
            throw new ObjectStoreException(StoreFault.Unavailable, $"The leader of {this} does not have offset {_next}.");
        }

        // An unclean election has taken records back, or the leader has trimmed some that this broker has not read.
        StartOver(start);
    }

    private void StartOver(long offset)
    {
        _isLoaded = false;
        _next = offset;
        _lastCrc = null;
        _hasSeenDamage = false;
        Interlocked.Increment(ref _generation);
        lock (_gate)
        {
            foreach ((RemotePartition partition, _) in _state.Logs)
            {
                _catalog.Remove(partition.TopicId, partition.Partition);
            }

            _state = new RemoteMetadataState();
        }
    }

    private void Replay(byte[] batches, long highWatermark)
    {
        long from = _next;
        bool hasDamage = false;
        var enumerator = new RecordBatchEnumerator(batches);
        while (enumerator.MoveNext())
        {
            _lastCrc = enumerator.Current.Crc;

            // The CRC does not cover the base offset.
            bool isMisplaced = enumerator.Current.BaseOffset > Math.Max(_next, highWatermark);
            if (isMisplaced || !RecordBatchValidator.HasValidCrc(enumerator.CurrentBytes))
            {
                hasDamage = true;
                _problems.OnSkipped(ToString(), _next, new InvalidDataException("Its batch is damaged on the leader's disk."));
                continue;
            }

            long next = enumerator.Current.LastOffset + 1;
            if (next > _next && !enumerator.Current.Attributes.IsControl)
            {
                ReplayBatch(batches.AsMemory(enumerator.Position, enumerator.CurrentBytes.Length));
            }

            _next = Math.Max(next, _next);
        }

        // A damaged batch does not tell its offsets. Unless an intact one has followed it, only one is passed.
        _hasSeenDamage |= hasDamage;
        if (hasDamage && _next == from && _next < highWatermark)
        {
            _next++;
        }
    }

    private void ReplayBatch(ReadOnlyMemory<byte> batch)
    {
        try
        {
            using var records = BatchRecords.Open(batch, MaxBatchBytes);
            foreach (Record record in records)
            {
                if (record.Value is { } value && record.Offset >= _next)
                {
                    ReplayRecord(record.Offset, value);
                }
            }
        }
        catch (InvalidRecordsException failure)
        {
            _problems.OnSkipped(ToString(), _next, failure);
        }
    }

    /// <summary>Stopping at an unreadable record would stop tiering for good. Leaders recover what it said from the store.</summary>
    private void ReplayRecord(long offset, ReadOnlyMemory<byte> value)
    {
        try
        {
            lock (_gate)
            {
                if (_state.Replay(value) is not { Partition: var changed })
                {
                    return;
                }

                if (_owner.Of(changed) != this)
                {
                    StartOver(0);
                    throw WrongPartitionCount($"Its partition {Index} has segments of {changed}");
                }

                _catalog.Set(changed.TopicId, changed.Partition, _state.LogOf(changed));
            }
        }
        catch (Exception failure) when (failure is ProtocolException or InvalidDataException)
        {
            _problems.OnSkipped(ToString(), offset, failure);
        }
    }

    private ObjectStoreException WrongPartitionCount(string evidence) => new(
        StoreFault.Unreadable,
        $"{RemoteMetadataRecords.Topic} was not created with {_owner.Partitions.Count} partitions. {evidence}. "
        + $"Set rlmm.config.{RemoteMetadataSettings.PartitionsKey} to the number that it was created with.");
}
