using Barnabas.Protocol.Errors;
using Barnabas.Storage.Checkpoints;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Journaling;
using Barnabas.Storage.Loading;
using Barnabas.Storage.Segments;

namespace Barnabas.Storage.Logs;

/// <summary>
/// Makes a log durable: finishes a cut, seals the closed segments, and flushes records. It holds the sync lock throughout, and the append lock only between
/// syncs. So appends, rolls and cuts go on meanwhile, and it must not be called under the append lock.
/// </summary>
internal sealed class LogFlusher(LogState state, bool isAsClosed)
{
    private const long Nothing = -1;

    private readonly SyncThreads _threads = state.Home?.Threads ?? state.Context.NewSyncThreads(state.Context);
    private long _lastFlush = state.Context.Uptime;
    private int _isPosted;
    private volatile bool _stopped;

    /// <summary>Guarded by the append lock. A killed process may have left changes unsynced, unless the load knows better.</summary>
    private bool _haveNamesChanged = true;

    /// <summary>Guarded by the append lock.</summary>
    private bool _hasRegainedEpochs;

    /// <summary>The offset of a flush that has failed, 0 if only other work is left over, or <see cref="Nothing"/>.</summary>
    private long _owed = state.Sealed < state.Segments.Active.BaseOffset || state.Notes.BlockAppends ? 0 : Nothing;

    /// <summary>The values of <see cref="LogState.Truncations"/> up to which cuts are finished, and their epochs saved.</summary>
    private (int Finished, int Saved) _truncations = (state.Notes.Announcement is null ? 0 : -1, 0);

    /// <summary>The log end offset while the files are as a clean shutdown leaves them, or while the log has never had a record. Otherwise below it.</summary>
    private long _closedEnd = isAsClosed || state.LogEndOffset == 0 ? state.LogEndOffset : Nothing;

    /// <summary>Null for a log that stands alone.</summary>
    public JournaledLog? Journaled { get; private set; }

    public FlushRequests Requests { get; private set; } = null!;

    /// <summary>Whether a cut is not durable yet, so that a power failure could bring its records back.</summary>
    public bool HasUnfinishedCut => state.Notes.BlockAppends;

    /// <summary>Whether a flush has to come next, to finish a cut or because <c>flush.messages</c> requires it.</summary>
    public bool IsDue => HasUnfinishedCut || state.LogEndOffset - state.DurableEnd >= Math.Max(state.Config.FlushMessages, 1);

    /// <summary>Whether some work has failed, or was left by the load. <see cref="Post"/> makes up for it.</summary>
    public bool IsBehind => Volatile.Read(ref _owed) != Nothing;

    /// <inheritdoc cref="Stop"/>
    public bool IsStopped => _stopped;

    public bool HasWork => IsBehind || !state.Identity.IsDurable;

    /// <summary>Whether every file is durable. False after any append, because the indexes of the active segment are synced only when the log is closed.</summary>
    public bool IsAsClosed => Volatile.Read(ref _closedEnd) == state.LogEndOffset && state.Sealed >= state.Segments.Active.BaseOffset;

    /// <summary>
    /// The recovery point for the checkpoint. It stays within the first segment that is not sealed, because Apache Kafka reads no notes, and would trust the
    /// indexes of that segment otherwise.
    /// </summary>
    public long RecoveryStart => state.RecoveryPoint is var flushed && flushed > state.Sealed && !IsAsClosed ? flushed - 1 : flushed;

    /// <summary>Called when a flush has succeeded that had failed before. No lock is held.</summary>
    public Action? OnCaughtUp { get; set; }

    /// <summary>Returns the flusher of a log that has just been loaded.</summary>
    public static LogFlusher Of(LogState state, LoadedLog loaded)
    {
        var flusher = new LogFlusher(state, loaded.IsAsClosed) { _haveNamesChanged = loaded.JournalNote == Guid.Empty };
        flusher.Journaled = state.Home is { } home ? new JournaledLog(state, flusher, home.Journal, loaded.JournalNote) : null;
        flusher.Requests = new FlushRequests(state, flusher, flusher._threads.Flushes);
        return flusher;
    }

    /// <summary>Called under the append lock when files were created, renamed or deleted.</summary>
    public void OnNamesChanged() => _haveNamesChanged = true;

