using Barnabas.Storage.Context;
using Barnabas.Storage.Directories;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Epochs;
using Barnabas.Storage.Producers;
using Barnabas.Storage.Segments;

namespace Barnabas.Storage.Loading;

/// <summary>
/// Opens the files of one partition directory, and finishes what their notes announce. After a clean shutdown it reads only names, sizes and the last
/// batches. After any other, <see cref="LogRecovery"/> reads the segments that are not sealed. For one load by one thread.
/// </summary>
internal sealed class LogLoader
{
    private readonly StorageContext _context;
    private readonly IDisk _disk;
    private readonly string _directory;
    private readonly LogSyncer _syncer;
    private readonly LeaderEpochCache _epochs;
    private readonly ProducerStateManager _producers;
    private readonly ProducerSnapshots _snapshots;
    private readonly List<LogSegment> _segments = [];
    private readonly long _started;
    private readonly bool _isNew;
    private readonly LogNotes _notes;
    private readonly PartitionIdentity _identity;
    private readonly PartitionLogOptions _options;
    private readonly LogRecovery _recovery;
    private readonly HashSet<string> _names;

    private LogLoader(PartitionLogOptions options, ScanBuffer buffer)
    {
        _context = options.Context;
        _started = _context.Time.GetTimestamp();
        _disk = _context.Disk;
        _producers = new ProducerStateManager(_context.Producers);
        _directory = options.Directory;
        _syncer = options.Home?.Syncer ?? options.Context.NewSyncer(Path.GetDirectoryName(_directory)!);
        _epochs = new LeaderEpochCache(_disk, _directory);
        _snapshots = new ProducerSnapshots(_disk, _directory, _context.Logger);
        _isNew = !_disk.DirectoryExists(_directory);
        string[] names = _isNew ? CreateDirectory(options) : ListFiles();
        _names = [.. names];
        _notes = new LogNotes(_disk, _directory, names);
        _identity = new PartitionIdentity(_disk, _directory, _notes, _names.Contains(PartitionMetadataFile.FileName));
        if (_identity.TopicId == Guid.Empty && !SegmentOffsets().Any())
        {
            Begin(options);
        }

        _options = Lowered(options);
        _recovery = new LogRecovery(_options, _segments, _notes, _identity.TopicId, _syncer, _epochs, _producers, _snapshots, buffer);
    }

    /// <exception cref="IOException">The disk failed.</exception>
    public static LoadedLog Load(PartitionLogOptions options, ScanBuffer buffer)
    {
        var loader = new LogLoader(options, buffer);
        try
        {
            return loader.Load();
        }
        catch
        {
            loader._segments.ForEach(static segment => segment.Close());
            throw;
        }
    }

    private LoadedLog Load()
    {
        _options.UnlessDiskFull(_identity.Write);
        OpenFiles();
        int firstUnsealed = Recover();
        long end = FindEnd();
        long localStart = Math.Max(_options.LogStartOffset, _segments[0].BaseOffset);
        long start = _options.Config.MayBeTiered && NoteOfStartAt(localStart) is null ? _options.LogStartOffset : localStart;
        var segments = new SegmentSet([.. _segments]);
        if (EpochLoading.FitToLog(_epochs, _options, segments, start, localStart, end))
        {
            _options.UnlessDiskFull(() => _epochs.Save(end, _syncer));
        }

        LoadProducers(segments, start, end);
        UpdateNotes(start, localStart, end);
        MarkUnchecked(end);
        SegmentChain? chain = _options.Home is null ? null : _recovery.CheckChain(segments, localStart);
        long deletedBelow = DeletedBelow(start);
        NoteCheckpointedDeletion(segments, deletedBelow);
        bool isAsClosed = _options.HadCleanShutdown && !_recovery.HasScanned;
        firstUnsealed = Math.Min(firstUnsealed, segments.Count - 1);
        long unsealedEnd = firstUnsealed + 1 < segments.Count ? segments[firstUnsealed + 1].BaseOffset : end;
        LogNote? continued = firstUnsealed == segments.Count - 1 ? ContinuedNote(isAsClosed, end) : null;

        // The journal has been replayed and deleted, so no entry refers to the other notes.
        _notes.Remove(note => note.IsOfJournal && note != continued);
        long flushed = Math.Min(Math.Max(_options.RecoveryPoint, _recovery.ResumedAt), unsealedEnd);
        return new LoadedLog
        {
            Segments = segments,
            Extent = new(
                start,
                localStart,
                Sealed: segments[firstUnsealed].BaseOffset,
                Flushed: isAsClosed || continued is not null ? end : flushed,
                end,

                // If the checkpoint is beyond the end, records were lost, and the whole log counts as dirty.
                CleanedUpTo: _options.CleanedUpTo > end ? 0 : _options.CleanedUpTo),
            DeletedBelow = deletedBelow,
            IsAsClosed = isAsClosed,
            JournalNote = continued?.Id ?? Guid.Empty,
            IsDamaged = _recovery.IsDamaged,
            Syncer = _syncer,
            Creation = _isNew && _options.Home is not null ? _syncer.OnNameChanged() : 0,
            Notes = _notes,
            Chain = chain,
            Identity = _identity,
            Epochs = _epochs,
            Producers = _producers,
            Snapshots = _snapshots,
            Recovery = _recovery.Report(_context.Time.GetElapsedTime(_started)),
        };
    }

