using System.Buffers;
using Barnabas.Protocol.Copying;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Records;
using Barnabas.Storage.Compaction;
using Barnabas.Storage.Configuration;
using Barnabas.Storage.Directories;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Disk.Watching;
using Barnabas.Storage.Epochs;
using Barnabas.Storage.Loading;
using Barnabas.Storage.Logs;
using Barnabas.Storage.Producers;
using Barnabas.Storage.Records;
using Barnabas.Storage.Segments;

namespace Barnabas.Storage;

/// <summary>
/// The log of one partition replica: record batches with increasing offsets, in segments on disk. Each append, truncation, roll or deletion takes one short
/// lock, which is never held during a sync. Reads take none and see the offsets and segments that were last published. While the disk is full,
/// appends fail. Any other disk failure takes the log offline (<see cref="IsFailed"/>) and is reported to the storage context.
/// </summary>
internal sealed class PartitionLog
{
    private readonly LogState _state;
    private readonly LogWriter _writer;
    private readonly LogAppends _appends;
    private readonly LogTruncation _truncation;
    private readonly LogCompaction _compaction;
    private readonly LogClosing _closing;
    private readonly RemoteHistory _history;

    private PartitionLog(PartitionLogOptions options, LoadedLog loaded)
    {
        _state = new LogState(options, loaded);
        Flusher = LogFlusher.Of(_state, loaded);
        ResumePoints = new ResumePoints(_state, Flusher);
        _writer = new LogWriter(_state, Flusher, ResumePoints);
        Salvage = new LogSalvage(_state);
        _truncation = new LogTruncation(_state, Flusher, ResumePoints, Salvage);
        _history = new RemoteHistory(_state, Flusher);
        Retention = new LogRetention(_state, _writer, Flusher, _truncation, _history);
        _appends = new LogAppends(_state, _writer, Flusher, _truncation);
        _compaction = new LogCompaction(_state, Flusher, _history);
        _closing = new LogClosing(_state, Flusher, _compaction);
        Relocation = new LogRelocation(_state, _writer, Retention, _compaction);
        Tiering = new LogTiering(_state, _history, Retention, _truncation);
        Producers = new LogProducers(_state, _appends);
        Recovery = loaded.Recovery;
        WasDamaged = loaded.IsDamaged;
        HandoverEpoch = (int?)loaded.Notes.Of(NoteKind.Handover)?.Offset;
        ResumePoints.Recount();
        UncheckedRecords.OnLoaded(_state);
    }

    public TopicPartition TopicPartition => _state.TopicPartition;

    /// <summary>Path of the partition directory.</summary>
    public string DirectoryPath => _state.Directory;

    /// <summary>The topic id from <c>partition.metadata</c>, or an empty one if there is none.</summary>
    public Guid TopicId => _state.Identity.TopicId;

    public LogConfig Config => _state.Config;

    /// <summary>The first offset that can be read, from this disk or from the remote store.</summary>
    public long LogStartOffset => _state.LogStartOffset;

    /// <summary>The first offset on this disk. Above <see cref="LogStartOffset"/> only if the log is tiered, or its settings are not known yet.</summary>
    internal long LocalLogStartOffset => _state.LocalStart;

    /// <inheritdoc cref="LogState.DeletedBelow"/>
    internal long DeletedBelow => _state.DeletedBelow;

    /// <inheritdoc cref="DeletionNotes.DroppedEnd"/>
    internal LogNote? DroppedEnd => Retention.Notes.DroppedEnd;

    /// <summary>See <see cref="NoteKind.Handover"/>. Saved by <see cref="Close"/>, so that no election waits for the disk.</summary>
    internal int? HandoverEpoch { get; set; }

    /// <summary>The latest epoch whose leader is known to have had all records of this log, or -1.</summary>
    internal int AlignedEpoch => Math.Max(Epochs.EpochOf(LogEndOffset - 1), (int?)_state.Notes.Of(NoteKind.Aligned)?.Offset ?? -1);

    /// <inheritdoc cref="NoteKind.Committed"/>
    internal long? NotedCommit => _state.Notes.Of(NoteKind.Committed)?.Offset;

    /// <inheritdoc cref="NoteKind.Lost"/>
    internal bool IsLost => _state.Notes.IsLost;

    /// <summary>The offset that the next record gets.</summary>
    public long LogEndOffset => _state.LogEndOffset;

