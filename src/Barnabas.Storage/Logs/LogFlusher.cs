using Barnabas.Protocol.Errors;
using Barnabas.Storage.Segments;

namespace Barnabas.Storage.Logs;

/// <summary>
/// Flushes appended bytes to the disk and then advances the recovery point. Runs concurrently with appends, one flush at a time. Takes the append lock while it
/// holds its own lock, so it must not be called under the append lock.
/// </summary>
internal sealed class LogFlusher(LogState state, bool isAsClosed)
{
    private readonly Lock _flushLock = new();
    private readonly Lock _sharing = new();
    private Task<ErrorCode>? _shared;
    private long _lastFlush = state.Context.Uptime;
    private long _syncedSegmentBase = state.Segments[Math.Max(state.Segments.Floor(state.RecoveryPoint), 0)].BaseOffset;
    private long _recoveryStart = isAsClosed || state.RecoveryPoint < state.LogEndOffset
        ? state.RecoveryPoint
        : Math.Max(state.RecoveryPoint - 1, state.Segments.Active.BaseOffset);

    private volatile bool _directoryChanged = true;
    private bool _stopped;

    /// <summary>Whether the checkpoint is known to have a recovery point for this log. Guarded by the append lock.</summary>
    private bool _isListed;

    /// <summary>
    /// The log end offset while the files are as a clean shutdown leaves them, or while the log has never had a
    /// record. Otherwise -1 or an offset below the log end.
    /// </summary>
    private long _closedEnd = isAsClosed || state.LogEndOffset == 0 ? state.LogEndOffset : -1;

    /// <summary>
    /// The highest <see cref="RecoveryStart"/> that a truncation has invalidated, and that the checkpoint may still have. Guarded by the append lock.
    /// </summary>
    private long _staleRecoveryStart = -1;

    /// <summary>As <see cref="StorageContext.Uptime"/>.</summary>
    public long LastFlush => Volatile.Read(ref _lastFlush);

    /// <summary>
    /// Whether anything may still have to be flushed. True after every append, because the indexes of the active
    /// segment are flushed only when the log is closed.
    /// </summary>
    public bool IsPending => Volatile.Read(ref _closedEnd) != state.LogEndOffset || Volatile.Read(ref _syncedSegmentBase) < state.Segments.Active.BaseOffset;

    /// <summary>
    /// The recovery point to write to the checkpoint: recovery begins with the segment that contains this offset. While the indexes of a segment are not
    /// flushed, this stays below the end of the segment. Otherwise recovery would begin with the next segment and trust those indexes.
    /// </summary>
    public long RecoveryStart => Volatile.Read(ref _recoveryStart);

    /// <summary>
    /// Called under the append lock when segments were created or deleted. The directory must then be synced too, or else old segments that were never
    /// flushed may come back below the recovery point.
    /// </summary>
    public void OnNamesChanged() => _directoryChanged = true;

    /// <summary>Called under the append lock when segments were truncated or replaced.</summary>
    public void OnTruncated()
    {
        _syncedSegmentBase = Math.Min(_syncedSegmentBase, state.Segments.Active.BaseOffset);
        _closedEnd = -1;
        _staleRecoveryStart = Math.Max(_staleRecoveryStart, _recoveryStart);

        // Only if records were truncated. Otherwise each restart with a truncation would lower it, down to 0, where recovery no longer notices gaps.
        if (_recoveryStart >= state.LogEndOffset)
        {
            _recoveryStart = Math.Min(_recoveryStart, StartFor(state.RecoveryPoint));
        }
    }

    /// <summary>
    /// Called under the append lock before a segment is created. If a checkpoint from before a truncation would make recovery begin with that segment, the
    /// active one is flushed first, because nothing would check it after a power loss. All earlier ones have been flushed, by this rule or before the
    /// truncation. A compacted log always flushes its records first, because recovery could not tell the lost end of a segment from compaction. Neither
    /// could it in a log without a recovery point, so the checkpoint gets one now.
    /// </summary>
    /// <exception cref="IOException">The disk failed or is full.</exception>
    public void OnRolling(long baseOffset)
    {
        if (baseOffset <= _staleRecoveryStart)
        {
            state.Segments.Active.BecomeInactive();
            state.Segments.Active.Sync(indexes: true);
            state.Epochs.Save(state.LogEndOffset);
            state.Context.Disk.SyncDirectory(state.Directory);
            state.RecoveryPoint = state.LogEndOffset;
        }
        else if (state.RecoveryPoint < state.LogEndOffset && (state.Config.IsCompacted || !TryListRecoveryPoint()))
        {
            state.Segments.Active.Sync(indexes: false);
            state.Context.Disk.SyncDirectory(state.Directory);
        }
    }