    /// <summary>Returns the journal's note of the active segment if that segment is known to be durable with its names.</summary>
    private LogNote? ContinuedNote(bool isAsClosed, long end)
    {
        long active = _segments[^1].BaseOffset;
        if (_options.Journal is not { } journal
            || _notes.Find(note => note.Kind == NoteKind.Journal && note.Offset == active) is not { } note
            || !journal.TryTake(note, _notes, _directory, _syncer))
        {
            return null;
        }

        bool isUnchanged = _notes.VoidAbove is null && !_recovery.IsDamaged && _epochs.ContinueSaved(end)
            && _names.Contains(LogFileNames.Of(active, LogFileNames.Log));

        // The checkpoint lacks a log that somebody has copied here since the stop, and such a copy may not be synced.
        bool wasClosedHere = isAsClosed && _options.RecoveryPoint == end;
        return isUnchanged && (wasClosedHere || journal.HasReplayed(note, _notes, _names, end)) ? note : null;
    }

    private string[] CreateDirectory(PartitionLogOptions options)
    {
        if (options.Home is null)
        {
            _disk.EnsureDirectory(_directory);
        }
        else
        {
            _disk.CreateDirectory(_directory);
        }

        return [];
    }

    private string[] ListFiles()
    {
        string[] names = _disk.Files(_directory);
        names = Leftovers.CleanUp(_context.OpenFiles, _directory, names) ? _disk.Files(_directory) : names;
        while (OverflowedSegments.TrySplit(_context, _syncer, _directory, names))
        {
            Leftovers.CleanUp(_context.OpenFiles, _directory, _disk.Files(_directory));
            names = _disk.Files(_directory);
        }

        return names;
    }

    /// <summary>Writes the notes that precede the first segment. Any entries in the checkpoints are those of an earlier log.</summary>
    private void Begin(PartitionLogOptions options)
    {
        if (options.Home?.Checkpoints.HasEntryAbove(options.TopicPartition, 0) == true)
        {
            var note = new LogNote(NoteKind.Void, 0);
            (_isNew ? (Action<LogNote>)_notes.Add : _notes.Owe)(note);
        }

        if (options.TopicId != Guid.Empty && _isNew)
        {
            _notes.Add(LogNote.OfTopic(options.TopicId));
            _identity.Assign(options.TopicId);
        }
    }

    /// <summary>Corrects what the checkpoints say by what the notes say.</summary>
    private PartitionLogOptions Lowered(PartitionLogOptions options)
    {
        bool hasUnsealed = _notes.Find(static note => note.Kind == NoteKind.After) is not null;
        if (_notes.VoidAbove is not { } limit)
        {
            return options with { LogStartOffset = StartOf(options), HadCleanShutdown = options.HadCleanShutdown && !hasUnsealed };
        }

        return options with
        {
            RecoveryPoint = Math.Min(options.RecoveryPoint, limit),
            LogStartOffset = StartOf(options),
            CleanedUpTo = options.CleanedUpTo > limit ? 0 : options.CleanedUpTo,
            HadCleanShutdown = _isNew && options.HadCleanShutdown,
            CheckedEpochs = null,
        };
    }

    private long StartOf(PartitionLogOptions options)
    {
        if (_notes.Announcement is { Kind: NoteKind.Reset } reset)
        {
            return reset.Offset;
        }

        long checkpointed = Math.Min(options.LogStartOffset, _notes.VoidAbove ?? long.MaxValue);
        long noted = Math.Max(_notes.Start?.Offset ?? 0, _notes.Of(NoteKind.Below)?.Offset ?? 0);
        return Math.Max(checkpointed, Math.Min(noted, _notes.Announcement?.Offset ?? long.MaxValue));
    }

    private IEnumerable<long> SegmentOffsets() =>
        _names.Select(static name => LogFileNames.TryParse(name, LogFileNames.Log, out long offset) ? offset : -1).Where(static offset => offset >= 0).Order();