    /// <summary>Every record below this offset is known to be on the disk, in its segment.</summary>
    public long RecoveryPoint => _state.RecoveryPoint;

    /// <summary>Every record below this offset survives a power cut, in its segment or in the journal.</summary>
    internal long DurableEnd => _state.DurableEnd;

    /// <inheritdoc cref="LogNotes.VoidAbove"/>
    internal long? VoidAbove => _state.Notes.VoidAbove;

    /// <inheritdoc cref="PartitionLogOptions.Home"/>
    internal LogDirectory? Home => _state.Home;

    internal LogHome NotedHome => new(_state);

    /// <summary>Whether the load found records missing that had been flushed.</summary>
    internal bool WasDamaged { get; }

    /// <summary>For tests of the rule that nothing syncs under this lock.</summary>
    internal bool IsLockedByThisThread => _state.AppendLock.IsHeldByCurrentThread;

    /// <summary>The high watermark that <see cref="UpdateHighWatermark"/> last set; before the first call, the local start.</summary>
    public long HighWatermark => _state.HighWatermark;

    /// <summary>The high watermark of the last run, until <see cref="RestoreHighWatermark"/> has used it.</summary>
    internal long CheckpointedHighWatermark { private get; set; }

    /// <summary>
    /// Consumers with read_committed read up to here (exclusive): the high watermark, or the first offset of an undecided transaction.
    /// </summary>
    public long LastStableOffset => _state.LastStableOffset;

    /// <summary>Every record below this offset has been compacted.</summary>
    public long CleanedUpTo => _state.CleanedUpTo;

    /// <summary>The total size of all segments in bytes.</summary>
    public long Size => SegmentRetention.TotalSize(_state.Segments);

    public int SegmentCount => _state.Segments.Count;

    public long FirstSegmentBaseOffset => _state.Segments.First.BaseOffset;

    /// <summary>The start for the checkpoint, or null for none. The first segment does not make it redundant, because a power loss may bring back earlier ones.</summary>
    internal long? StartToCheckpoint => DeletedBelow is > 0 and long start ? start : null;

    public long ActiveSegmentBaseOffset => _state.Segments.Active.BaseOffset;

    public int ActiveSegmentSize => _state.Segments.Active.Size;

    public LeaderEpochCache Epochs => _state.Epochs;

    /// <summary>What recovery did when the log was opened, or null if none was needed.</summary>
    public RecoveryReport? Recovery { get; }

    /// <summary>The disk failed, so the log can no longer be read or written.</summary>
    public bool IsFailed => _state.IsFailed;

    /// <summary>How many times records were removed from the end. Waits for a truncation in progress.</summary>
    internal int Truncations
    {
        get
        {
            lock (_state.AppendLock)
            {
                return _state.Truncations;
            }
        }
    }

    /// <summary>Like <see cref="Truncations"/>, but never waits. It rises before any record is removed.</summary>
    internal int TruncationsBegun => _state.Truncations;

    /// <summary>Tells whether the disk of the log hangs.</summary>
    internal DiskActivity Activity => _appends.Activity;

    internal bool HasTimedWork => Config.FlushMs != long.MaxValue || !_state.Deletions.IsEmpty || Flusher.HasWork || VoidAbove is not null;

    internal LogFlusher Flusher { get; }

    internal ResumePoints ResumePoints { get; }

    internal LogRetention Retention { get; }

    internal LogTiering Tiering { get; }

    internal LogProducers Producers { get; }

    internal LogSalvage Salvage { get; }

    internal LogDamage Damage => _state.Damage;

    internal LogHold Hold => _state.Hold;

    /// <summary>Lets the log move to another directory.</summary>
    internal LogRelocation Relocation { get; }

    /// <summary>Called after the changes that the log's owner does not cause itself. The append lock may be held.</summary>
    internal Action? OnStartMovedOrFailed
    {
        get => _state.OnStartMovedOrFailed;
        set => _state.OnStartMovedOrFailed = value;
    }

    /// <summary>Opens the log in a directory and recovers it if it was not closed cleanly. Creates a new log if there is none.</summary>
    /// <exception cref="IOException">The disk failed.</exception>
    public static PartitionLog Open(PartitionLogOptions options) => Open(options, new ScanBuffer());

    internal static PartitionLog Open(PartitionLogOptions options, ScanBuffer buffer) => new(options, LogLoader.Load(options, buffer));

