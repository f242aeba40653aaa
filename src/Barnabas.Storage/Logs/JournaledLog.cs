using Barnabas.Protocol.Errors;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Disk.Watching;
using Barnabas.Storage.Journaling;
using Barnabas.Storage.Segments;

namespace Barnabas.Storage.Logs;

/// <summary>
/// A log's part in the journal of its directory. The journal only continues an active segment that is durable with its
/// note and with everything before it. So each roll, cut or rename is followed by a flush of the log itself. Takes only
/// the append lock, so that no round waits for a sync of the log.
/// </summary>
internal sealed class JournaledLog : IJournaledLog
{
    private readonly LogState _state;
    private readonly LogFlusher _flusher;
    private readonly Journal _journal;
    private readonly DiskActivity _activity;

    /// <summary>How far the log is durable, in its segment or in the journal. Changed under the append lock.</summary>
    private volatile JournalMark? _durable;

    /// <summary>How far rounds have copied the log, including those that are still running.</summary>
    private volatile JournalMark? _copied;

    /// <summary>The id in the durable note of the durable mark's segment, or an empty one. Guarded by the append lock.</summary>
    private Guid _id;
    private volatile bool _hasNote;
    private volatile bool _needsNote;

    /// <summary>The log's directory at its last entry.</summary>
    private volatile string _directory;

    /// <param name="state">The log, which has just been loaded.</param>
    /// <param name="flusher">The log's flusher.</param>
    /// <param name="journal">The journal of the log's directory.</param>
    /// <param name="loadedNote">The id in the note that the load has kept, or an empty one.</param>
    public JournaledLog(LogState state, LogFlusher flusher, Journal journal, Guid loadedNote)
    {
        _state = state;
        _flusher = flusher;
        _journal = journal;
        _activity = state.Context.Watch.Of(state.Directory);
        _directory = state.Directory;
        if (loadedNote != Guid.Empty)
        {
            OnSynced(state.Mark(), loadedNote);
        }
    }

    /// <inheritdoc cref="Journal.IsOn"/>
    public bool IsOn => _journal.IsOn;

    private int MaxEntryBytes => _state.Context.Journal.MaxEntryBytes;

    /// <summary>Hands a flush to the journal. Returns false if the log has to do it. Takes no lock of the log.</summary>
    public bool TryQueue(SharedFlush flush)
    {
        _needsNote = true;
        LogSegment active = _state.Segments.Active;
        if (!_hasNote || _durable is not { } durable || durable.Segment != active || !_journal.HasRoom
            || active.Size - CopiedBytes(durable) > MaxEntryBytes)
        {
            return false;
        }

        _journal.Add(this, flush);
        return true;
    }

    /// <summary>Called under the append lock before a flush of the log syncs a segment and the names.</summary>
    /// <returns>The id in the segment's note, or an empty one if there is none.</returns>
    /// <exception cref="IOException">The disk failed.</exception>
    public Guid Note(LogSegment segment)
    {
        LogNote? known = _state.Notes.Find(note => note.Kind == NoteKind.Journal && note.Offset == segment.BaseOffset);
        if (known is not null || !_needsNote || !IsOn || _state.IsClosed)
        {
            return known?.Id ?? Guid.Empty;
        }

        try
        {
            var note = new LogNote(NoteKind.Journal, segment.BaseOffset, Id: _state.Context.NewJournalId());
            _state.Notes.Add(note);
            _flusher.OnNamesChanged();
            return note.Id;
        }
        catch (IOException failure) when (failure.IsTransient())
        {
            // The flush needs no note, and the next flush tries again.
            return Guid.Empty;
        }
    }

    /// <summary>Called under the append lock when that flush has succeeded. Rounds may have got further meanwhile.</summary>
    public void OnSynced(JournalMark mark, Guid id)
    {
        _durable = _durable is { } durable && durable.IsContinuedBy(mark) && durable.Bytes > mark.Bytes ? durable : mark;
        _id = id;
        _hasNote = id != Guid.Empty;
    }

    /// <summary>
    /// Ends the notes of segments whose bytes may change. If the journal has entries of a note, the note is renamed, so that
    /// a start knows that those entries are obsolete. Called under the append lock.
    /// </summary>
    /// <param name="isMeant">Gets the base offset of a segment.</param>
    /// <exception cref="IOException">The disk failed.</exception>
    public void ReleaseNotes(Func<long, bool> isMeant)
    {
        while (_state.Notes.Find(note => note.Kind == NoteKind.Journal && isMeant(note.Offset)) is { } note)
        {
            if (!_journal.HasEntriesOf(note.Id) || !TryMarkReleased(note))
            {
                _state.Notes.Remove(note);
            }
        }
    }