    /// <summary>Called under the append lock after a cut or a reset.</summary>
    public void OnTruncated()
    {
        _closedEnd = Nothing;
        _haveNamesChanged = true;
    }

    /// <summary>Called under the append lock when epochs of flushed records have changed.</summary>
    public void OnEpochsRegained() => _hasRegainedEpochs = true;

    /// <summary>Called when the log is closed and all of it is on the disk.</summary>
    public void OnClosed() => _closedEnd = state.LogEndOffset;

    /// <summary>Prevents further flushes, because the files are about to be renamed or closed. Called under the sync lock.</summary>
    public void Stop() => _stopped = true;

    /// <summary>Does everything in the background that is due, but flushes the active segment only if that has failed before. Never waits.</summary>
    public void Post()
    {
        if (Interlocked.Exchange(ref _isPosted, 1) == 0)
        {
            _threads.Background(() => state.Context.Try($"Flushing {state.TopicPartition}", CatchUp));
        }
    }

    /// <summary>Repeats work that has failed, and syncs the topic id of a new log, in the background.</summary>
    public void PostIfNeeded()
    {
        if (HasWork)
        {
            Post();
        }
    }

    /// <summary>Removes the void notes that are obsolete now, unless another sync outlasts the timeout.</summary>
    public void OnCheckpointsLowered(TimeSpan timeout)
    {
        if (state.SyncLock.TryEnter(timeout))
        {
            try
            {
                FlushUpTo(0);
            }
            finally
            {
                state.SyncLock.Exit();
            }
        }
    }

    /// <summary>Records how far a log without a checkpoint is flushed, so that a start can tell damage from a torn end.</summary>
    public void NoteFlushed()
    {
        lock (state.AppendLock)
        {
            LogNote? noted = state.Notes.Find(static note => note.Kind == NoteKind.Flushed);
            if (state.RecoveryPoint > (noted?.Offset ?? 0))
            {
                state.Change(() => state.Notes.Replace(noted, new LogNote(NoteKind.Flushed, state.RecoveryPoint)));
            }
        }
    }

    /// <summary>Flushes all records. A caller that had to wait for an earlier flush may find that its own are already flushed.</summary>
    public ErrorCode Flush(long upTo)
    {
        lock (state.SyncLock)
        {
            return FlushUpTo(upTo <= state.RecoveryPoint ? upTo : state.LogEndOffset);
        }
    }

    /// <summary>Flushes if <c>flush.ms</c> has passed since the last flush.</summary>
    public ErrorCode FlushIfDueAt(long uptime) =>
        uptime - Volatile.Read(ref _lastFlush) >= state.Config.FlushMs && state.DurableEnd < state.LogEndOffset
            ? Flush(state.LogEndOffset)
            : ErrorCode.None;

    /// <summary>
    /// Makes everything appended so far durable, on a thread that may wait for the disk, and through the journal if that is
    /// cheaper. All callers share one flush until it begins.
    /// </summary>
    public Task<ErrorCode> FlushAsync() => Requests.Join();

    /// <summary>
    /// Makes all records durable in their segments. If the directory has a journal, only our own start can follow a crash,
    /// so this leaves out what that start does not need: <c>partition.metadata</c> and the epochs of the active segment.
    /// </summary>
    public ErrorCode FlushRecords()
    {
        lock (state.SyncLock)
        {
            return FlushUpTo(state.LogEndOffset, isRecordsOnly: Journaled?.IsOn == true);
        }
    }

    /// <summary>Finishes all changes, seals all closed segments, and flushes the records below an offset.</summary>
    /// <param name="offset">0 for no records of the active segment.</param>
    public ErrorCode FlushUpTo(long offset) => FlushUpTo(offset, isRecordsOnly: false);

    /// <summary>Writes and syncs the files of a segment that takes no more appends. Returns false if the log has been cut again.</summary>
    public bool TrySeal(LogSegment segment, int truncations)
    {
        if (!TryUnlessTruncated(truncations, segment.SealIndexes))
        {
            return false;
        }

        segment.Sync(state.Syncer, indexes: true);
        if (!segment.HasUnsavedIndexes)
        {
            return true;
        }

        segment.OnOtherIndexesSaved();
        return TrySeal(segment, truncations);
    }