    private void OpenFiles()
    {
        if (_names.Contains(LeaderEpochCache.FileName))
        {
            EpochLoading.Read(_epochs, _options);

            // A tiered log drops a segment only when its epochs are saved, and no scan could find those again.
            long saved = _notes.Start is null ? 0 : SegmentOffsets().FirstOrDefault();
            _epochs.TruncateFromEnd(Math.Max(_notes.VoidAbove ?? long.MaxValue, saved));
        }

        _snapshots.Scan(_names);
        _segments.AddRange(SegmentOffsets().Select(NewSegment));
        foreach (string name in _names.Where(IsOrphanedIndex).Order(StringComparer.Ordinal))
        {
            StorageLog.OrphanedIndex(_context.Logger, name);
            _disk.DeleteFile(Path.Combine(_directory, name));
        }

        RemoveOutdatedPoints();
        if (_notes.Announcement is { } change)
        {
            // A killed process may have left the note unsynced.
            _syncer.SyncDirectory(_directory);
            DeleteSegmentsAbove(change.Kind == NoteKind.Cut ? change.Offset : -1);
        }

        _notes.Remove(note => note.Kind == NoteKind.After && _segments.FindIndex(segment => segment.BaseOffset == note.Offset) < 1);
    }

    /// <summary>A crash may have left the last point beside the new one, or one that a cut was about to remove.</summary>
    private void RemoveOutdatedPoints()
    {
        if (_notes.Of(NoteKind.Resume) is not null)
        {
            long latest = _notes.All.Where(static note => note.Kind == NoteKind.Resume).Max(static note => note.Offset);
            _notes.Remove(note => note.Kind == NoteKind.Resume && (note.Offset < latest || _notes.Announcement is not null));
        }
    }

    private void MarkUnchecked(long end)
    {
        if (_notes.Of(NoteKind.Unchecked) is null)
        {
            return;
        }

        for (int i = 0; i < _segments.Count; i++)
        {
            if (_segments[i].Size > 0 && _notes.All.Contains(new LogNote(NoteKind.Unchecked, _segments[i].BaseOffset)))
            {
                _segments[i].Unchecked = new UncheckedRange(_segments[i].Size, i + 1 < _segments.Count ? _segments[i + 1].BaseOffset : end);
            }
        }

        HashSet<long> marked = [.. _segments.Where(static segment => segment.Unchecked is not null).Select(static segment => segment.BaseOffset)];
        _notes.Remove(note => note.Kind == NoteKind.Unchecked && !marked.Contains(note.Offset));
    }

    private bool IsOrphanedIndex(string name) =>
        (LogFileNames.TryParse(name, LogFileNames.Index, out long offset)
            || LogFileNames.TryParse(name, LogFileNames.TimeIndex, out offset)
            || LogFileNames.TryParse(name, LogFileNames.TransactionIndex, out offset))
        && !_names.Contains(LogFileNames.Of(offset, LogFileNames.Log));

    private void DeleteSegmentsAbove(long offset)
    {
        while (_segments is [.., var last] && last.BaseOffset > offset)
        {
            last.Delete();
            _segments.RemoveAt(_segments.Count - 1);
        }

        _notes.Remove(note => note.Kind == NoteKind.After && note.Offset > offset);
        _snapshots.DeleteOutside(-1, offset);
        if (_segments.Count == 0)
        {
            _snapshots.DeleteAll();
            _epochs.Delete();
        }
    }

    /// <summary>Returns the index of the first segment that is not sealed.</summary>
    private int Recover()
    {
        int first = _options.HadCleanShutdown ? _segments.Count : _recovery.FirstUnsealed();
        for (int i = 0; i < Math.Min(first, _segments.Count); i++)
        {
            if (WhyIndexesAreUnusable(_segments[i]) is { } fault)
            {
                StorageLog.MissingIndex(_context.Logger, _segments[i].Log.Path, fault);
                _recovery.RebuildSealed(i);
            }
        }

        if (first >= _segments.Count && _segments is [.., var last] && !last.TryReadNextOffset(out _))
        {
            // The last batch is torn, although it had been flushed.
            first = _segments.Count - 1;
        }

        if (first < _segments.Count)
        {
            _recovery.RecoverFrom(first);
        }

        return first;
    }

    private string? WhyIndexesAreUnusable(LogSegment segment)
    {
        if (!_names.Contains(LogFileNames.Of(segment.BaseOffset, LogFileNames.Index)))
        {
            return "the offset index is missing";
        }

        return segment.TransactionIndex.File.Length % TransactionIndex.EntrySize != 0 ? "the transaction index is incomplete" : null;
    }

    /// <summary>Returns the log end offset, and creates a segment to append to if there is none.</summary>
    private long FindEnd()
    {
        long end = _options.LogStartOffset;
        if (_segments.Count > 0)
        {
            _segments[^1].TryReadNextOffset(out end);
        }

        if (_notes.Of(NoteKind.Resume)?.Offset > end)
        {
            _recovery.DiscardPoint();
        }

        _recovery.CheckEnd(Math.Max(end, _options.LogStartOffset));
        if (end < _options.LogStartOffset)
        {
            _context.Report(new LogEvent.EndBeforeStart(_options.TopicPartition, end, _options.LogStartOffset));
            DeleteSegmentsAbove(-1);
            _producers.Clear(_options.LogStartOffset);
        }

        if (_segments.Count > 0)
        {
            return end;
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
            _options.UnlessDiskFull(Create);
        }

        _segments.Add(first);
        return _options.LogStartOffset;
    }

