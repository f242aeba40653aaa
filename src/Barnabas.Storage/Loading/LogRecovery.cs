using System.Runtime.InteropServices;
using Barnabas.Storage.Context;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Epochs;
using Barnabas.Storage.Producers;
using Barnabas.Storage.Segments;

namespace Barnabas.Storage.Loading;

/// <summary>
/// The one recovery rule: scan the segments that are not known to be sealed, and cut the log at the first bad batch, or at the first segment whose valid
/// bytes differ from the note of its successor. A gap without a note is compaction. See docs/design/storage.md. For one load by one thread.
/// </summary>
internal sealed class LogRecovery(
    PartitionLogOptions options,
    List<LogSegment> segments,
    LogNotes notes,
    Guid topicId,
    LogSyncer syncer,
    LeaderEpochCache epochs,
    ProducerStateManager producers,
    ProducerSnapshots snapshots,
    ScanBuffer buffer)
{
    private readonly StorageContext _context = options.Context;
    private readonly SegmentScan _scan = new(producers, epochs, buffer, options);
    private readonly List<RecoveryTruncation> _truncations = [];
    private long _flushed = Math.Max(options.RecoveryPoint, Math.Min(FlushedBy(notes), notes.VoidAbove ?? long.MaxValue));
    private long _scannedBytes;
    private int _scannedSegments;
    private ResumePoint? _point;

    public bool HasScanned => _scannedSegments > 0;

    /// <summary>Whether records are missing that had been flushed.</summary>
    public bool IsDamaged { get; private set; }

    /// <summary>The offset of the resume point at which the scan has begun, or 0.</summary>
    public long ResumedAt => _point?.Note.Offset ?? 0;

    /// <summary>
    /// The first segment that a crash may have left incomplete: the one that holds the recovery point or the resume point,
    /// whichever is later, or an earlier one that is not sealed.
    /// </summary>
    public int FirstUnsealed()
    {
        int recoveryPoint = Math.Max(segments.FindLastIndex(segment => segment.BaseOffset <= options.RecoveryPoint), 0);
        int noted = segments.FindIndex(Math.Min(1, segments.Count), segment => notes.BytesBefore(segment.BaseOffset) is not null);
        int unsealed = noted < 0 ? segments.Count : noted - 1;
        int first = Math.Min(unsealed, recoveryPoint);
        if (notes.Of(NoteKind.Resume) is not { } note || note.From < segments.ElementAtOrDefault(first)?.BaseOffset)
        {
            return first;
        }

        int index = segments.FindIndex(segment => segment.BaseOffset == note.From);
        if (index >= 0 && index <= unsealed && Read(note) is { } point && point.Fits(segments[index], buffer) && TryNoteUnchecked(first, index))
        {
            _point = point;
            return index;
        }

        DiscardPoint();
        return first;
    }

    /// <summary>Removes the resume point, for good, before anything that it describes changes. The records that it had flushed are still expected.</summary>
    public void DiscardPoint()
    {
        if (notes.Of(NoteKind.Resume) is { } note)
        {
            _flushed = Math.Max(_flushed, Read(note) is null ? 0 : note.Offset);
            notes.Remove(static other => other.Kind == NoteKind.Resume);
            syncer.SyncDirectory(options.Directory);
        }
    }

    /// <summary>Scans from a segment to the end of the log.</summary>
    public void RecoverFrom(int first)
    {
        if (_point is null)
        {
            RestoreProducersAt(first);
        }

        for (int i = first; i < segments.Count; i++)
        {
            Recover(i, keepsLater: false);
        }

        // Replace any snapshot at the end of the log with the state that recovery has read from the records.
        options.UnlessDiskFull(() => snapshots.Take(producers));
    }

    /// <summary>Scans one sealed segment whose indexes are unusable. Syncs them at once, because the next start will trust them.</summary>
    public void RebuildSealed(int index)
    {
        LogSegment segment = segments[index];
        RestoreProducersAt(index);

        // No crash explains a fault here, and this may be the only copy of the later segments.
        Recover(index, keepsLater: !options.IsWithoutGaps);
        if (!options.UnlessDiskFull(() => Save(segment)))
        {
            segment.KeepIndexesInMemory();
            syncer.SyncDirectory(options.Directory);
        }

        options.UnlessDiskFull(() => epochs.Save(long.MaxValue, syncer));
    }

    /// <summary>Notices the loss of whole batches, which leaves nothing for a scan to find.</summary>
    /// <exception cref="DamagedLogException">The log must not go on without them.</exception>
    public void CheckEnd(long end)
    {
        if (end < _flushed && !IsDamaged && !(segments is [.., var last] && IsGapFrom(last, last.Size)))
        {
            OnDamage(end, "the files end there");
            _context.Report(new LogEvent.Damaged(options.TopicPartition, end, "the files end there", KeptIn: null));
        }
    }

    /// <summary>Notices the loss of segments, or of their last batches, in the middle of the log.</summary>
    public SegmentChain CheckChain(SegmentSet found, long localStart)
    {
        // A tiered log has its first records in the store.
        if (notes.Start is null && notes.Of(NoteKind.Chain) is { } noted
            && Math.Max(noted.From, options.LogStartOffset) is var expected && expected < localStart)
        {
            _context.Report(new LogEvent.StartsLater(options.TopicPartition, expected, localStart));
        }

        var chain = new SegmentChain(notes);
        bool areNoted = true;
        foreach ((long from, long end) in chain.Load(found))
        {
            if (end > localStart)
            {
                areNoted &= NoteHole(from, end);
            }
        }

        if (areNoted)
        {
            chain.Update(found);
        }

        return chain;
    }

    /// <summary>Restores the producer state as of an offset. Snapshots from before the first segment lack what was deleted since.</summary>
    public void RestoreProducers(long end) => ProducerRestoration.Restore(
        producers, snapshots, CollectionsMarshal.AsSpan(segments), Math.Max(options.LogStartOffset, segments[0].BaseOffset), end, _context, buffer);

    /// <summary>Logs and returns what was done, or null if nothing was.</summary>
    public RecoveryReport? Report(TimeSpan duration)
    {
        if (!HasScanned)
        {
            return null;
        }

        var report = new RecoveryReport(options.TopicPartition, _scannedSegments, _scannedBytes, duration, _truncations);

        // Do not log the recovery of empty partitions: dozens of such lines would hide the one that matters.
        if (_scannedBytes > 0 || report.BytesTruncated > 0)
        {
            StorageLog.Recovered(
                _context.Logger, options.TopicPartition.ToString(), _scannedSegments, _scannedBytes, report.BytesTruncated, duration.TotalMilliseconds);
        }

        return report;
    }

    private static long FlushedBy(LogNotes notes) => notes.Find(static note => note.Kind == NoteKind.Flushed)?.Offset ?? 0;

    private bool LacksFlushed(LogSegment segment, in SegmentScan.Result scanned) =>
        scanned.NextOffset < _flushed && !IsGapFrom(segment, scanned.ValidBytes);

    /// <summary>Whether the flushed offsets after a position never had records here, because the log was cut in a gap.</summary>
    private bool IsGapFrom(LogSegment segment, long position) =>
        notes.All.Any(note => note.Kind == NoteKind.Gap && note.From == segment.BaseOffset && note.Bytes == position && note.Offset >= _flushed);

    private ResumePoint? Read(LogNote note) => ResumePoint.Read(_context.Disk, options.Directory, note, topicId);

    /// <summary>Returns false if the disk has no room for the notes. No later start would then know of the skipped records.</summary>
    private bool TryNoteUnchecked(int first, int last) => options.UnlessDiskFull(() =>
    {
        for (int i = first; i <= last; i++)
        {
            notes.Add(new LogNote(NoteKind.Unchecked, segments[i].BaseOffset));
        }
    });

    /// <summary>Reports a hole that is new. Returns false if the disk has no room for its note.</summary>
    private bool NoteHole(long from, long end)
    {
        if (notes.Find(note => note.Kind == NoteKind.Hole && note.Offset == end && note.From <= from) is not null)
        {
            return true;
        }

        IsDamaged = true;
        _context.Report(new LogEvent.Damaged(options.TopicPartition, from, "a segment is missing or too short", KeptIn: null) { ResumesAt = end });
        return options.UnlessDiskFull(() => notes.NoteHole(from, end));
    }

    private void Save(LogSegment segment)
    {
        segment.WriteIndexes();
        segment.Sync(syncer, indexes: true);
    }

    private void RestoreProducersAt(int segment) => RestoreProducers(segments[segment].BaseOffset);

    private void Recover(int index, bool keepsLater)
    {
        LogSegment segment = segments[index];
        long size = segment.Log.Length;
        ResumePoint? point = _point?.Note.From == segment.BaseOffset ? _point : null;
        if (point is null && notes.Of(NoteKind.Resume)?.From == segment.BaseOffset)
        {
            DiscardPoint();
        }

        SegmentScan.Result scanned = _scan.Run(segment, limit: notes.Announcement?.Offset ?? long.MaxValue, point);
        producers.EndReplay(_context.Now);
        _scannedSegments++;
        _scannedBytes += scanned.ValidBytes - (point?.Note.Bytes ?? 0);
        if (FaultOf(index, scanned) is { } fault)
        {
            Cut(index, scanned, fault, later: keepsLater ? 0 : segments.Count - index - 1);
        }

        segment.EndRebuild(scanned.ValidBytes);
        if (scanned.ValidBytes < size)
        {
            // Otherwise the next power loss may bring back the truncated bytes, after or between new records.
            segment.Sync(syncer, indexes: false);
        }

        options.UnlessDiskFull(segment.WriteIndexes);
        if (index + 1 < segments.Count)
        {
            options.UnlessDiskFull(segment.BecomeInactive);
            producers.AdvanceMapEndOffset(segments[index + 1].BaseOffset);
            options.UnlessDiskFull(() => snapshots.Take(producers));
        }
    }

    /// <summary>Returns why the log has to end in this segment, or null if it need not.</summary>
    private string? FaultOf(int index, in SegmentScan.Result scanned)
    {
        long? next = index + 1 < segments.Count ? segments[index + 1].BaseOffset : null;

        // Without gaps, the offsets tell as much as a note. They also stay true when a tool rewrites the voters in a segment.
        if (!options.IsWithoutGaps && next is { } baseOffset && notes.BytesBefore(baseOffset) is { } written)
        {
            return written == scanned.ValidBytes ? null : scanned.Fault ?? $"the segment had {written} bytes when the next one began";
        }

        // Only the last segment with records can have unused space.
        bool isUnused = scanned.EndsInZeros && !LacksFlushed(segments[index], scanned)
            && segments.Skip(index + 1).All(static later => later.Size == 0);
        if (scanned.Fault is not null && !isUnused)
        {
            return scanned.Fault;
        }

        return options.IsWithoutGaps && next > scanned.NextOffset ? $"the next segment starts at offset {next}" : null;
    }

    /// <summary>Removes so many later segments. The fault itself goes last, so that a start after another crash finds it again.</summary>
    private void Cut(int index, SegmentScan.Result scanned, string fault, int later)
    {
        LogSegment segment = segments[index];
        bool isDamage = options.HadCleanShutdown || LacksFlushed(segment, scanned);
        if (isDamage)
        {
            OnDamage(scanned.NextOffset, $"{fault}, at position {scanned.ValidBytes} of {segment.Log.Path}");
        }

        var salvage = new Salvage(_context, options.TopicPartition, options.Directory, syncer);
        long bytes = segment.Log.Length - scanned.ValidBytes;
        if (bytes > 0 && (isDamage || !scanned.EndsInZeros))
        {
            Keep(() => salvage.CopyEnd(segment, scanned.ValidBytes), isDamage);
        }

        for (int i = index + later; i > index; i--)
        {
            bytes += segments[i].Size;
            if (segments[i].Size > 0)
            {
                Keep(() => salvage.Take(segments[i]), isDamage);
            }

            snapshots.DeleteOutside(-1, segments[i].BaseOffset - 1);
            segments[i].Delete();
            segments.RemoveAt(i);
        }

        notes.Remove(note => note.Kind == NoteKind.After && note.Offset > segments[^1].BaseOffset);
        salvage.Sync();
        if (salvage.Directory is not null)
        {
            _context.Salvages.Add(isDamage ? SalvageReason.Damaged : SalvageReason.Unconfirmed);
        }

        long? next = segments.ElementAtOrDefault(index + 1)?.BaseOffset;
        if (next is { } end && end > scanned.NextOffset)
        {
            options.UnlessDiskFull(() => notes.NoteHole(scanned.NextOffset, end));
        }

        syncer.SyncDirectory(options.Directory);
        _truncations.Add(new RecoveryTruncation(segment.Log.Path, scanned.ValidBytes, scanned.NextOffset, bytes, later, fault));
        StorageLog.Truncated(_context.Logger, segment.Log.Path, scanned.ValidBytes, scanned.NextOffset - 1, fault, bytes, later);
        if (isDamage)
        {
            _context.Report(new LogEvent.Damaged(options.TopicPartition, scanned.NextOffset, fault, salvage.Directory) { ResumesAt = next });
        }
        else if (salvage.Directory is { } kept)
        {
            _context.Report(new LogEvent.UnflushedKept(options.TopicPartition, scanned.NextOffset, kept));
        }
    }

    /// <summary>Records that were flushed are never removed without a copy. For others, a full disk must not keep the broker from starting.</summary>
    private void Keep(Action keep, bool isDamage)
    {
        if (!options.UnlessDiskFull(keep) && isDamage)
        {
            throw new DamagedLogException($"{options.Directory} is damaged, and there is no space to keep what has to be cut off. Make room, and start again.");
        }
    }

    private void OnDamage(long offset, string fault)
    {
        IsDamaged = true;
        if (options.RefusesDamage && notes.Find(static note => note.Kind == NoteKind.Flushed) is { } note)
        {
            throw new DamagedLogException(
                $"{options.Directory} is damaged at offset {offset}, although it had been flushed up to {_flushed}: {fault}. Restore it from a backup. "
                + $"If a majority of the other voters is intact, or to give up everything from that offset on, delete {note.FileName} in it and start again.");
        }
    }
}
