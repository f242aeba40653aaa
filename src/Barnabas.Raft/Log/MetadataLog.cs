using System.Buffers;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Records;
using Barnabas.Protocol.Wire;
using Barnabas.Raft.Consensus;
using Barnabas.Raft.Quorum;
using Barnabas.Raft.Snapshots;
using Barnabas.Raft.Voters;
using Barnabas.Storage;
using Barnabas.Storage.Checkpoints;
using Barnabas.Storage.Configuration;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Loading;
using Barnabas.Storage.Records;
using Barnabas.Storage.Segments;

namespace Barnabas.Raft.Log;

/// <summary>
/// <c>__cluster_metadata-0</c>: the log of metadata records, with its snapshots. Opening it recovers it as Kafka does: partial snapshots are deleted,
/// a torn tail is cut off, and a log that ends before the latest snapshot restarts there. Owned by the quorum's loop unless a member says otherwise.
/// </summary>
internal sealed class MetadataLog : IDisposable
{
    /// <summary>The size limit of a batch, as in Kafka. One decision of the controller must fit in it.</summary>
    public const int MaxBatchBytes = 8 * 1024 * 1024;

    private const int ReadBytes = 1024 * 1024;
    private const string DirectoryName = "__cluster_metadata-0";
    private const string PartitionMetadata = "partition.metadata";

    private readonly MetadataLogOptions _options;
    private readonly IDisk _disk;
    private readonly SortedSet<OffsetAndEpoch> _snapshots = [];
    private volatile PartitionLog _log;

    /// <summary>The snapshot that last failed its check, so that it is read and reported only once.</summary>
    private OffsetAndEpoch? _damaged;

    /// <summary>The offset of a snapshot that has just passed its check, which spares the next cleaning from reading it.</summary>
    private long _checkedOffset = -1;
    private bool _isGivenUp;

    /// <summary>The lineage of the latest snapshot, once <see cref="Resume"/> has read it.</summary>
    private volatile Lineage _lineage = Lineage.None;

    private MetadataLog(MetadataLogOptions options)
    {
        _options = options;
        _disk = options.Storage.Disk;
        Directory = PathIn(options.LogDirectory);
        _disk.EnsureDirectory(Directory);
        MetadataStrays.DeleteLeftovers(_disk, Directory);
        ReplacedLog.Settle(_disk, Directory);
        LoadSnapshots();
        WritePartitionMetadata();
        _log = OpenSegments();
        DropUnreadableSnapshots();

        // The log may also be longer than the snapshot and yet end in an older epoch: then it belongs to a history that the snapshot has replaced.
        if (LatestSnapshot is { } latest && new OffsetAndEpoch(_log.LogEndOffset, _log.Epochs.LatestEpoch).CompareTo(latest) < 0)
        {
            Check(_log.TruncateFullyAndStartAt(latest.Offset));
        }

        if (_log.LogStartOffset > 0 && !_snapshots.Any(s => s.Offset >= _log.LogStartOffset))
        {
            throw new RaftStorageException(
                $"The metadata log in {Directory} starts at offset {_log.LogStartOffset}, and no snapshot holds what was before it.");
        }

        if (_log.NotedCommit > EndOffset)
        {
            // The records that come next are not those that the note meant.
            Check(_log.Note(NoteKind.Committed, EndOffset));
            LogSyncer.Beside(_disk, Directory).SyncDirectory(Directory);
        }
    }

    /// <summary>The directory that holds the log's files.</summary>
    public string Directory { get; }

    public long StartOffset => _log.LogStartOffset;

    /// <summary>
    /// The snapshot that the log continues, or zeros if it has everything. A few records before that snapshot may still be there, but what preceded them is no
    /// longer known.
    /// </summary>
    internal OffsetAndEpoch Start => StartOffset == 0 ? default : _snapshots.First(snapshot => snapshot.Offset >= StartOffset);

    /// <summary>The offset of the next record.</summary>
    public long EndOffset => _log.LogEndOffset;

