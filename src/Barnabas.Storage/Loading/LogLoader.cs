using System.Runtime.InteropServices;
using Barnabas.Protocol.Records;
using Barnabas.Storage.Context;
using Barnabas.Storage.Directories;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Epochs;
using Barnabas.Storage.Producers;
using Barnabas.Storage.Segments;

namespace Barnabas.Storage.Loading;

/// <summary>
/// Opens the files of one partition directory. After a clean shutdown, it reads only names, sizes and the last batch. After any other shutdown, it reads every
/// segment once, starting with the one that contains the recovery point: it checks the CRC of each batch, rebuilds indexes, leader epochs and producer state,
/// and truncates the log at the first batch that is incomplete or damaged. For one load by one thread.
/// </summary>
internal sealed class LogLoader
{
    private readonly PartitionLogOptions _options;
    private readonly StorageContext _context;
    private readonly IDisk _disk;
    private readonly ScanBuffer _buffer;
    private readonly LeaderEpochCache _epochs;
    private readonly ProducerStateManager _producers = new();
    private readonly ProducerSnapshots _snapshots;
    private readonly List<LogSegment> _segments = [];
    private readonly List<RecoveryTruncation> _truncations = [];
    private bool _isNew;
    private int _recovered;
    private long _scanned;
    private (long Start, long End)? _gap;
    private long? _anyGap;

    /// <summary>The last segment in which recovery has found traces of compaction.</summary>
    private LogSegment? _compacted;

    public LogLoader(PartitionLogOptions options, ScanBuffer buffer)
    {
        _options = options;
        _context = options.Context;
        _disk = _context.Disk;
        _buffer = buffer;
        _epochs = new LeaderEpochCache(_disk, options.Directory);
        _snapshots = new ProducerSnapshots(_disk, options.Directory, _context.Logger);
    }

    /// <exception cref="IOException">The disk failed.</exception>
    public LoadedLog Load()
    {
        long started = _context.Time.GetTimestamp();
        string[] names = OpenDirectory();
        var identity = new PartitionIdentity(_disk, _options.Directory, _options.Names, names.Contains(PartitionMetadataFile.FileName));
        if (names.Contains(LeaderEpochCache.FileName))
        {
            EpochLoading.Read(_epochs, _options);
        }

        _snapshots.Scan(names);
        OpenSegments(names);
        if (!_options.HadCleanShutdown)
        {
            Recover();
        }

        long end = SettleEnd();
        long start = Math.Max(_options.LogStartOffset, _segments[0].BaseOffset);
        var segments = new SegmentSet([.. _segments]);
        if (EpochLoading.Settle(_epochs, _options, segments, start, end))
        {
            UnlessDiskFull(() => SaveEpochs(end));
        }

        LoadProducers(segments, start, end);

        TimeSpan duration = _context.Time.GetElapsedTime(started);
        RecoveryReport? report = null;
        if (_recovered > 0)
        {
            report = new RecoveryReport(_options.TopicPartition, _recovered, _scanned, duration, _truncations);
            // Do not log the recovery of empty partitions: dozens of such lines would hide the one that matters.
            if (_scanned > 0 || report.BytesTruncated > 0)
            {
                StorageLog.Recovered(
                    _context.Logger, _options.TopicPartition.ToString(), _recovered, _scanned, report.BytesTruncated, duration.TotalMilliseconds);
            }
        }

        bool asClosed = _options.HadCleanShutdown && _recovered == 0;
        long recoveryPoint = asClosed ? end : Math.Min(_options.RecoveryPoint, end);
        return new LoadedLog(segments, start, end, recoveryPoint, asClosed, identity, _epochs, _producers, _snapshots, report, _gap, _anyGap);
    }

    /// <summary>Returns the names of the files in the partition directory. Creates the directory if it does not exist.</summary>
    private string[] OpenDirectory()
    {
        _isNew = !_disk.DirectoryExists(_options.Directory);
        if (_isNew)
        {
            if (_options.Names is null)
            {
                _disk.EnsureDirectory(_options.Directory);
            }
            else
            {
                _disk.CreateDirectory(_options.Directory);
            }

            return [];
        }

        string[] names = _disk.Files(_options.Directory);
        names = Leftovers.Settle(_context.OpenFiles, _options.Directory, names) ? _disk.Files(_options.Directory) : names;
        while (OverflowedSegments.TrySplit(_context, _options.Directory, names))
        {
            Leftovers.Settle(_context.OpenFiles, _options.Directory, _disk.Files(_options.Directory));
            names = _disk.Files(_options.Directory);
        }

        return names;
    }

