using Barnabas.Storage.Configuration;
using Barnabas.Storage.Disk;

namespace Barnabas.Storage.Segments;

/// <summary>
/// A segment of a partition log: the record file with its offset, time and transaction indexes. The last segment of a log is the active one, and
/// batches are appended to it under the log's append lock. The others are closed and do not change. Read by any thread: <see cref="Size"/> is published
/// after the bytes and the index entries below it.
/// </summary>
internal sealed class LogSegment
{
    private const int ScanBuffer = 4096;

    /// <summary>One lock for all segments, because it is taken about once per segment and never held while the disk is read.</summary>
    private static readonly Lock LoadingMaxTimestamp = new();

    private volatile int _size;
    private volatile UncheckedRange? _unchecked;
    private long _maxTimestamp;
    private long _offsetOfMaxTimestamp;
    private bool _maxTimestampKnown;
    private bool _isNew;
    private long _firstBatchTimestamp = Unknown;
    private int _bytesSinceIndexEntry;
    private int _writtenBehind;

    private const long Unknown = long.MinValue;

    public LogSegment(OpenFiles files, string directory, long baseOffset, long created, long rollJitterMs, string suffix = "")
    {
        BaseOffset = baseOffset;
        Created = created;
        RollJitterMs = rollJitterMs;
        Log = new SegmentFile(files, LogFileNames.Of(directory, baseOffset, LogFileNames.Log) + suffix);
        OffsetIndex = new OffsetIndex(new SegmentFile(files, LogFileNames.Of(directory, baseOffset, LogFileNames.Index) + suffix), baseOffset);
        TimeIndex = new TimeIndex(new SegmentFile(files, LogFileNames.Of(directory, baseOffset, LogFileNames.TimeIndex) + suffix), baseOffset);
        TransactionIndex = new TransactionIndex(new SegmentFile(files, LogFileNames.Of(directory, baseOffset, LogFileNames.TransactionIndex) + suffix));
        _size = Log.Length is <= int.MaxValue and long length ? (int)length : throw new IOException($"{Log.Path} is larger than a segment can be.");
        _writtenBehind = _size;
    }

    public long BaseOffset { get; }

    /// <summary>When the segment was created, in milliseconds since the epoch.</summary>
    public long Created { get; private set; }

    public long RollJitterMs { get; }

    public SegmentFile Log { get; }

    public OffsetIndex OffsetIndex { get; }

    public TimeIndex TimeIndex { get; }

    public TransactionIndex TransactionIndex { get; }

    /// <summary>See <see cref="KeepIndexesInMemory"/>.</summary>
    public bool HasUnsavedIndexes { get; private set; }

    /// <summary>Null until a reader has caught up with the appends.</summary>
    public RecentBatches? Recent { get; set; }

    /// <summary>Null unless a recovery has skipped records that nothing has checked since. Changed under the append lock.</summary>
    public UncheckedRange? Unchecked
    {
        get => _unchecked;
        set => _unchecked = value;
    }

    /// <summary>The sizes of the entries in the index files. Read under the append lock, after <see cref="WriteIndexes"/>.</summary>
    public (long Offsets, long Times, long Aborted) IndexBytes =>
        ((long)OffsetIndex.Count * OffsetIndex.EntrySize, (long)TimeIndex.Count * TimeIndex.EntrySize, TransactionIndex.Length);

    /// <summary>Bytes of the record file that hold whole batches.</summary>
    public int Size => _size;

    /// <summary>The largest timestamp of all batches and the last offset of the batch that has it; (-1, base offset) if no batch has a timestamp.</summary>
    public (long Timestamp, long Offset) MaxTimestamp
    {
        get
        {
            if (!Volatile.Read(ref _maxTimestampKnown))
            {
                // A search reads this without the append lock, and must not overwrite what an append or a truncation has set in the meantime.
                (long timestamp, long offset) = TimeIndex.PeekLastEntry();
                lock (LoadingMaxTimestamp)
                {
                    if (!_maxTimestampKnown)
                    {
                        SetMaxTimestamp(timestamp, offset);
                    }
                }
            }

            return (Volatile.Read(ref _maxTimestamp), Volatile.Read(ref _offsetOfMaxTimestamp));
        }
    }