    /// <summary>The epoch of the last batch, or of the latest snapshot if the log is empty, or 0 if there is neither.</summary>
    public int LastEpoch => Math.Max(_log.Epochs.LatestEpoch, LatestSnapshot?.Epoch ?? 0);

    public OffsetAndEpoch? LatestSnapshot => _snapshots.Count == 0 ? null : _snapshots.Max;

    /// <summary>The bytes of the segments and the snapshots.</summary>
    internal long Size => _log.Size + _snapshots.Sum(id => _disk.FileLength(Path.Combine(Directory, SnapshotFileName.Of(id))));

    /// <summary>Other software leaves no note. But no controller writes metadata before the log's first record is committed.</summary>
    private long KnownCommit => _log.NotedCommit ?? (StartOffset == 0 && Read(0, VoterSetState.Static, static _ => { }).Any() ? 1 : 0);

    /// <summary>The path of the metadata log inside a log directory.</summary>
    public static string PathIn(string logDirectory) => Path.Combine(logDirectory, DirectoryName);

    /// <exception cref="IOException">The disk failed.</exception>
    /// <exception cref="RaftStorageException">The log and its snapshots together do not hold all the metadata.</exception>
    public static MetadataLog Open(MetadataLogOptions options) => new(options);

    public Snapshot ReadSnapshot(OffsetAndEpoch id) => Snapshot.Read(_disk, Path.Combine(Directory, SnapshotFileName.Of(id)), id);

    /// <summary>Returns the latest snapshot, if there is one, and takes over the <see cref="Lineage"/> that later snapshots pass on.</summary>
    internal Snapshot? Resume()
    {
        Snapshot? snapshot = LatestSnapshot is { } latest ? ReadSnapshot(latest) : null;
        _lineage = snapshot?.Lineage ?? Lineage.None;
        return snapshot;
    }

    /// <summary>
    /// Reads data batches in order, starting with the one that contains <paramref name="offset"/>. Control batches update the voter set and are
    /// skipped. Reports the voter set after each batch.
    /// </summary>
    public IEnumerable<QuorumBatch> Read(long offset, VoterSetState voters, Action<VoterSetState> onVoters) => Read(offset, EndOffset, voters, onVoters);

    /// <summary>Like the other overload, but stops at <paramref name="endOffset"/>, which has to be the end of a batch.</summary>
    internal IEnumerable<QuorumBatch> Read(long offset, long endOffset, VoterSetState voters, Action<VoterSetState> onVoters)
    {
        var decoder = new BatchDecoder(voters);
        while (offset < endOffset)
        {
            (ErrorCode error, IMemoryOwner<byte>? memory, int length) = _log.ReadToMemory(offset, ReadBytes, minOneMessage: true, endOffset);
            using (memory)
            {
                Check(error);
                if (memory is null || length == 0)
                {
                    throw NothingAt(offset, endOffset);
                }

                foreach (QuorumBatch batch in Decode(decoder, memory.Memory[..length]))
                {
                    yield return batch;
                }

                offset = NextOffset(memory.Memory.Span[..length]);
            }
        }

        onVoters(decoder.Voters);
    }

    private RaftStorageException NothingAt(long offset, long endOffset) =>
        new($"The metadata log in {Directory} has nothing to read at offset {offset}, before its end {endOffset}.");

    /// <summary>Appends a batch that already carries its offset and epoch. It survives a power failure only after <see cref="Flush"/>.</summary>
    /// <exception cref="RaftStorageException">Nothing was appended.</exception>
    public void Append(Memory<byte> batch)
    {
        AppendResult result = _log.AppendAsLeader(batch, -1, AppendOrigin.RaftLeader);
        if (result.ErrorCode != ErrorCode.None)
        {
            throw new RaftStorageException($"The metadata log in {Directory} cannot be appended to: {result.ErrorCode} {result.ErrorMessage}")
            {
                IsDiskFailure = result.ErrorCode == ErrorCode.KafkaStorageError,
            };
        }
    }

