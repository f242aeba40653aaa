using Barnabas.Protocol.Errors;
using Barnabas.Storage.Checkpoints;
using Barnabas.Storage.Compaction;
using Barnabas.Storage.Logs;
using Barnabas.Storage.Segments;

namespace Barnabas.Storage;

/// <summary>Closes a log, cleanly or as a crash would. Waits for flushes and compaction, so it must not be called under the append lock.</summary>
internal sealed class LogClosing(LogState state, LogFlusher flusher, LogCompaction compaction)
{
    /// <inheritdoc cref="PartitionLog.Close"/>
    public ErrorCode Close()
    {
        lock (state.AppendLock)
        {
            if (state.IsClosed)
            {
                return state.IsFailed ? ErrorCode.KafkaStorageError : ErrorCode.None;
            }

            state.IsClosed = true;
        }

        compaction.TryStop(Timeout.InfiniteTimeSpan);
        lock (state.SyncLock)
        {
            bool wasAsClosed = flusher.IsAsClosed;
            ErrorCode error = flusher.FlushRecords();
            error = error == ErrorCode.None ? state.Guarded(() => Complete(wasAsClosed)) : error;
            TryCloseHandles(Timeout.InfiniteTimeSpan);
            return error;
        }
    }

    /// <inheritdoc cref="PartitionLog.TryCloseHandles"/>
    public bool TryCloseHandles(TimeSpan timeout)
    {
        lock (state.AppendLock)
        {
            state.IsClosed = true;
        }

        if (!compaction.TryStop(timeout) || !state.SyncLock.TryEnter(timeout))
        {
            return false;
        }

        try
        {
            flusher.Stop();
            state.Deletions.Close();
            foreach (LogSegment segment in state.Segments.All)
            {
                segment.Close();
            }

            return true;
        }
        finally
        {
            state.SyncLock.Exit();
        }
    }

    /// <summary>The next start trusts these files, and assumes from a missing snapshot that no producer had an id.</summary>
    private void Complete(bool wasAsClosed)
    {
        LogSegment active = state.Segments.Active;
        bool mustSync = !wasAsClosed;
        bool isTrimmed = active.Log.Exists && active.Log.Length != active.Size;
        EpochEntry[]? epochs;
        lock (state.AppendLock)
        {
            state.Producers.AdvanceMapEndOffset(state.LogEndOffset);
            mustSync |= state.Snapshots.Take(state.Producers);
            epochs = wasAsClosed ? null : state.Epochs.Unsaved(state.LogEndOffset);
            foreach (LogSegment segment in state.Segments.All)
            {
                segment.Complete();
            }
        }

        // The flush may have left these two to us.
        state.WithReserve(() => state.Identity.Sync(state.Syncer));
        if (epochs is not null)
        {
            state.WithReserve(() => state.Epochs.Prepare(epochs, state.Syncer).Invoke());
        }

        foreach (LogSegment segment in state.Segments.All)
        {
            if (segment.HasUnsavedIndexes || (mustSync && isTrimmed && segment == active))
            {
                flusher.TrySeal(segment, state.Truncations);
            }
            else if (mustSync && segment == active)
            {
                // The flush has made the records durable.
                segment.SyncIndexes(state.Syncer);
            }
        }

        if (mustSync)
        {
            state.Snapshots.Sync(state.Syncer, state.LogEndOffset);
            state.Syncer.SyncDirectory(state.Directory);
        }

        flusher.OnClosed();
    }
}