    /// <summary>The timestamp that retention uses: the largest one of the records or, if they have none, the time when the file was last written.</summary>
    public long LargestTimestamp => MaxTimestamp.Timestamp is >= 0 and long timestamp ? timestamp : LastModified;

    public long LastModified => Log.LastModified ?? Created;

    public bool CanHold(long offset) => OffsetIndex.IsRelative(offset, BaseOffset);

    /// <summary>Creates the files of a new segment now, so that a full disk is noticed before anything refers to them.</summary>
    public void Create(long preallocate)
    {
        Log.Create(preallocate);
        OffsetIndex.File.Create(0);
        TimeIndex.File.Create(0);
        OffsetIndex.MakeWritable();
        TimeIndex.MakeWritable();
        _size = 0;
        _writtenBehind = 0;
        _isNew = true;
    }

    /// <summary>Whether the next append must go to a new segment, by Kafka's rules: size, age, full indexes, and the range of relative offsets.</summary>
    public bool ShouldRoll(int appendSize, long appendMaxTimestamp, long appendLastOffset, long now, LogConfig config)
    {
        int size = _size;
        return size > (long)config.SegmentBytes - appendSize
            || (size > 0 && WaitedForRoll(now, appendMaxTimestamp) > config.EffectiveSegmentMs - RollJitterMs)
            || OffsetIndex.IsFull(config.SegmentIndexBytes)
            || TimeIndex.IsFull(config.SegmentIndexBytes)
            || !CanHold(appendLastOffset);
    }

    /// <summary>
    /// Whether it has records and is older than <c>segment.ms</c>, whatever their timestamps say. A restart resets
    /// <see cref="Created"/>, but not the time of the file.
    /// </summary>
    public bool IsOverdue(long now, LogConfig config) =>
        _size > 0 && now - Math.Min(Created, LastModified) > config.EffectiveSegmentMs - RollJitterMs;

    /// <summary>
    /// Whether a record may have waited for <c>max.compaction.lag.ms</c>, by the broker's clock. Only for a segment from before
    /// a restart, whose creation is not known, does the first timestamp count too.
    /// </summary>
    public bool HasReachedCompactionLag(long now, LogConfig config) =>
        _size > 0 && config.MaxCompactionLagMs < long.MaxValue
        && (now - Math.Min(Created, LastModified) > config.MaxCompactionLagMs
            || (!_isNew && FirstBatchTimestamp() is > 0 and long first && now - first > config.MaxCompactionLagMs));

    /// <summary>
    /// Writes batches at the end, adds index entries by Kafka's rule, and returns the new size. If the write fails, the file is truncated, so that the segment
    /// is unchanged. Readers do not see the bytes before <see cref="PublishSize"/>.
    /// </summary>
    /// <exception cref="IOException">The disk failed or is full.</exception>
    public int Append(ReadOnlySpan<byte> batches, int indexIntervalBytes)
    {
        int position = _size;
        try
        {
            Log.Write(batches, position);
        }
        catch (IOException)
        {
            CutBack(position);
            throw;
        }

        while (BatchFrame.TryParse(batches, out BatchFrame frame))
        {
            if (position == 0)
            {
                _firstBatchTimestamp = frame.MaxTimestamp;
            }

            if (frame.MaxTimestamp > MaxTimestamp.Timestamp)
            {
                SetMaxTimestamp(frame.MaxTimestamp, frame.LastOffset);
            }

            if (_bytesSinceIndexEntry > indexIntervalBytes)
            {
                AddIndexEntry(frame.LastOffset, position);
                _bytesSinceIndexEntry = 0;
            }

            Recent?.Add(frame, position);
            int size = (int)frame.Size;
            _bytesSinceIndexEntry += size;
            position += size;
            batches = batches[size..];
        }

        return position;
    }

    public void PublishSize(int size) => _size = size;