    /// <summary>Appends batches exactly as they were fetched.</summary>
    /// <exception cref="RaftStorageException">The disk failed, or the batches do not continue the log.</exception>
    internal void AppendFetched(IReadOnlyList<ReplicatedBatch> batches)
    {
        foreach (ReplicatedBatch batch in batches)
        {
            AppendResult result = _log.AppendAsFollower(batch.Bytes);
            if (result.ErrorCode != ErrorCode.None)
            {
                throw new RaftStorageException($"The metadata log in {Directory} cannot append the leader's records: {result.ErrorCode} {result.ErrorMessage}");
            }
        }
    }

    /// <summary>Reads whole batches starting at an offset, at least one if there are any.</summary>
    internal IReadOnlyList<ReplicatedBatch> ReadReplicated(long offset, int maxBytes)
    {
        (ErrorCode error, IMemoryOwner<byte>? memory, int length) = _log.ReadToMemory(offset, maxBytes, minOneMessage: true, _log.LogEndOffset);
        using (memory)
        {
            Check(error);
            var batches = new List<ReplicatedBatch>();
            byte[] bytes = memory is null ? [] : memory.Memory[..length].ToArray();
            int position = 0;
            foreach (RecordBatchHeader header in new RecordBatchEnumerator(bytes))
            {
                int size = header.SizeInBytes;
                Memory<byte> batch = bytes.AsMemory(position, size);
                batches.Add(new ReplicatedBatch(header.BaseOffset, (int)(header.NextOffset - header.BaseOffset), header.PartitionLeaderEpoch, batch) { Voters = VoterRecords.In(batch) });
                position += size;
            }

            return batches;
        }
    }

    /// <summary>Finds the voters at every point of the log after a snapshot.</summary>
    /// <param name="configured">The voters if the log names none.</param>
    /// <param name="latest">The latest snapshot, or null if there is none.</param>
    internal VoterHistory ReadVoters(VoterSet configured, Snapshot? latest)
    {
        var history = new VoterHistory(configured);
        if (latest is not null)
        {
            history.RestartAfter(latest.Id, latest.Voters);
        }

        for (long offset = latest?.Id.Offset ?? StartOffset; offset < EndOffset;)
        {
            IReadOnlyList<ReplicatedBatch> batches = ReadReplicated(offset, ReadBytes);
            if (batches.Count == 0)
            {
                throw NothingAt(offset, EndOffset);
            }

            foreach (ReplicatedBatch batch in batches)
            {
                if (batch.BaseOffset >= offset && batch.Voters is { } change)
                {
                    history.Append(batch.BaseOffset, change);
                }

                offset = batch.EndOffset;
            }
        }

        return history;
    }

    /// <summary>Truncates the log to an offset.</summary>
    internal void Truncate(long endOffset) => Check(_log.TruncateTo(endOffset));

    /// <summary>Replaces the whole log with a snapshot fetched from another node.</summary>
    internal void RestartAfter(Snapshot snapshot)
    {
        if (ReplacedLog.IsPlanned(_disk, Directory))
        {
            Check(_log.Close());
            ReplacedLog.Settle(_disk, Directory);
            _snapshots.Clear();
            _log = OpenSegments();
        }

        _lineage = snapshot.Lineage;
        _snapshots.Add(snapshot.Id);
        Check(_log.TruncateFullyAndStartAt(snapshot.Id.Offset));
    }

    /// <summary>What the quorum needs to know about this log.</summary>
    internal LogOutline Outline()
    {
        OffsetAndEpoch start = Start;
        IReadOnlyList<EpochEntry> epochs = _log.Epochs.Entries;
        int first = Math.Max(epochs.Count(entry => entry.StartOffset <= start.Offset) - 1, 0);
        return new LogOutline(start, EndOffset, epochs.Skip(first).Select(entry => (entry.Epoch, entry.StartOffset)), LatestSnapshot)
        {
            EarlierCommit = KnownCommit,
            KnowsCommit = _log.NotedCommit is not null,
        };
    }