    /// <summary>
    /// Appends as the leader: checks the batches, assigns offsets, stamps base offset, leader epoch and append time into
    /// <paramref name="batches"/> in place, and writes them with one call. Batches from <see cref="AppendOrigin.RaftLeader"/> keep their offsets
    /// and epochs. Invalid batches result in an error code, not an exception.
    /// </summary>
    public AppendResult AppendAsLeader(Memory<byte> batches, int leaderEpoch, AppendOrigin origin = AppendOrigin.Client) =>
        _appends.Flushed(AppendUnflushed(batches, leaderEpoch, origin));

    /// <summary>Like <see cref="AppendAsLeader"/>, but the caller must do a flush that is due.</summary>
    internal AppendResult AppendUnflushed(Memory<byte> batches, int leaderEpoch, AppendOrigin origin) => _appends.AsLeader(batches, leaderEpoch, origin);

    /// <summary>Appends a coordinator's batch only if the log ends at <paramref name="end"/>, and fails with OffsetOutOfRange otherwise.</summary>
    internal AppendResult AppendAsLeaderAt(long end, Memory<byte> batch, int leaderEpoch) =>
        _appends.Flushed(_appends.AsLeader(batch, leaderEpoch, AppendOrigin.Coordinator, end));

    /// <inheritdoc cref="LogAppends.AsCopy"/>
    internal AppendResult AppendCopy(Memory<byte> envelope, int leaderEpoch, Arrival? arrival = null) =>
        _appends.AsCopy(envelope, leaderEpoch, arrival);

    /// <summary>
    /// Like <see cref="AppendAsLeader"/>, but never waits for the disk: returns false, with nothing changed, if the append would have to. If a flush is due
    /// (<see cref="AppendResult.IsFlushDue"/>), the caller must do it.
    /// </summary>
    internal bool TryAppendAsLeader(Memory<byte> batches, int leaderEpoch, AppendOrigin origin, out AppendResult result) =>
        _appends.TryAsLeader(batches, leaderEpoch, origin, out result);

    /// <summary>
    /// Whether an append of this many bytes is likely to wait for the disk: because it begins a segment, because it is the first one since the log was opened,
    /// or because the kernel is throttling writers.
    /// </summary>
    internal bool MayWaitToAppend(int bytes) => Activity.Pace.IsSlow || !_writer.WritesToMemory(bytes, LogEndOffset, _state.Context.Now);

    /// <summary>Whether <see cref="AppendAsLeader"/> has to decompress or compress a produced batch, which can take a second.</summary>
    public bool OpensRecords(ReadOnlySpan<byte> batch)
    {
        LogConfig config = _state.Config;
        var header = new RecordBatchHeader(batch);
        return BatchRecompression.IsNeeded(batch, config)
            || (header.Attributes.Codec != CompressionCodec.None && BatchValidation.ChecksRecords(header, config, _state.Context.Now));
    }

    /// <summary>
    /// Appends batches from a leader at the offsets that they have. An incomplete batch at the end, as in any fetch response, is left out. Returns
    /// OffsetOutOfRange if the batches start below the log end offset.
    /// </summary>
    public AppendResult AppendAsFollower(ReadOnlyMemory<byte> batches, Arrival? arrival = null) =>
        _appends.Flushed(_appends.AsFollower(batches, leaderEpoch: null, arrival));

    /// <summary>Like <see cref="AppendAsFollower(ReadOnlyMemory{byte}, Arrival?)"/>, but never flushes.</summary>
    internal AppendResult AppendUnflushedAsFollower(ReadOnlyMemory<byte> batches, Arrival? arrival = null) =>
        _appends.AsFollower(batches, leaderEpoch: null, arrival);

    /// <summary>Like <see cref="AppendAsFollower(ReadOnlyMemory{byte}, Arrival?)"/>, but only while the log follows the leader of that epoch. Never flushes.</summary>
    internal AppendResult AppendAsFollower(ReadOnlyMemory<byte> batches, int leaderEpoch, Arrival? arrival = null) =>
        _appends.AsFollower(batches, leaderEpoch, arrival);

    /// <summary>The arrivals of the local segments, by offset.</summary>
    internal IEnumerable<Arrival> Arrivals => _state.Arrivals.All;