    /// <summary>
    /// Returns the bytes appended since the last successful call, as soon as they fill a chunk. Returns only whole chunks, so that the page that the next
    /// append writes to is not among them. Called under the append lock.
    /// </summary>
    public bool TryTakeAppended(int chunk, out int position, out int length)
    {
        position = _writtenBehind;
        length = (_size / chunk * chunk) - position;
        if (length <= 0)
        {
            return false;
        }

        _writtenBehind = position + length;
        return true;
    }

    /// <summary>
    /// Finds the first batch whose last offset is at or above <paramref name="offset"/>. Returns false if there is none. The position in
    /// <paramref name="found"/> is then where the search ended, which is before <paramref name="end"/> if the bytes there are not a batch.
    /// </summary>
    public bool TryFind(long offset, IDiskFile file, int end, out SegmentPosition found)
    {
        int start = OffsetIndex.Lookup(offset).Position;
        Span<byte> buffer = stackalloc byte[ScanBuffer];
        var reader = new BatchFrameReader(file, start, end, buffer);
        while (reader.MoveNext())
        {
            BatchFrame frame = reader.Current;
            if (frame.LastOffset >= offset)
            {
                found = new SegmentPosition(frame.BaseOffset, frame.LastOffset, (int)reader.Position, (int)frame.Size, frame.MaxTimestamp);
                return true;
            }
        }

        found = default(SegmentPosition) with { Position = (int)reader.NextPosition };
        return false;
    }

    /// <summary>Finds the offset after the last batch, or the base offset of an empty segment. Returns false if the file does not end with that batch.</summary>
    public bool TryReadNextOffset(out long next, bool usesIndex = true)
    {
        next = BaseOffset;
        if (_size == 0)
        {
            return true;
        }

        int start = !usesIndex || OffsetIndex.Count == 0 ? 0 : OffsetIndex.Entry(OffsetIndex.Count - 1).Position;
        if (start < 0 || start >= _size)
        {
            return false;
        }

        Span<byte> buffer = stackalloc byte[ScanBuffer];
        using SegmentFile.Use log = Log.Open();
        var reader = new BatchFrameReader(log.File, start, _size, buffer);
        while (reader.MoveNext())
        {
            next = reader.Current.LastOffset + 1;
        }

        return reader.NextPosition == _size;
    }

    /// <summary>Returns the timestamp of the first batch, or -1 if there is none.</summary>
    public long FirstBatchTimestamp()
    {
        if (_firstBatchTimestamp == Unknown && _size > 0)
        {
            Span<byte> buffer = stackalloc byte[BatchFrame.HeaderSize];
            using SegmentFile.Use log = Log.Open();
            var reader = new BatchFrameReader(log.File, 0, _size, buffer);
            _firstBatchTimestamp = reader.MoveNext() ? reader.Current.MaxTimestamp : -1;
        }

        return _firstBatchTimestamp == Unknown ? -1 : _firstBatchTimestamp;
    }

    /// <summary>Returns the total size of the batches below an offset.</summary>
    public int SizeBelow(long offset)
    {
        using SegmentFile.Use log = Log.Open();
        return TryFind(offset, log.File, _size, out SegmentPosition position) ? position.Position : _size;
    }

    /// <summary>Hides the batches beyond a size from readers. Changes no file: <see cref="TrimTo"/> has to follow before the next append.</summary>
    public void EndAt(int size, long now)
    {
        Recent = null;
        _size = size;
        _writtenBehind = Math.Min(_writtenBehind, size);
        if (_unchecked is { } range && range.Bytes > size)
        {
            _unchecked = size == 0 ? null : range with { Bytes = size };
        }

        _bytesSinceIndexEntry = 0;
        if (size == 0)
        {
            Created = now;
            _firstBatchTimestamp = Unknown;
        }
    }

    /// <summary>Removes the hidden batches from the files, and the index entries from an offset on.</summary>
    public void TrimTo(long offset)
    {
        OffsetIndex.TruncateTo(offset);
        TimeIndex.TruncateTo(offset);
        TransactionIndex.TruncateTo(offset);
        TrimLog();
        RescanMaxTimestamp();
    }