    /// <summary>The timestamp of the batch that has an offset, or null if that batch cannot be read. Thread-safe.</summary>
    internal long? TimestampAt(long offset) => TimestampAt(offset, static _ => true);

    /// <summary>The epochs below an offset. Thread-safe.</summary>
    internal Lineage LineageUpTo(long endOffset) =>
        _lineage.Extend(_log.Epochs.Entries, Math.Min(endOffset, EndOffset), start => TimestampAt(start, ControlBatches.IsLeaderChange));

    /// <summary>The header of the latest snapshot, or null if that snapshot does not end at the offset.</summary>
    internal SnapshotHeader? HeaderOfSnapshotAt(long endOffset) => LatestSnapshot is { } latest && latest.Offset == endOffset
        ? Snapshot.ReadHeader(_disk, Path.Combine(Directory, SnapshotFileName.Of(latest)))
        : null;

    private long? TimestampAt(long offset, Func<ReadOnlyMemory<byte>, bool> isWanted)
    {
        (_, IMemoryOwner<byte>? memory, int length) = _log.ReadToMemory(offset, 1, minOneMessage: true, EndOffset);
        using (memory)
        {
            ReadOnlyMemory<byte> batch = memory?.Memory[..length] ?? default;
            bool isIntact = RecordBatchValidator.Check(batch.Span, out _) == RecordBatchFault.None;
            return isIntact && isWanted(batch) ? new RecordBatchHeader(batch.Span).MaxTimestamp : null;
        }
    }

    /// <summary>Flushes everything appended, so that it survives a power failure.</summary>
    public void Flush() => Check(_log.Flush());

    /// <summary>Writes a snapshot file. Thread-safe. The snapshot counts only after <see cref="AddSnapshot"/>.</summary>
    public void WriteSnapshot(OffsetAndEpoch id, long lastTimestamp, VoterSetState voters, IEnumerable<ReadOnlyMemory<byte>> records)
    {
        Lineage lineage = LineageUpTo(id.Offset) with { LastTimestamp = TimestampAt(id.Offset - 1) };
        using var writer = new SnapshotWriter(_disk, Directory, SnapshotFileName.Of(id), id, lastTimestamp, voters, _options.Storage.Now, lineage);
        foreach (ReadOnlyMemory<byte> record in records)
        {
            writer.Append(record);
        }

        writer.Freeze();
    }

    /// <summary>Checks a new snapshot now if reading it would hold up the quorum during the next cleaning. Thread-safe.</summary>
    internal void CheckIfLarge(OffsetAndEpoch id)
    {
        try
        {
            string path = Path.Combine(Directory, SnapshotFileName.Of(id));
            if (_disk.FileExists(path) && _disk.FileLength(path) > MaxBatchBytes && ErrorOf(id) is null)
            {
                Volatile.Write(ref _checkedOffset, id.Offset);
            }
        }
        catch (FileInUseException)
        {
            // The cleaning checks it instead.
        }
    }

    internal bool HasSnapshotFile(OffsetAndEpoch id) => _disk.FileExists(Path.Combine(Directory, SnapshotFileName.Of(id)));

    public void AddSnapshot(OffsetAndEpoch id)
    {
        if (id.Offset <= StartOffset && !HasSnapshotFile(id))
        {
            // The file has moved with the log that a leader's snapshot replaced.
            return;
        }

        _lineage = LineageUpTo(id.Offset);
        _snapshots.Add(id);
    }

    /// <summary>Sets the end of the committed records. Snapshots and retention stay below it.</summary>
    public void UpdateHighWatermark(long offset)
    {
        _log.UpdateHighWatermark(offset);
        if (offset > (_log.NotedCommit ?? 0))
        {
            Check(_log.Note(NoteKind.Committed, offset));
        }
    }