    public void BeginFlush(SharedFlush flush) => _flusher.Requests.EndSharing(flush);

    public JournalCopy? CopyTo(JournalRound round, JournalFile file)
    {
        JournalMark mark;
        int from;
        Guid id;
        if (!TryEnterAppendLock())
        {
            return null;
        }

        try
        {
            mark = _state.Mark();
            if (!_hasNote || _durable?.IsContinuedBy(mark) != true || !_state.IsWritable
                || !_state.Syncer.IsSynced(_state.Naming) || _state.Arrivals.HasUnsyncedNote)
            {
                return null;
            }

            from = CopiedBytes(_durable);
            if (mark.Bytes - from > MaxEntryBytes)
            {
                return null;
            }

            id = _id;
            _directory = _state.Directory;
            if (mark.Bytes > from)
            {
                file.OnEntry(id, this);
            }
        }
        finally
        {
            _state.AppendLock.Exit();
        }

        if (mark.Bytes > from && !TryCopy(mark.Segment.Log, id, from, mark.Bytes - from, round))
        {
            return null;
        }

        _copied = mark;
        return new JournalCopy(from, mark);
    }

    public bool TryAdvance(JournalCopy copy)
    {
        if (!TryEnterAppendLock())
        {
            return false;
        }

        try
        {
            if (_state.Truncations != copy.To.Truncations || _state.IsFailed)
            {
                return false;
            }

            // If the durable mark is in a later segment, a flush of the log has sealed this one.
            if (_durable!.IsContinuedBy(copy.To))
            {
                if (_durable.Bytes < copy.From)
                {
                    return false;
                }

                _durable = copy.To.Bytes > _durable.Bytes ? copy.To : _durable;
            }

            _state.JournaledEnd = copy.To.End;
            return true;
        }
        finally
        {
            _state.AppendLock.Exit();
        }
    }

    public void FlushAlone(SharedFlush flush) => _flusher.Requests.FlushAlone(flush);

    public bool TrySyncSegments()
    {
        if (_flusher.FlushRecords() == ErrorCode.None)
        {
            return true;
        }

        if (_state.IsFailed || !_flusher.IsStopped)
        {
            return false;
        }

        // A removed log is closed without a flush, but may be kept as a stray. Its rename may happen at any moment, so
        // the old place comes first.
        SyncClosedFilesIn(_directory);
        SyncClosedFilesIn(_state.Directory);
        return true;
    }

    public void OnEntriesDropped()
    {
        if (_state.Notes.Of(NoteKind.Released) is null)
        {
            return;
        }

        lock (_state.AppendLock)
        {
            // If this fails, the next call or the next start removes the notes.
            _state.Change(() => _state.Notes.Remove(note => note.Kind == NoteKind.Released && !_journal.HasEntriesOf(note.Id)));
        }
    }

    /// <summary>
    /// Returns false if the log is busy while the disk's appends are slow. A round would otherwise wait for an append to
    /// each of its logs in turn, and so would all other flushes of the directory.
    /// </summary>
    private bool TryEnterAppendLock()
    {
        if (_state.AppendLock.TryEnter())
        {
            return true;
        }

        if (_activity.Pace.IsSlow || _activity.CopyPace.IsSlow)
        {
            return false;
        }

        _state.AppendLock.Enter();
        return true;
    }

    private int CopiedBytes(JournalMark durable) =>
        _copied is { } copied && durable.IsContinuedBy(copied) ? Math.Max(durable.Bytes, copied.Bytes) : durable.Bytes;

    private bool TryMarkReleased(LogNote note)
    {
        try
        {
            _state.Notes.Replace(note, note with { Kind = NoteKind.Released });
            return true;
        }
        catch (IOException failure) when (failure.IsDiskFull())
        {
            // Freeing space must need none. At worst, a start after a crash keeps a file that nobody needs.
            return false;
        }
    }

    private bool TryCopy(SegmentFile segment, Guid id, int from, int length, JournalRound round)
    {
        try
        {
            if (!segment.TryAcquire(out IDiskFile file))
            {
                return false;
            }

            try
            {
                return round.TryAdd(id, file, from, length);
            }
            finally
            {
                segment.Release();
            }
        }
        catch (IOException failure)
        {
            _state.Fail(failure);
            return false;
        }
    }

    private void SyncClosedFilesIn(string directory)
    {
        foreach (LogNote note in _state.Notes.All.Where(static note => note.Kind == NoteKind.Journal))
        {
            try
            {
                _state.Syncer.Sync(LogFileNames.Of(directory, note.Offset, LogFileNames.Log));
            }
            catch (IOException failure) when (failure is FileNotFoundException or DirectoryNotFoundException)
            {
                // The segment is in the other place, or has been deleted.
            }
        }
    }
}
