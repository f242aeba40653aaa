using Barnabas.Protocol.Errors;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Journaling;
using Barnabas.Storage.Segments;

namespace Barnabas.Storage.Logs;

/// <summary>
/// A log's part in the journal of its directory. The journal only continues a flush of the log itself, which has made the
/// active segment durable with its note and with everything before it. So each roll, cut or rename is followed by such a
/// flush. Takes only the append lock, so that no round waits for a sync of the log.
/// </summary>
internal sealed class JournaledLog(LogState state, LogFlusher flusher, Journal journal) : IJournaledLog
{
    /// <summary>How far the log is durable, in its segment or in the journal. Changed under the append lock.</summary>
    private volatile JournalMark? _durable;

    /// <summary>The id in the durable note of that mark's segment, or an empty one. Guarded by the append lock.</summary>
    private Guid _id;
    private volatile bool _hasNote;
    private volatile bool _needsNote;

    /// <summary>The log's directory at its last entry.</summary>
    private volatile string _directory = state.Directory;

    public long CountedIn { get; set; } = -1;

    /// <summary>Hands a flush to the journal. Returns false if the log has to do it. Takes no lock of the log.</summary>
    public bool TryQueue(TaskCompletionSource<ErrorCode> flush)
    {
        LogSegment active = state.Segments.Active;
        JournalMark? durable = _durable is { } mark && mark.Segment == active ? mark : null;
        _needsNote = active.Size - (durable?.Bytes ?? 0) <= state.Context.Journal.MaxEntryBytes && journal.Admits(this);
        if (!_needsNote || !_hasNote || durable is null)
        {
            return false;
        }

        journal.Add(this, flush);
        return true;
    }

    /// <summary>Called under the append lock before a flush of the log syncs a segment and the names.</summary>
    /// <returns>The id in the segment's note, or an empty one if there is none.</returns>
    /// <exception cref="IOException">The disk failed.</exception>
    public Guid Note(LogSegment segment)
    {
        LogNote? note = state.Notes.Find(note => note.Kind == NoteKind.Journal && note.Offset == segment.BaseOffset);

        // In Apache Kafka, .deleted files are garbage, so operators remove them.
        bool isMissing = note is { } known ? !state.Notes.IsOnDisk(known) : _needsNote && !state.IsClosed;
        if (!isMissing)
        {
            return note?.Id ?? Guid.Empty;
        }

        try
        {
            note ??= new LogNote(NoteKind.Journal, segment.BaseOffset, Id: state.Context.NewJournalId());
            state.Notes.Add(note.Value);
            flusher.OnNamesChanged();
            return note.Value.Id;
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
        _durable = IsContinuedBy(mark) && _durable!.Bytes > mark.Bytes ? _durable : mark;
        (_id, _hasNote) = (id, id != Guid.Empty);
    }

    public void BeginFlush(TaskCompletionSource<ErrorCode> flush) => flusher.EndSharing(flush);

    public JournalMark? CopyTo(JournalRound round)
    {
        JournalMark mark;
        int from;
        Guid id;
        lock (state.AppendLock)
        {
            mark = state.Mark();
            if (!_hasNote || !IsContinuedBy(mark) || !state.IsWritable || !state.Syncer.IsSynced(state.Naming)
                || state.Arrivals.HasUnsyncedNote)
            {
                return null;
            }

            (from, id, _directory) = (_durable!.Bytes, _id, state.Directory);
        }

        int length = mark.Bytes - from;
        return length == 0 || (length <= state.Context.Journal.MaxEntryBytes && TryCopy(mark.Segment.Log, id, from, length, round)) ? mark : null;
    }

    public bool TryAdvanceTo(JournalMark mark)
    {
        lock (state.AppendLock)
        {
            if (state.Truncations != mark.Truncations || state.IsFailed)
            {
                return false;
            }

            _durable = IsContinuedBy(mark) && mark.Bytes > _durable!.Bytes ? mark : _durable;
            state.JournaledEnd = mark.End;
            return true;
        }
    }

    public void FlushAlone(TaskCompletionSource<ErrorCode> flush) => flusher.FlushAlone(flush);

    public bool TrySyncSegments()
    {
        if (flusher.FlushUpTo(state.LogEndOffset) == ErrorCode.None)
        {
            return true;
        }

        if (state.IsFailed || !flusher.IsStopped)
        {
            return false;
        }

        // A removed log is closed without a flush, but may be kept as a stray. Its rename may happen at any moment, so
        // the old place comes first.
        SyncClosedFilesIn(_directory);
        SyncClosedFilesIn(state.Directory);
        return true;
    }

    private bool IsContinuedBy(JournalMark mark) =>
        _durable is { } durable && durable.Segment == mark.Segment && durable.Truncations == mark.Truncations;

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
            state.Fail(failure);
            return false;
        }
    }

    private void SyncClosedFilesIn(string directory)
    {
        foreach (LogNote note in state.Notes.All.Where(static note => note.Kind == NoteKind.Journal))
        {
            try
            {
                state.Syncer.Sync(LogFileNames.Of(directory, note.Offset, LogFileNames.Log));
            }
            catch (IOException failure) when (failure is FileNotFoundException or DirectoryNotFoundException)
            {
                // The segment is in the other place, or has been deleted.
            }
        }
    }
}