    /// <summary>
    /// Deletes the oldest snapshots beyond retention but always keeps the latest, then the log below the oldest snapshot left, then segments whose
    /// deletion delay has passed. No snapshot is deleted while the latest one is damaged.
    /// </summary>
    public void Clean(long now)
    {
        // A file that is in use is left for the next call.
        using InUseRetry.Scope scope = InUseRetry.Within(InUseRetry.Brief);
        bool isLatestIntact = LatestSnapshot is { } latest && Interlocked.CompareExchange(ref _checkedOffset, -1, latest.Offset) == latest.Offset;
        while (_snapshots.Count > 1 && IsBeyondRetention(_snapshots.Min, now) && (isLatestIntact = isLatestIntact || IsIntact(_snapshots.Max)))
        {
            OffsetAndEpoch oldest = _snapshots.Min;
            try
            {
                _disk.DeleteFile(Path.Combine(Directory, SnapshotFileName.Of(oldest)));
            }
            catch (FileInUseException)
            {
                break;
            }

            _snapshots.Remove(oldest);
            Check(_log.DeleteRecords(_snapshots.Min.Offset));
        }

        _log.Flusher.NoteFlushed();
        _log.DeleteOldSegments(now);
        Check(_log.DeleteDueFiles(now));
    }

    /// <summary>
    /// Called if the quorum was recovered without this log. A mere copy is set aside when it is closed. That of a voter
    /// stays, because the recovery may have been a mistake.
    /// </summary>
    /// <returns>What the operator has to do.</returns>
    internal string GiveUp(VoterState voters, ReplicaKey self)
    {
        // Configured voters have left the settings by now, so any controller may have been one.
        bool isVoter = voters.IsDynamic ? voters.Voters.Contains(self) : _options.MayVote;
        _isGivenUp = !isVoter;
        return _isGivenUp
            ? "Start it again. It sets its copy of the metadata log aside, and fetches the new one."
            : $"To let it join as a new controller, move {Directory} out of the log directories, "
                + "run 'barnabas storage format' with --replace, and start the node. Its partitions stay.";
    }

    /// <summary>Sets the log aside when it is closed. If the node dies before that, the next start deletes the findings.</summary>
    /// <exception cref="IOException">The disk failed.</exception>
    internal void GiveUpUnverified(byte[] findings)
    {
        LogSyncer.Beside(_disk, Directory).Replace(Path.Combine(Directory, MetadataStrays.Findings), findings);
        _isGivenUp = true;
    }

    public void Dispose()
    {
        _log.Flusher.NoteFlushed();
        _log.Close();
        if (_isGivenUp)
        {
            _isGivenUp = false;
            MetadataStrays.SetAside(_options.Storage, Directory);
        }
    }

    private static long NextOffset(ReadOnlySpan<byte> batches)
    {
        long next = -1;
        foreach (RecordBatchHeader header in new RecordBatchEnumerator(batches))
        {
            next = header.NextOffset;
        }

        return next;
    }

    private List<QuorumBatch> Decode(BatchDecoder decoder, ReadOnlyMemory<byte> bytes)
    {
        var batches = new List<QuorumBatch>();
        int position = 0;
        try
        {
            while (position < bytes.Length)
            {
                // Recovery checked the files at startup, but the disk may have damaged them since.
                if (RecordBatchValidator.Check(bytes.Span[position..], out int size) is not RecordBatchFault.None and var fault)
                {
                    throw new InvalidRecordsException($"{fault}.", fault.ToErrorCode());
                }

                if (decoder.Decode(bytes.Slice(position, size)) is { } batch)
                {
                    batches.Add(batch);
                }

                position += size;
            }
        }
        catch (InvalidRecordsException e)
        {
            long offset = new RecordBatchHeader(bytes.Span[position..]).BaseOffset;
            throw new RaftStorageException($"The metadata log in {Directory} is damaged at offset {offset}: {e.Message}", e);
        }

        return batches;
    }