    /// <summary>
    /// Closes the segment for appends: adds the last time index entry, trims the files to their content, and frees the memory of the indexes.
    /// </summary>
    public void BecomeInactive()
    {
        AddClosingTimeEntry();
        SealIndexes();
        TrimLog();
    }

    /// <summary>Writes the index entries that are only in memory, and frees their memory. Called under the append lock, when the segment takes no more appends.</summary>
    public void SealIndexes()
    {
        Recent = null;
        TimeIndex.Seal();
        TransactionIndex.WriteOut();
        if (!HasUnsavedIndexes)
        {
            OffsetIndex.Seal();
        }
    }

    /// <summary>Called when the other indexes are durable. Once the offset index exists, a start trusts them.</summary>
    public void OnOtherIndexesSaved() => HasUnsavedIndexes = false;

    /// <summary>Makes the record file durable and, with <paramref name="indexes"/>, what has been written of the indexes. May run concurrently with appends.</summary>
    public void Sync(LogSyncer syncer, bool indexes)
    {
        Log.Sync(syncer);
        if (indexes)
        {
            SyncIndexes(syncer);
        }
    }

    /// <summary>Makes what has been written of the indexes durable. May run concurrently with appends.</summary>
    public void SyncIndexes(LogSyncer syncer)
    {
        if (!HasUnsavedIndexes)
        {
            OffsetIndex.File.Sync(syncer);
        }

        TimeIndex.File.Sync(syncer);
        TransactionIndex.Sync(syncer);
    }

    /// <summary>Writes index entries that are only in memory to the files. Called under the append lock.</summary>
    public void WriteIndexes()
    {
        OffsetIndex.WriteOut();
        TimeIndex.WriteOut();
        TransactionIndex.WriteOut();
    }

    /// <summary>Called if rebuilt indexes find no space. Deletes the file of the offset index, so that a start rebuilds them again until they are sealed.</summary>
    public void KeepIndexesInMemory()
    {
        OffsetIndex.DeleteFile();
        HasUnsavedIndexes = true;
    }

    /// <summary>Leaves the files as a clean shutdown does: adds the last time index entry, and trims them.</summary>
    public void Complete()
    {
        if (Volatile.Read(ref _maxTimestampKnown) && _size > 0)
        {
            TimeIndex.MakeWritable();
            AddClosingTimeEntry();
        }

        SealIndexes();
        TrimLog();
    }

    /// <summary>Removes preallocated space and hidden batches from the record file.</summary>
    public void TrimLog()
    {
        if (Log.Exists && Log.Length != _size)
        {
            Log.SetLength(_size);
        }
    }

    /// <summary>Closes the files without writing.</summary>
    public void Close()
    {
        Log.Close();
        OffsetIndex.Close();
        TimeIndex.Close();
        TransactionIndex.Close();
    }

    /// <summary>The log file, and then its indexes.</summary>
    public SegmentFile[] Files => [Log, OffsetIndex.File, TimeIndex.File, TransactionIndex.File];

    /// <summary>Closes the handles that nobody uses at the moment. The files are opened again when they are needed.</summary>
    public void CloseUnused()
    {
        Log.CloseIfIdle();
        OffsetIndex.File.CloseIfIdle();
        TimeIndex.File.CloseIfIdle();
        TransactionIndex.File.CloseIfIdle();
    }

    /// <summary>Called when the directory of the segment has been renamed.</summary>
    public void RelocateTo(string directory)
    {
        Log.RelocateTo(directory);
        OffsetIndex.File.RelocateTo(directory);
        TimeIndex.File.RelocateTo(directory);
        TransactionIndex.File.RelocateTo(directory);
    }

    /// <summary>Closes and deletes the files. A read in progress can still finish.</summary>
    public void Delete()
    {
        Close();
        Log.Delete();
        OffsetIndex.File.Delete();
        TimeIndex.File.Delete();
        TransactionIndex.File.Delete();
    }