    private void OpenSegments(string[] names)
    {
        var logs = new HashSet<long>();
        var indexes = new HashSet<long>();
        foreach (string name in names)
        {
            if (LogFileNames.TryParse(name, LogFileNames.Log, out long offset))
            {
                logs.Add(offset);
            }
        }

        foreach (string name in names)
        {
            bool isOffsetIndex = LogFileNames.TryParse(name, LogFileNames.Index, out long offset);
            if (!isOffsetIndex
                && !LogFileNames.TryParse(name, LogFileNames.TimeIndex, out offset)
                && !LogFileNames.TryParse(name, LogFileNames.TransactionIndex, out offset))
            {
                continue;
            }

            if (!logs.Contains(offset))
            {
                StorageLog.OrphanedIndex(_context.Logger, name);
                _disk.DeleteFile(Path.Combine(_options.Directory, name));
            }
            else if (isOffsetIndex)
            {
                indexes.Add(offset);
            }
        }

        foreach (long offset in logs.Order())
        {
            _segments.Add(NewSegment(offset));
        }

        int firstToRecover = _options.HadCleanShutdown ? _segments.Count : FirstToRecover();
        for (int i = 0; i < firstToRecover && i < _segments.Count; i++)
        {
            LogSegment segment = _segments[i];
            string? fault = !indexes.Contains(segment.BaseOffset) ? "the offset index is missing"
                : segment.TransactionIndex.File.Length % TransactionIndex.EntrySize != 0 ? "the transaction index is incomplete"
                : null;
            if (fault is not null)
            {
                StorageLog.MissingIndex(_context.Logger, segment.Log.Path, fault);
                RestoreProducersAt(i);
                RecoverSegment(i, deleteLater: false);
                SaveRebuilt(segment);
            }
        }
    }

    /// <summary>Syncs at once, because a later start checks a segment below the recovery point only if its offset index is missing.</summary>
    private void SaveRebuilt(LogSegment segment)
    {
        try
        {
            segment.WriteIndexes();
            segment.Sync(indexes: true);
        }
        catch (IOException exception) when (exception.IsTransient())
        {
            _context.Report(new LogEvent.DiskFull(_options.TopicPartition, exception.Message));
            segment.KeepIndexesInMemory();
            _disk.SyncDirectory(_options.Directory);
        }

        UnlessDiskFull(() => SaveEpochs(long.MaxValue));
    }

    private void SaveEpochs(long end)
    {
        _epochs.Save(end);
        _disk.SyncDirectory(_options.Directory);
    }

    /// <summary>Index of the segment that holds the recovery point.</summary>
    private int FirstToRecover() => Math.Max(_segments.FindLastIndex(segment => segment.BaseOffset <= _options.RecoveryPoint), 0);

    private void Recover()
    {
        int first = FirstToRecover();
        if (first >= _segments.Count)
        {
            return;
        }

        RestoreProducersAt(first);
        for (int i = first; i < _segments.Count; i++)
        {
            if (!RecoverSegment(i, deleteLater: true))
            {
                break;
            }
        }

        // Replace any snapshot at the end of the log with the state that recovery has read from the records.
        UnlessDiskFull(() => _snapshots.Take(_producers));
    }

    /// <summary>
    /// Writes data that can wait, or that only speeds up the next startup. A full disk is logged and otherwise ignored, because it must not keep a broker from
    /// serving reads. Index entries stay in memory then and are written with the next flush.
    /// </summary>
    private void UnlessDiskFull(Action write)
    {
        try
        {
            write();
        }
        catch (IOException exception) when (exception.IsTransient())
        {
            _context.Report(new LogEvent.DiskFull(_options.TopicPartition, exception.Message));
        }
    }

