using Barnabas.Protocol.Errors;
using Barnabas.Storage.Context;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Loading;
using Barnabas.Storage.Segments;

namespace Barnabas.Storage.Logs;

/// <summary>
/// Advances the <see cref="ResumePoint"/> of a log in the background: at once when much has been appended, and otherwise
/// through the maintenance loop. Like the flusher, it holds the sync lock throughout, and the append lock only between syncs.
/// </summary>
internal sealed class ResumePoints(LogState state, LogFlusher flusher)
{
    /// <summary>Not a note, so every start deletes it.</summary>
    private const string TemporaryName = "resume" + LogFileNames.Deleted;

    /// <summary>With less than this share of <see cref="StorageContext.ResumePointBytes"/>, a scan is cheaper than a point's syncs.</summary>
    private const int SmallestShare = 64;

    /// <summary>Appends wait while the producers are copied, so a log with many of them gets fewer points.</summary>
    private const long BytesPerProducer = 1024;

    /// <summary>The bytes that were appended since the last point began. Guarded by the append lock, like the next two flags.</summary>
    private long _appended;
    private bool _isQueued;
    private bool _isPosted;
    private bool _mustPost;

    /// <summary>The last point of this run. Guarded by the sync lock.</summary>
    private (LogNote Note, SegmentPrefix Files) _last;

    private long MinBytes => Math.Max(state.Context.ResumePointBytes / SmallestShare, state.Producers.Count * BytesPerProducer);

    /// <summary>Counts the bytes after the point anew. Called for a loaded log, and under the append lock after a cut.</summary>
    public void Recount()
    {
        LogSegment active = state.Segments.Active;
        _appended = active.Size - (state.Notes.Of(NoteKind.Resume) is { } note && note.From == active.BaseOffset ? note.Bytes : 0);
        QueueIfWorthwhile();
    }

    /// <summary>Called under the append lock. <see cref="PostIfDue"/> has to follow after its release.</summary>
    public void OnAppended(int bytes)
    {
        _appended += bytes;
        QueueIfWorthwhile();
        if (_appended >= state.Context.ResumePointBytes && !_isPosted && _appended >= MinBytes && state.Home is not null)
        {
            _isPosted = true;
            Volatile.Write(ref _mustPost, true);
        }
    }

    public void PostIfDue()
    {
        if (Volatile.Read(ref _mustPost) && Interlocked.Exchange(ref _mustPost, false))
        {
            Post();
        }
    }

    /// <summary>Makes the log durable up to its end, and saves a point there.</summary>
    public ErrorCode Advance()
    {
        // Appends and the metadata loop may wait for the rename, and a later point makes up for this one.
        using InUseRetry.Scope scope = InUseRetry.Within(InUseRetry.Brief);
        lock (state.SyncLock)
        {
            ErrorCode flushed = ErrorCode.None;
            ErrorCode error = state.Guarded(() => flushed = FlushAndSave());
            error = error == ErrorCode.None ? flushed : error;
            if (error != ErrorCode.None && !state.IsFailed && !state.IsClosed)
            {
                // Only the maintenance loop tries again, so that not every append causes an attempt.
                lock (state.AppendLock)
                {
                    _appended = MinBytes;
                    QueueIfWorthwhile();
                }
            }

            return error;
        }
    }

    /// <summary>Brings the producers forward to the point, if the point is ahead of them. Called under the append lock after a cut.</summary>
    public void SkipProducersAhead()
    {
        LogSegment active = state.Segments.Active;
        if (state.Notes.Of(NoteKind.Resume) is { } note && note.Offset > state.Producers.MapEndOffset && note.From == active.BaseOffset
            && ResumePoint.Read(state.Context.Disk, state.Directory, note, state.Identity.TopicId) is { } point
            && point.Fits(active, new ScanBuffer()))
        {
            state.Producers.Import(point.Producers, note.Offset);
        }
    }

    private void QueueIfWorthwhile()
    {
        if (!_isQueued && _appended >= MinBytes && state.Home is { } home)
        {
            _isQueued = true;
            home.DuePoints.Add(state.Context.Uptime, AdvanceQueued);
        }
    }

    private void AdvanceQueued()
    {
        lock (state.AppendLock)
        {
            _isQueued = false;
            if (_appended < MinBytes || _isPosted)
            {
                return;
            }
        }

        Advance();
    }

    private void Post() => state.InBackground($"Saving the resume point of {state.TopicPartition}", () =>
    {
        bool hasAdvanced = false;
        try
        {
            hasAdvanced = Advance() == ErrorCode.None;
        }
        finally
        {
            lock (state.AppendLock)
            {
                _isPosted = false;
                if (hasAdvanced && !state.IsClosed)
                {
                    // What has come meanwhile may be the last records for a long time.
                    OnAppended(0);
                }
            }
        }

        PostIfDue();
    });

    private ErrorCode FlushAndSave()
    {
        LogSegment segment = state.Segments.Active;
        if (state.IsClosed)
        {
            return ErrorCode.None;
        }

        // These may have to read the files, which no append should wait for.
        _ = (segment.OffsetIndex.Count, segment.MaxTimestamp);

        ResumePoint point;
        int truncations;
        (long, long, long) indexBytes;
        lock (state.AppendLock)
        {
            if (state.Phase != LogPhase.Open)
            {
                return ErrorCode.KafkaStorageError;
            }

            _appended = 0;
            segment = state.Segments.Active;
            var note = new LogNote(NoteKind.Resume, state.LogEndOffset, segment.Size, From: segment.BaseOffset);
            if (segment.Size == 0 || segment.HasUnsavedIndexes || state.Notes.Of(NoteKind.Resume) == note)
            {
                return ErrorCode.None;
            }

            segment.WriteIndexes();
            indexBytes = segment.IndexBytes;
            truncations = state.Truncations;
            point = new ResumePoint(
                note, state.Identity.TopicId, segment.MaxTimestamp, default, state.Epochs.Below(note.Offset).ToArray(), state.Producers.Export());
        }

        ErrorCode error = flusher.FlushUpTo(point.Note.Offset);
        if (error != ErrorCode.None)
        {
            return error;
        }

        segment.SyncIndexes(state.Syncer);
        bool continuesLast = _last.Note.From == segment.BaseOffset && state.Notes.Of(NoteKind.Resume) == _last.Note;
        if (SegmentPrefix.Of(segment, point.Note, indexBytes, continuesLast ? _last.Files : default, new ScanBuffer()) is { } files)
        {
            Save(point with { Files = files }, truncations);
        }

        return ErrorCode.None;
    }

    /// <summary>The new name needs no sync: until it is durable, so is the old point.</summary>
    private void Save(ResumePoint point, int truncations)
    {
        var file = new SegmentFile(state.Context.OpenFiles, Path.Combine(state.Directory, TemporaryName));
        bool isSaved = false;
        try
        {
            file.Create(0);
            file.Write(point.ToBytes(), 0);
            file.Sync(state.Syncer);
            file.CloseIfIdle();
            lock (state.AppendLock)
            {
                // Compaction may already be rewriting a segment that the flush has sealed.
                isSaved = state.Truncations == truncations && !state.IsClosed && point.Note.From >= state.Sealed;
                if (isSaved)
                {
                    state.Notes.MakeOf(file, point.Note);
                }
            }
        }
        finally
        {
            file.Close();
        }

        if (isSaved)
        {
            _last = (point.Note, point.Files);
            state.Notes.Remove(note => note.Kind == NoteKind.Resume && note != point.Note);
        }
        else
        {
            file.Delete();
        }
    }
}