    /// <summary>Leaves the notes that keep the next start from misreading the records that come now.</summary>
    private void UpdateNotes(long start, long localStart, long end)
    {
        if (_notes.Start is not null || _options.Config.Tiering is not null)
        {
            _notes.TryMove(NoteKind.Start, start);
        }

        if (_notes.Of(NoteKind.Below)?.Offset > _options.LogStartOffset)
        {
            _notes.TryMove(NoteKind.Below, _options.LogStartOffset);
        }

        if (_isNew)
        {
            return;
        }

        _notes.Remove(note => note.IsOfStart && note.Offset != start);
        _notes.Remove(note => note.Kind == NoteKind.Flushed && note.Offset > end);
        _notes.Remove(note => note.Kind == NoteKind.Hole && (note.Offset > end || note.Offset <= localStart));
        if (_notes.Announcement is { } change)
        {
            _options.UnlessDiskFull(() =>
            {
                _segments[^1].Sync(_syncer, indexes: true);
                _notes.Replace(change, change with { Kind = NoteKind.Void });
            });
        }

        // Such an entry would look right again once the log has grown. A note that is there already may not be durable after a kill.
        long? limit = _options.Home?.Checkpoints.HasEntryAbove(_options.TopicPartition, end) == true ? end : null;
        if (_notes.Announcement is null && (limit ?? _notes.VoidAbove) is { } offset)
        {
            var owed = new LogNote(NoteKind.Void, Math.Min(offset, _notes.VoidAbove ?? offset));
            _notes.Owe(owed);
            if (_notes.Find(note => note.Kind == NoteKind.Gap && note.Offset > end) is { } gap)
            {
                // A full disk allows no new file. Without either note, the next start would take the gap for lost records.
                _options.UnlessDiskFull(() => _notes.Replace(gap, owed));
            }

            _options.UnlessDiskFull(() => _notes.WriteOwed(_syncer));
        }
        else if (!_options.HadCleanShutdown && localStart > _options.LogStartOffset)
        {
            // The checkpoint will not have this start, so the segments that a killed process has deleted must not come back.
            _syncer.SyncDirectory(_directory);
        }

        // After the void note, which takes over for a log that ends before its gap.
        _notes.Remove(note => note.Kind == NoteKind.Gap && (note.Offset > end || note.Offset < _options.RecoveryPoint));
    }

    /// <summary>Such a note shows that nothing lies below the offset, even if the checkpoint is older. A tiered log notes its start itself.</summary>
    private LogNote? NoteOfStartAt(long offset) => _notes.Start is null ? _notes.Find(note => note.IsOfStart && note.Offset == offset) : null;

    /// <summary>A start that a leader has given to a follower is no deletion, and the checkpoint may be of the history before.</summary>
    private long DeletedBelow(long start) => NoteOfStartAt(start) is { Kind: NoteKind.Emptied } emptied
        ? Math.Max(emptied.From, _notes.Of(NoteKind.Below)?.Offset ?? 0)
        : _options.LogStartOffset;

    /// <summary>Other software leaves no note. But retention never puts the start within a segment, so a leader has done that.</summary>
    private void NoteCheckpointedDeletion(SegmentSet segments, long start)
    {
        if (_options.Home is not null
            && start > Math.Max(_notes.Of(NoteKind.Below)?.Offset ?? 0, segments.First.BaseOffset)
            && segments[segments.Floor(start)] is var segment
            && segment.BaseOffset < start)
        {
            _notes.TryMove(NoteKind.Below, start, EpochCheck.LastEpochBelow(segment, start));
        }
    }

    private LogSegment NewSegment(long baseOffset) => new(
        _context.OpenFiles,
        _directory,
        baseOffset,
        _context.Now,
        _context.Jitter(Math.Min(_options.Config.SegmentJitterMs, _options.Config.EffectiveSegmentMs)));

    private void LoadProducers(SegmentSet segments, long start, long end)
    {
        // Delete the snapshots beyond the end first. One of them, which belongs to lost records, would otherwise be mistaken for the snapshot at the end of the
        // log. The one at the first segment stays, because no batch tells of the producers whose records are deleted.
        _snapshots.DeleteOutside(segments.First.BaseOffset - 1, end);
        _snapshots.DeleteStray(segments);

        if (!_recovery.HasScanned || _producers.MapEndOffset != end)
        {
            _recovery.RestoreProducers(end);
        }

        _producers.OnLogStartOffset(start);
    }
}