    /// <summary>
    /// Recovers one segment. Returns false if its end was truncated; with <paramref name="deleteLater"/>, all later segments have then been deleted.
    /// </summary>
    private bool RecoverSegment(int index, bool deleteLater)
    {
        LogSegment segment = _segments[index];
        int fileSize = (int)Math.Min(segment.Log.Length, int.MaxValue);
        segment.BeginRebuild();
        (int valid, long lastOffset, string? fault) = fileSize == 0 ? (0, segment.BaseOffset - 1, null) : Rebuild(segment, fileSize);
        segment.EndRebuild(valid);
        UnlessDiskFull(segment.WriteIndexes);
        _recovered++;
        _scanned += valid;
        if (fault is null && deleteLater && index + 1 < _segments.Count && _segments[index + 1].BaseOffset is var next && next > lastOffset + 1)
        {
            fault = _options.IsWithoutGaps ? $"the next segment starts at offset {next}" : null;
            if (fault is null)
            {
                NoteGap(segment, lastOffset + 1, next);
            }
        }

        if (fault is not null)
        {
            CutOff(index, deleteLater ? _segments.Count - index - 1 : 0, fileSize - valid, lastOffset, fault);
            return false;
        }

        if (valid == 0 && fileSize > 0)
        {
            // A clean shutdown does not flush a log without records. If a power loss brought the zeros back, new records would be appended after them.
            segment.Sync(indexes: false);
        }

        if (index + 1 < _segments.Count)
        {
            UnlessDiskFull(segment.BecomeInactive);
            _producers.AdvanceMapEndOffset(_segments[index + 1].BaseOffset);
            UnlessDiskFull(() => _snapshots.Take(_producers));
        }

        return true;
    }

    private void NoteGap(LogSegment segment, long start, long end)
    {
        _anyGap ??= start;
        if (!MayBeLost(segment, start, end))
        {
            return;
        }

        if (end > _options.LogStartOffset)
        {
            _gap ??= (start, end);
        }
        else
        {
            // The lost records were deleted anyway, but they may have had later sequences and the markers of open transactions.
            _producers.Clear(end);
        }
    }

    /// <summary>
    /// Whether the offsets between two segments may be the unflushed end of the first. Without a recovery point the whole log is read, including parts that
    /// were compacted before the topic's policy changed. A future log is new, and may not have a recovery point yet.
    /// </summary>
    private bool MayBeLost(LogSegment segment, long start, long end) =>
        (_options.HasRecoveryPoint || _options.Directory.EndsWith(PartitionDirectoryName.Future, StringComparison.Ordinal))
        && start >= Math.Max(_options.RecoveryPoint, _options.CleanedUpTo)
        && segment.CanHold(end - 1)
        && segment != _compacted;

    /// <summary>
    /// Reads the batches of a segment and rebuilds its indexes. Stops at the first batch that is incomplete or damaged. Returns the total size and the last
    /// offset of the valid batches, and what is wrong after them.
    /// </summary>
    private (int Valid, long LastOffset, string? Fault) Rebuild(LogSegment segment, int fileSize)
    {
        using SegmentFile.Use log = segment.Log.Open();
        var scanner = new SegmentScanner(log.File, 0, fileSize, _buffer);
        int valid = 0;
        int lastIndexed = 0;
        long lastOffset = segment.BaseOffset - 1;
        string? fault = null;
        while (scanner.MoveNext() && scanner.CheckBatch())
        {
            BatchFrame frame = scanner.Frame;
            // Check the offset separately: the CRC does not cover it, and the page that was lost may have held only the offset of this batch.
            if (frame.BaseOffset <= lastOffset || !segment.CanHold(frame.LastOffset))
            {
                fault = $"offset {frame.BaseOffset} cannot follow offset {lastOffset} in the segment with base offset {segment.BaseOffset}";
                break;
            }

            if (!frame.IsLegacy && new RecordBatchHeader(scanner.Batch.Span).RecordCount < frame.LastOffset - lastOffset)
            {
                // Compaction has reached this point, perhaps on another replica and under an earlier policy, and explains the earlier gaps.
                (_compacted, _gap) = (segment, null);
            }

            segment.Rebuild(frame, valid, ref lastIndexed, _options.Config.IndexIntervalBytes);
            if (frame.Magic == RecordBatchHeader.CurrentMagic)
            {
                Replay(scanner.Batch, segment);
            }

            lastOffset = frame.LastOffset;
            valid += (int)frame.Size;
        }

        fault ??= scanner.Fault;
        return (valid, lastOffset, fault is not null && IsReserved(segment, log.File, valid, fileSize) ? null : fault);
    }

    /// <summary>
    /// Whether the segment ends in space that was reserved for records (<c>preallocate</c>) and never used, rather than in the first zeros of a batch that was
    /// cut off. No segment with records follows such a segment. Checks only the two ends of the space, which may be large; it is cut off in either case.
    /// </summary>
    private bool IsReserved(LogSegment segment, IDiskFile file, int position, int end)
    {
        Span<byte> bytes = _buffer.Bytes.AsSpan(0, Math.Min(_buffer.Bytes.Length, end - position));
        return (bytes.Length >= BatchFrame.HeaderSize || end == _options.Config.SegmentBytes)
            && !bytes[..file.Read(bytes, position)].ContainsAnyExcept((byte)0)
            && !bytes[..file.Read(bytes, end - bytes.Length)].ContainsAnyExcept((byte)0)
            && _segments.TrueForAll(other => other.BaseOffset <= segment.BaseOffset || other.Size == 0);
    }