    /// <summary>Called when the log is closed and all of it is on the disk.</summary>
    public void OnClosed() => _recoveryStart = _closedEnd = state.LogEndOffset;

    /// <summary>
    /// Waits for the current flush and prevents new ones, because the files are about to be renamed or closed. Must not be called under the append lock.
    /// </summary>
    public void Stop()
    {
        lock (_flushLock)
        {
            _stopped = true;
        }
    }

    /// <summary>Waits for the current flush, and runs an action before any other begins. Must not be called under the append lock.</summary>
    public T WhileQuiesced<T>(Func<T> action)
    {
        lock (_flushLock)
        {
            return action();
        }
    }

    /// <summary>
    /// Flushes everything that has been appended when the flush begins. A caller that had to wait for an earlier flush
    /// may find that its records are already flushed.
    /// </summary>
    public ErrorCode Flush(long upTo)
    {
        lock (_flushLock)
        {
            return FlushUpTo(upTo <= state.RecoveryPoint ? upTo : state.LogEndOffset);
        }
    }

    /// <summary>Flushes everything appended so far on a thread that may wait for the disk. All callers share one flush until it begins.</summary>
    public Task<ErrorCode> FlushAsync()
    {
        lock (_sharing)
        {
            _shared ??= state.Context.Threads.Run(() =>
            {
                lock (_flushLock)
                {
                    lock (_sharing)
                    {
                        _shared = null;
                    }

                    return FlushUpTo(state.LogEndOffset);
                }
            });
            return state.Context.Threads.Share(_shared);
        }
    }

    public ErrorCode FlushUpTo(long offset)
    {
        lock (_flushLock)
        {
            if (_stopped)
            {
                return state.IsFailed ? ErrorCode.KafkaStorageError : ErrorCode.None;
            }

            // The log may have been truncated since this flush was requested. While it runs, truncations wait.
            offset = Math.Min(offset, state.LogEndOffset);
            SegmentSet segments = state.Segments;
            if (offset <= state.RecoveryPoint && _syncedSegmentBase >= segments.Active.BaseOffset)
            {
                return state.IsFailed ? ErrorCode.KafkaStorageError : ErrorCode.None;
            }

            return state.Guarded(() => Sync(segments, offset));
        }
    }

    private bool TryListRecoveryPoint() =>
        _isListed = _isListed || state.Context.TryListRecoveryPoint(state.TopicPartition, Path.GetDirectoryName(state.Directory)!);

    private long StartFor(long recoveryPoint) => recoveryPoint > _syncedSegmentBase ? recoveryPoint - 1 : recoveryPoint;

    /// <summary>
    /// Flushes the segments up to an offset. The indexes of the active segment need no fsync, because a start after a crash rebuilds them anyway. The indexes
    /// of a closed segment, and the producer snapshot at its end, must be flushed before the recovery point passes them.
    /// </summary>
    private void Sync(SegmentSet segments, long offset)
    {
        state.Identity.Sync();
        int i = Math.Max(segments.Floor(Math.Min(state.RecoveryPoint, _syncedSegmentBase)), 0);
        for (; i < segments.Count && segments[i].BaseOffset < Math.Max(offset, 1); i++)
        {
            bool closed = i + 1 < segments.Count;
            if (closed)
            {
                segments[i].SealIndexes();
            }

            segments[i].Sync(indexes: closed);
            if (closed)
            {
                state.Snapshots.Sync(segments[i + 1].BaseOffset);
            }
        }

        SaveEpochs();
        do
        {
            if (_directoryChanged)
            {
                _directoryChanged = false;
                state.Context.Disk.SyncDirectory(state.Directory);
            }
        }
        while (!TryMoveRecoveryPoint(offset, segments[Math.Min(i, segments.Count - 1)].BaseOffset));

        Volatile.Write(ref _lastFlush, state.Context.Uptime);
    }

    /// <summary>
    /// Saves the leader epochs. A start after a crash reads the epochs of records after the recovery point from the
    /// records, and all earlier ones from this file.
    /// </summary>
    private void SaveEpochs()
    {
        lock (state.AppendLock)
        {
            if (state.Epochs.Save(state.LogEndOffset))
            {
                _directoryChanged = true;
            }
        }
    }

    private bool TryMoveRecoveryPoint(long offset, long syncedSegmentBase)
    {
        lock (state.AppendLock)
        {
            if (_directoryChanged)
            {
                return false;
            }

            state.RecoveryPoint = Math.Max(state.RecoveryPoint, offset);
            _syncedSegmentBase = Math.Min(syncedSegmentBase, state.Segments.Active.BaseOffset);
            _recoveryStart = StartFor(state.RecoveryPoint);
            return true;
        }
    }
}