    private ErrorCode FlushUpTo(long offset, bool isRecordsOnly)
    {
        lock (state.SyncLock)
        {
            if (_stopped)
            {
                return state.IsFailed || offset > state.RecoveryPoint ? ErrorCode.KafkaStorageError : ErrorCode.None;
            }

            ErrorCode error = ErrorCode.UnknownServerError;
            try
            {
                error = state.Guarded(() => state.WithReserve(() => Sync(offset, isRecordsOnly)));
                return error;
            }
            finally
            {
                if (error != ErrorCode.None)
                {
                    Volatile.Write(ref _owed, Math.Max(_owed, offset));
                    state.Context.OnTimedWork();
                }
            }
        }
    }

    private void CatchUp()
    {
        long owed;
        lock (state.SyncLock)
        {
            Volatile.Write(ref _isPosted, 0);
            owed = _owed;
            if (FlushUpTo(Math.Max(owed, 0)) != ErrorCode.None)
            {
                return;
            }

            Volatile.Write(ref _owed, Nothing);
        }

        if (owed > 0)
        {
            OnCaughtUp?.Invoke();
        }
    }

    private void Sync(long offset, bool isRecordsOnly)
    {
        do
        {
            FinishChanges();
        }
        while (!TrySync(offset, isRecordsOnly));
    }

    /// <summary>Does the part of a cut or a reset that needs syncs. Nothing is destroyed in place before its note is durable.</summary>
    private void FinishChanges()
    {
        state.Notes.WriteOwed(state.Syncer);
        for (int truncations; (truncations = TruncationsSoFar()) != _truncations.Finished;)
        {
            state.Syncer.SyncDirectory(state.Directory);
            if (state.Notes.Announcement is not { } note)
            {
                _truncations.Finished = truncations;
                continue;
            }

            LogSegment active = state.Segments.Active;
            if (!TrySaveRestart(note, truncations) || !TryUnlessTruncated(truncations, () => active.TrimTo(state.LogEndOffset)))
            {
                continue;
            }

            active.Sync(state.Syncer, indexes: true);
            if (TryUnlessTruncated(truncations, () => Conclude(note)))
            {
                _truncations.Finished = truncations;
            }
        }
    }

    /// <summary>Saves the producers and epochs of a log that continues after remote records. Its segment comes last, for software that reads no notes.</summary>
    private bool TrySaveRestart(LogNote announcement, int truncations)
    {
        long end = state.LogEndOffset;
        if (announcement.Kind != NoteKind.Reset || announcement.Offset == end)
        {
            return true;
        }

        EpochEntry[]? epochs = null;
        bool isTaken = TryUnlessTruncated(truncations, () =>
        {
            state.Snapshots.Take(state.Producers);
            epochs = state.Epochs.Unsaved(end);
        });
        if (!isTaken)
        {
            return false;
        }

        state.Snapshots.Sync(state.Syncer, end);
        return TrySave(epochs, truncations) && TryUnlessTruncated(truncations, () => state.Segments.Active.Create(0));
    }

    /// <summary>The journal's note goes first, so that the cut is still announced whenever a start replays the removed records.</summary>
    private void Conclude(LogNote announcement)
    {
        Journaled?.ReleaseNotes(offset => offset >= state.Segments.Active.BaseOffset);
        state.Notes.Replace(announcement, announcement with { Kind = NoteKind.Void });
        _haveNamesChanged = true;
    }