    private void Replay(ReadOnlyMemory<byte> batch, LogSegment segment)
    {
        var header = new RecordBatchHeader(batch.Span);
        if (_producers.Apply(batch, out AbortedTransaction aborted))
        {
            segment.TransactionIndex.Append(aborted);
        }

        if (header.PartitionLeaderEpoch > _epochs.LatestEpoch)
        {
            _epochs.Assign(header.PartitionLeaderEpoch, header.BaseOffset);
        }
    }

    private void CutOff(int index, int later, long cut, long lastOffset, string reason)
    {
        LogSegment segment = _segments[index];
        for (int i = index + 1; i <= index + later; i++)
        {
            cut += _segments[i].Log.Length;
            _snapshots.MarkDeleted(_segments[i].BaseOffset);
            _segments[i].Delete();
        }

        // Sync the truncation. Otherwise the next power loss may bring back the truncated bytes, after or between new records.
        segment.Sync(indexes: false);
        _disk.SyncDirectory(_options.Directory);
        _segments.RemoveRange(index + 1, later);
        _truncations.Add(new RecoveryTruncation(segment.Log.Path, segment.Size, lastOffset + 1, cut, later, reason));
        StorageLog.Truncated(_context.Logger, segment.Log.Path, segment.Size, lastOffset, reason, cut, later);
    }

    /// <summary>Returns the log end offset, and creates a segment to append to if there is none.</summary>
    private long SettleEnd()
    {
        if (_segments.Count > 0)
        {
            long end = _segments[^1].ReadNextOffset();
            if (end >= _options.LogStartOffset)
            {
                return end;
            }

            _context.Report(new LogEvent.EndBeforeStart(_options.TopicPartition, end, _options.LogStartOffset));
            foreach (LogSegment segment in _segments)
            {
                segment.Delete();
            }

            _segments.Clear();
            _epochs.Clear();
            _snapshots.DeleteAll();
            _producers.Clear(_options.LogStartOffset);
        }

        LogSegment first = NewSegment(_options.LogStartOffset);
        void Create() => first.Create(_options.Config.Preallocate ? _options.Config.SegmentBytes : 0);
        if (_isNew)
        {
            Create();
        }
        else
        {
            // A power loss has left no records. That must not take the whole log directory offline, and the files are created on first use anyway.
            UnlessDiskFull(Create);
        }

        _segments.Add(first);
        if (_options.LogStartOffset > 0)
        {
            // The deleted segments must not come back before this one.
            _disk.SyncDirectory(_options.Directory);
        }

        return _options.LogStartOffset;
    }

    private LogSegment NewSegment(long baseOffset) => new(
        _context.OpenFiles,
        _options.Directory,
        baseOffset,
        _context.Now,
        _context.Jitter(Math.Min(_options.Config.SegmentJitterMs, _options.Config.EffectiveSegmentMs)));

    /// <summary>
    /// Restores the producer state as of the start of a segment. Snapshots from before the first segment are not
    /// used, because they lack what was deleted since.
    /// </summary>
    private void RestoreProducersAt(int segment) =>
        RestoreProducers(Math.Max(_options.LogStartOffset, _segments[0].BaseOffset), _segments[segment].BaseOffset);

    private void LoadProducers(SegmentSet segments, long start, long end)
    {
        // Delete the snapshots beyond the end first. One of them, which belongs to lost records, would otherwise be mistaken for the snapshot at the end of the
        // log.
        _snapshots.DeleteOutside(start, end);
        _snapshots.DeleteStray(segments);

        // A log that was closed cleanly and has no snapshot dates from before producer ids existed, so it has no producer state.
        if (_options.HadCleanShutdown && _recovered == 0 && _snapshots.IsEmpty)
        {
            _producers.Clear(end);
            return;
        }

        if (_recovered == 0 || _producers.MapEndOffset != end)
        {
            RestoreProducers(start, end);
        }

        _producers.OnLogStartOffset(start);
    }

    private void RestoreProducers(long start, long end) =>
        ProducerRestoration.Restore(_producers, _snapshots, CollectionsMarshal.AsSpan(_segments), start, end, _context, _buffer);
}