    /// <summary>Returns the arrival that a copy of the records just read at an offset has to get, in either tier.</summary>
    internal Arrival? ArrivalOf(long offset) => offset < LocalLogStartOffset && _history.Remote?.Find(offset, _history.Known) is { } range
        ? new Arrival(range.Segment.StartOffset, Math.Min(range.Segment.MaxTimestampMs, _state.Context.Now))
        : _state.Arrivals.Of(offset);

    /// <summary>
    /// Returns the batches below <paramref name="maxOffsetExclusive"/>, starting with the one that contains <paramref name="offset"/>, as a range of a segment
    /// file of about <paramref name="maxBytes"/>. With <paramref name="minOneMessage"/>, at least the first batch is complete. Returns
    /// OffsetMovedToTieredStorage for an offset between the log start and the local start.
    /// </summary>
    public LogReadResult Read(long offset, int maxBytes, bool minOneMessage, long maxOffsetExclusive) =>
        LogReader.Read(_state, offset, maxBytes, minOneMessage, maxOffsetExclusive);

    /// <summary>
    /// Like <see cref="Read"/>, but copies whole batches into pooled memory, for callers that need the bytes (down-conversion, coordinators).
    /// </summary>
    public (ErrorCode Error, IMemoryOwner<byte>? Memory, int Length) ReadToMemory(long offset, int maxBytes, bool minOneMessage, long maxOffsetExclusive)
    {
        try
        {
            return LogReader.ReadToMemory(_state, offset, maxBytes, minOneMessage, maxOffsetExclusive);
        }
        catch (IOException exception)
        {
            _state.Fail(exception);
            return (ErrorCode.KafkaStorageError, null, 0);
        }
    }

    /// <summary>
    /// Returns the aborted transactions that a read_committed consumer needs for records that it has read from <paramref name="fetchOffset"/>. Returns null if
    /// the log has been compacted since and may have lost them: the caller must then read again.
    /// </summary>
    public IReadOnlyList<AbortedTransaction>? AbortedTransactions(long fetchOffset, FileRecords records)
    {
        SegmentSet segments = _state.Segments;
        List<AbortedTransaction>? aborted = LogReader.AbortedTransactions(segments, fetchOffset, records, LogEndOffset);

        // The index of a segment that was deleted in the meantime looks empty.
        return _state.Segments == segments ? aborted : null;
    }

    /// <summary>Like <see cref="AbortedTransactions"/>, but treats an index that cannot be read as any other failure of the disk.</summary>
    internal ErrorCode ReadAbortedTransactions(long fetchOffset, FileRecords records, out IReadOnlyList<AbortedTransaction>? aborted)
    {
        try
        {
            aborted = AbortedTransactions(fetchOffset, records);
            return ErrorCode.None;
        }
        catch (IOException exception)
        {
            aborted = null;
            return _state.Fail(exception);
        }
    }

    /// <summary>
    /// Serves ListOffsets: finds the first record with at least this timestamp, or a special position (<see cref="ListOffsetsTimestamp"/>). The latest position
    /// is the log end offset. Records are searched in the local segments only.
    /// </summary>
    public TimestampOffset FetchOffsetByTimestamp(long timestamp)
    {
        _history.Regain();
        return OffsetSearch.Answer(_state, _history, timestamp);
    }

    /// <summary>
    /// Serves ListOffsets v0: up to <paramref name="max"/> base offsets of segments that were last written at or before a timestamp, newest first.
    /// </summary>
    public IReadOnlyList<long> OffsetsBefore(long timestamp, long highWatermark, int max) =>
        SegmentBoundaries.Before(_state.Context, _state.Segments, timestamp, LogStartOffset, highWatermark, max);

    public EpochEndOffset OffsetForLeaderEpoch(int epoch) => Epochs.EndOffsetOf(epoch, LogEndOffset);

    /// <summary>
    /// Gives a log that is not in use the high watermark of the last run. That happens only once, because other records may have
    /// those offsets later.
    /// </summary>
    internal void RestoreHighWatermark()
    {
        long checkpointed = Math.Min(CheckpointedHighWatermark, LogEndOffset);
        CheckpointedHighWatermark = 0;
        if (checkpointed > HighWatermark)
        {
            UpdateHighWatermark(checkpointed);
        }
    }