    /// <summary>Falls back to an older snapshot, or to none, if the log has every record from there up to the latest snapshot.</summary>
    private void DropUnreadableSnapshots()
    {
        var unreadable = _snapshots.Reverse().Where(static id => id.Offset > 0)
            .Select(id => (Id: id, Error: ErrorOf(id))).TakeWhile(static one => one.Error is not null).ToList();
        if (unreadable is not [var latest, ..])
        {
            return;
        }

        long fallback = _snapshots.Reverse().ElementAtOrDefault(unreadable.Count).Offset;
        int epoch = _log.Epochs.Entries.LastOrDefault(entry => entry.StartOffset < latest.Id.Offset).Epoch;
        if (StartOffset > fallback || EndOffset < latest.Id.Offset || epoch != latest.Id.Epoch)
        {
            _log.CloseHandles();
            throw new RaftStorageException(
                $"{latest.Error} No other file has that metadata. Restore the snapshot from a backup. If a majority of the controllers "
                + $"runs without this node, move {Directory} out of the log directories instead, and the node copies the metadata.");
        }

        foreach ((OffsetAndEpoch id, string? error) in unreadable)
        {
            QuorumLog.SnapshotDropped(_options.Storage.Logger, error!);
            _disk.DeleteFile(Path.Combine(Directory, SnapshotFileName.Of(id)));
            _snapshots.Remove(id);
        }
    }

    /// <summary>Returns why a snapshot cannot be read, or null if it can.</summary>
    private string? ErrorOf(OffsetAndEpoch id)
    {
        try
        {
            Snapshot.Check(_disk, Path.Combine(Directory, SnapshotFileName.Of(id)));
            return null;
        }
        catch (Exception failure) when (failure is RaftStorageException or UnauthorizedAccessException or (IOException and not FileInUseException))
        {
            return failure.Message;
        }
    }

    private bool IsIntact(OffsetAndEpoch id)
    {
        if (id == _damaged)
        {
            return false;
        }

        try
        {
            if (ErrorOf(id) is not { } error)
            {
                return true;
            }

            _damaged = id;
            QuorumLog.OlderSnapshotsKept(_options.Storage.Logger, Directory, error);
            return false;
        }
        catch (FileInUseException)
        {
            return false;
        }
    }

    private bool IsBeyondRetention(OffsetAndEpoch id, long now)
    {
        return (_options.RetentionBytes > 0 && Size > _options.RetentionBytes)
            || (_options.RetentionMs > 0 && now - _disk.LastModified(Path.Combine(Directory, SnapshotFileName.Of(id))) > _options.RetentionMs);
    }

    private PartitionLog OpenSegments() => PartitionLog.Open(new PartitionLogOptions
    {
        TopicPartition = new TopicPartition("__cluster_metadata", 0),
        Directory = Directory,
        Context = _options.Storage,
        LogStartOffset = 0,
        IsWithoutGaps = true,
        RefusesDamage = _options.MayVote,
        Config = new LogConfig
        {
            SegmentBytes = _options.SegmentBytes,
            SegmentMs = _options.SegmentMs,
            MaxMessageBytes = MaxBatchBytes,
            RetentionBytes = -1,
            RetentionMs = -1,
        },
    });

    private void LoadSnapshots()
    {
        foreach (string name in _disk.Files(Directory))
        {
            if (SnapshotFileName.TryParse(name, out OffsetAndEpoch id))
            {
                _snapshots.Add(id);
            }
            else if (name.EndsWith(SnapshotFileName.PartialSuffix, StringComparison.Ordinal)
                || name.EndsWith(SnapshotFileName.DeletedSuffix, StringComparison.Ordinal))
            {
                _disk.DeleteFile(Path.Combine(Directory, name));
            }
        }
    }

    private void WritePartitionMetadata()
    {
        string path = Path.Combine(Directory, PartitionMetadata);
        if (!_disk.FileExists(path))
        {
            _disk.ReplaceFile(path, $"version: 0\ntopic_id: {KafkaUuid.ToText(KafkaUuid.MetadataTopicId)}");
        }
    }

    private void Check(ErrorCode error)
    {
        if (error != ErrorCode.None)
        {
            throw new RaftStorageException($"The metadata log in {Directory} failed: {error}.");
        }
    }
}