    /// <summary>Clears the index entries and timestamps before recovery rebuilds them.</summary>
    public void BeginRebuild()
    {
        Recent = null;
        OffsetIndex.Reset();
        TimeIndex.Reset();
        TransactionIndex.Reset();
        SetMaxTimestamp(TimeIndex.NoTimestamp, BaseOffset);
        _firstBatchTimestamp = Unknown;
        _bytesSinceIndexEntry = 0;
    }

    /// <summary>Like <see cref="BeginRebuild"/>, but keeps what belongs to a beginning. Returns the position in the last index entry.</summary>
    public int ResumeRebuild(in SegmentPrefix kept, (long Timestamp, long Offset) maxTimestamp)
    {
        OffsetIndex.Keep(kept.Offsets.Bytes);
        TimeIndex.Keep(kept.Times.Bytes);
        TransactionIndex.Reset(kept.Aborted.Bytes);
        SetMaxTimestamp(maxTimestamp.Timestamp, maxTimestamp.Offset);
        return OffsetIndex.Count == 0 ? 0 : OffsetIndex.Entry(OffsetIndex.Count - 1).Position;
    }

    /// <summary>Adds a batch that recovery has found to be valid. Creates the same index entries as if the batch had been appended alone.</summary>
    public void Rebuild(in BatchFrame frame, int position, ref int lastIndexed, int indexIntervalBytes)
    {
        if (position == 0)
        {
            _firstBatchTimestamp = frame.MaxTimestamp;
        }

        if (frame.MaxTimestamp > _maxTimestamp)
        {
            SetMaxTimestamp(frame.MaxTimestamp, frame.LastOffset);
        }

        if (position - lastIndexed > indexIntervalBytes)
        {
            AddIndexEntry(frame.LastOffset, position);
            lastIndexed = position;
        }
    }

    /// <summary>Finishes recovery and truncates everything after the valid batches.</summary>
    public void EndRebuild(int validBytes)
    {
        if (Log.Length != validBytes)
        {
            Log.SetLength(validBytes);
        }

        _size = validBytes;
        _writtenBehind = validBytes;
        AddClosingTimeEntry();
    }

    private void AddIndexEntry(long lastOffset, int position)
    {
        OffsetIndex.Append(lastOffset, position);
        (long timestamp, long offset) = MaxTimestamp;
        TimeIndex.MaybeAppend(timestamp, offset);
    }

    private void AddClosingTimeEntry()
    {
        (long timestamp, long offset) = MaxTimestamp;
        TimeIndex.MaybeAppend(timestamp, offset);
    }

    private long WaitedForRoll(long now, long appendMaxTimestamp) =>
        FirstBatchTimestamp() is >= 0 and long first ? appendMaxTimestamp - first : now - Created;

    private void CutBack(int size)
    {
        try
        {
            Log.SetLength(size);
        }
        catch (IOException)
        {
            // Harmless: bytes above the published size are never read, the next append overwrites them, and recovery recognizes torn bytes by their CRC.
        }
    }

    private void RescanMaxTimestamp()
    {
        (long timestamp, long offset) = TimeIndex.LastEntry;
        Span<byte> buffer = stackalloc byte[ScanBuffer];
        using SegmentFile.Use log = Log.Open();
        var reader = new BatchFrameReader(log.File, OffsetIndex.Lookup(offset).Position, _size, buffer);
        while (reader.MoveNext())
        {
            if (reader.Current.MaxTimestamp > timestamp)
            {
                (timestamp, offset) = (reader.Current.MaxTimestamp, reader.Current.LastOffset);
            }
        }

        lock (LoadingMaxTimestamp)
        {
            SetMaxTimestamp(timestamp, offset);
        }
    }

    private void SetMaxTimestamp(long timestamp, long offset)
    {
        Volatile.Write(ref _offsetOfMaxTimestamp, offset);
        Volatile.Write(ref _maxTimestamp, timestamp);
        Volatile.Write(ref _maxTimestampKnown, true);
    }
}