    /// <summary>
    /// Sets the high watermark, which limits retention and DeleteRecords and determines which transactions are decided. Never above the log end offset.
    /// </summary>
    public void UpdateHighWatermark(long highWatermark)
    {
        _state.HighWatermark = highWatermark;
        if (_state.FirstUnstableOffset >= 0)
        {
            lock (_state.AppendLock)
            {
                _state.Producers.OnHighWatermark(highWatermark);
                _state.PublishFirstUnstableOffset();
            }
        }
    }

    /// <summary>
    /// Begins a leader epoch at the log end offset: only its leader appends from now on. Returns KafkaStorageError if the disk failed.
    /// </summary>
    public ErrorCode BeginLeaderEpoch(int epoch)
    {
        Damage.OnHolesOfLeader(null);
        lock (_state.AppendLock)
        {
            _state.Role = new LogRole(IsLeader: true, epoch);
            return _state.Change(() => _state.Epochs.Assign(epoch, _state.LogEndOffset));
        }
    }

    /// <summary>From now on only records of that epoch's leader, which is another broker, are appended. Waits for an append in progress.</summary>
    internal void Follow(int leaderEpoch)
    {
        lock (_state.AppendLock)
        {
            _state.Role = new LogRole(IsLeader: false, leaderEpoch);
            _truncation.DropEmptyEpochs();
        }
    }

    /// <summary>Passes the end and the last record's epoch to a watcher: now, and before each new end is published.</summary>
    internal void WatchEnd(Action<long, int>? watcher)
    {
        lock (_state.AppendLock)
        {
            _state.OnEndMoving = watcher;
            watcher?.Invoke(LogEndOffset, Epochs.EpochOf(LogEndOffset - 1));
        }
    }

    /// <summary>Sets <see cref="IsLost"/>, which outlasts a restart. Clearing it touches the disk only if it is set.</summary>
    internal ErrorCode NoteLost(bool isLost)
    {
        if (!isLost && !IsLost)
        {
            return ErrorCode.None;
        }

        lock (_state.AppendLock)
        {
            return _state.Change(() => _state.Notes.NoteLost(isLost));
        }
    }

    /// <summary>Moves the only note of a kind, unless the disk is full. Returns KafkaStorageError if the disk failed.</summary>
    internal ErrorCode Note(NoteKind kind, long offset)
    {
        lock (_state.AppendLock)
        {
            return _state.Change(() => _state.Notes.TryMove(kind, offset));
        }
    }

    /// <summary>Applies new settings. If they say that the log is not tiered, its start rises to the local start.</summary>
    public void UpdateConfig(LogConfig config) => Retention.Configure(config);

    /// <summary>Writes <c>partition.metadata</c> if the topic id is not known yet.</summary>
    /// <exception cref="IOException">The disk failed or is full.</exception>
    public void AssignTopicId(Guid topicId)
    {
        if (TopicId != Guid.Empty || topicId == Guid.Empty)
        {
            return;
        }

        _state.Notes.Owe(LogNote.OfTopic(topicId));
        try
        {
            _state.Identity.Assign(topicId);
        }
        finally
        {
            Flusher.Post();
        }
    }

    /// <summary>Moves the log start offset forward, but never back. Returns OffsetOutOfRange for an offset above the high watermark.</summary>
    public ErrorCode DeleteRecords(long offset) => Retention.DeleteRecords(offset);

    /// <summary>Drops all records at and above an offset. Returns KafkaStorageError if the disk failed.</summary>
    public ErrorCode TruncateTo(long offset) => _truncation.Cut(offset, atBatch: false, leaderEpoch: null);

    /// <summary>Drops all records; the next one gets <paramref name="offset"/>.</summary>
    public ErrorCode TruncateFullyAndStartAt(long offset) => _truncation.Reset(offset, leaderEpoch: null);

    /// <summary>Like <see cref="TruncateTo(long)"/>, but never to the middle of a batch.</summary>
    internal ErrorCode TruncateBeforeBatchAt(long offset) => _truncation.Cut(offset, atBatch: true, leaderEpoch: null);

    /// <summary>
    /// Like <see cref="TruncateBeforeBatchAt"/>, but only while the log follows the leader of that epoch. Waits for no sync: readers see the new end at once, and
    /// appends fail with ReplicaNotAvailable until it is durable.
    /// </summary>
    internal ErrorCode TruncateTo(long offset, int leaderEpoch) => _truncation.Cut(offset, atBatch: true, leaderEpoch);