    /// <summary>Returns false if the log was cut meanwhile, so that some of this was in vain.</summary>
    private bool TrySync(long offset, bool isRecordsOnly)
    {
        SegmentSet segments;
        EpochEntry[]? epochs;
        JournalMark? synced;
        Guid noteId;
        int truncations = _truncations.Finished;
        if (!isRecordsOnly)
        {
            state.Identity.Sync(state.Syncer);
        }

        lock (state.AppendLock)
        {
            if (state.Truncations != truncations)
            {
                return false;
            }

            segments = state.Segments;
            offset = Math.Min(Math.Max(offset, state.Sealed < segments.Active.BaseOffset ? segments.Active.BaseOffset : 0), state.LogEndOffset);
            bool hasOtherWork = state.Sealed < segments.Active.BaseOffset || _truncations.Saved != truncations || _hasRegainedEpochs;
            if (offset <= state.RecoveryPoint && !hasOtherWork && state.Notes.Find(IsObsoleteVoid) is null)
            {
                return true;
            }

            _hasRegainedEpochs = false;
            bool canEpochsWait = isRecordsOnly && !hasOtherWork && state.Epochs.ContinueSaved(state.LogEndOffset);
            epochs = canEpochsWait ? null : state.Epochs.Unsaved(state.LogEndOffset);
            synced = offset > Math.Max(state.RecoveryPoint, segments.Active.BaseOffset) ? state.Mark() : null;
            noteId = synced is not null && Journaled is not null ? Journaled.Note(synced.Segment) : Guid.Empty;
        }

        if (!TrySyncFiles(segments, hasNewRecords: synced is not null, truncations) || !TrySave(epochs, truncations)
            || !TryUnlessTruncated(truncations, () => _haveNamesChanged |= state.Notes.Remove(IsObsoleteVoid)))
        {
            return false;
        }

        SyncNames();
        Volatile.Write(ref _lastFlush, state.Context.Uptime);
        return TryUnlessTruncated(truncations, () =>
        {
            // First, because it can fail, and compaction may change the size of a sealed segment.
            state.Notes.Remove(note => note.Kind == NoteKind.After && note.Offset <= segments.Active.BaseOffset);
            Journaled?.ReleaseNotes(baseOffset => baseOffset < segments.Active.BaseOffset);
            _truncations.Saved = truncations;
            state.RecoveryPoint = Math.Max(state.RecoveryPoint, offset);
            state.Sealed = segments.Active.BaseOffset;
            if (synced is not null)
            {
                Journaled?.OnSynced(synced, noteId);
            }
        });
    }

    /// <summary>No entry rises while a log has a void note, so an obsolete one stays obsolete.</summary>
    private bool IsObsoleteVoid(LogNote note) =>
        note.Kind == NoteKind.Void && state.Home?.Checkpoints.HasEntryAbove(state.TopicPartition, note.Offset) != true;

    /// <summary>The indexes of the active segment need no sync, because a start after a crash rebuilds them.</summary>
    private bool TrySyncFiles(SegmentSet segments, bool hasNewRecords, int truncations)
    {
        if (state.Sealed < segments.First.BaseOffset)
        {
            // Retention has removed the segment whose sealing would have synced this snapshot.
            state.Snapshots.Sync(state.Syncer, segments.First.BaseOffset);
        }

        for (int i = Math.Max(segments.Floor(state.Sealed), 0); i + 1 < segments.Count; i++)
        {
            if (!TrySeal(segments[i], truncations))
            {
                return false;
            }

            state.Snapshots.Sync(state.Syncer, segments[i + 1].BaseOffset);
        }

        if (hasNewRecords)
        {
            segments.Active.Sync(state.Syncer, indexes: false);
        }

        return true;
    }

    /// <summary>A start reads the epochs of the records that it recovers from those records, and all earlier ones from the file.</summary>
    private bool TrySave(EpochEntry[]? epochs, int truncations)
    {
        if (epochs is null)
        {
            return true;
        }

        Action replaceFile = state.Epochs.Prepare(epochs, state.Syncer);
        return TryUnlessTruncated(truncations, replaceFile + OnNamesChanged);
    }

    /// <summary>Comes after the files. Retention may have deleted one before it was synced, and that must not come back torn.</summary>
    private void SyncNames()
    {
        bool haveChanged;
        lock (state.AppendLock)
        {
            haveChanged = _haveNamesChanged;
            _haveNamesChanged = false;
        }

        try
        {
            if (haveChanged)
            {
                state.Syncer.SyncDirectory(state.Directory);
            }
        }
        catch (IOException)
        {
            lock (state.AppendLock)
            {
                _haveNamesChanged = true;
            }

            throw;
        }

        state.Syncer.SyncNames(state.Naming);
    }

    /// <summary>Waits for a cut that has begun.</summary>
    private int TruncationsSoFar()
    {
        lock (state.AppendLock)
        {
            return state.Truncations;
        }
    }

    /// <summary>Runs a step under the append lock, unless the log has been cut again.</summary>
    private bool TryUnlessTruncated(int truncations, Action step)
    {
        lock (state.AppendLock)
        {
            if (state.Truncations != truncations)
            {
                return false;
            }

            step();
            state.CheckInvariants();
            return true;
        }
    }
}