    /// <summary>Like <see cref="TruncateFullyAndStartAt(long)"/>, but only while the log follows the leader of that epoch. Waits for no sync.</summary>
    internal ErrorCode TruncateFullyAndStartAt(long offset, int leaderEpoch) => _truncation.Reset(offset, leaderEpoch);

    /// <summary>Closes the active segment and starts a new one at the log end offset. Does nothing if the active segment is empty.</summary>
    public ErrorCode Roll()
    {
        ErrorCode error = _state.Phase == LogPhase.Changing ? Flusher.FlushUpTo(0) : ErrorCode.None;
        lock (_state.AppendLock)
        {
            if (error != ErrorCode.None || _state.Phase == LogPhase.Changing)
            {
                return ErrorCode.KafkaStorageError;
            }

            error = ActiveSegmentSize == 0 ? error : _state.Change(() => _writer.RollAt(_state.LogEndOffset));
        }

        _writer.PostWork();
        return error;
    }

    /// <summary>Flushes everything that has been appended, so that it survives a power loss.</summary>
    public ErrorCode Flush() => Flusher.Flush(LogEndOffset);

    /// <summary>Flushes if <c>flush.ms</c> has passed since the last flush.</summary>
    public ErrorCode FlushIfDue(long now) => Flusher.FlushIfDueAt(_state.Context.UptimeAt(now));

    /// <summary>
    /// Removes segments that exceed the retention limits and returns how many. Their files are deleted after <c>file.delete.delay.ms</c>.
    /// </summary>
    public int DeleteOldSegments(long now) => Retention.DeleteOldSegments(now);

    /// <summary>Returns the range of the log that is worth compacting now, or null if there is none.</summary>
    internal DirtyRange? Dirty(long now) => _compaction.Dirty(now);

    /// <inheritdoc cref="LogCompaction.IsRollDue"/>
    internal bool IsRollDue(long now) => _compaction.IsRollDue(now);

    /// <inheritdoc cref="LogCompaction.IsActiveOverdue"/>
    internal bool IsActiveOverdue(long now) => _compaction.IsActiveOverdue(now);

    /// <summary>Compacts the range, concurrently with appends and reads. Returns false if that was not possible or did not finish.</summary>
    internal bool TryCompact(DirtyRange dirty, CompactionOptions options, CancellationToken cancellation) => _compaction.TryRun(dirty, options, cancellation);

    /// <summary>Deletes the files whose delay has passed.</summary>
    public ErrorCode DeleteDueFiles(long now) => DeleteFilesDueAt(_state.Context.UptimeAt(now));

    internal ErrorCode DeleteFilesDueAt(long uptime) => _state.Guarded(() => _state.Deletions.Run(uptime));

    /// <summary>Logs an unexpected exception of periodic work on this log.</summary>
    internal void ReportFailure(string task, Exception failure) => _state.Report(task, failure);

    public IReadOnlyList<ActiveProducer> ActiveProducers() => Producers.Active();

    /// <summary>Forgets producers that have been idle for <c>producer.id.expiration.ms</c>.</summary>
    public void ExpireProducers(long now)
    {
        lock (_state.AppendLock)
        {
            _state.Producers.Expire(now, _state.Context.ProducerIdExpirationMs());
        }
    }

    /// <summary>
    /// Flushes the log, writes a producer snapshot at its end, and trims and closes the files. Returns KafkaStorageError if any
    /// of that failed; the shutdown is not clean then.
    /// </summary>
    public ErrorCode Close()
    {
        if (HandoverEpoch is { } epoch && HighWatermark < LogEndOffset)
        {
            Note(NoteKind.Handover, epoch);
        }

        return _closing.Close();
    }

    /// <summary>Closes the files without writing anything, as a crash would.</summary>
    public void CloseHandles() => _closing.TryCloseHandles(Timeout.InfiniteTimeSpan);

    /// <summary>Like <see cref="CloseHandles"/>, but returns false if a sync or a compaction has not ended in time. The log takes no changes either way.</summary>
    internal bool TryCloseHandles(TimeSpan timeout) => _closing.TryCloseHandles(timeout);

    /// <summary>Takes the log offline because its directory failed. Nothing is read or written after that. Takes no lock.</summary>
    internal void GoOffline() => _state.GoOffline();

    /// <summary>Renames the directory of the log within the same parent. The next flush makes that durable.</summary>
    internal void MoveTo(string directory) => Relocation.MoveTo(directory, InUseRetry.MaxWait);
}
