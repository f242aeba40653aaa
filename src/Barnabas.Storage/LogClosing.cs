using Barnabas.Protocol.Errors;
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

        compaction.Stop();
        bool pending = flusher.IsPending;
        ErrorCode flushed = flusher.Flush(state.LogEndOffset);
        flusher.Stop();
        lock (state.AppendLock)
        {
            state.Deletions.Close();
            ErrorCode closed = state.Guarded(() =>
            {
                state.Producers.AdvanceMapEndOffset(state.LogEndOffset);
                pending |= state.Snapshots.Take(state.Producers);
                foreach (LogSegment segment in state.Segments.All)
                {
                    segment.CloseCleanly(sync: pending && segment == state.Segments.Active);
                }

                // The next start trusts these files, and assumes from a missing snapshot that no producer had an id.
                if (pending)
                {
                    state.Snapshots.Sync(state.LogEndOffset);
                    state.Context.Disk.SyncDirectory(state.Directory);
                }

                flusher.OnClosed();
            });
            return flushed != ErrorCode.None ? flushed : closed;
        }
    }

    /// <inheritdoc cref="PartitionLog.CloseHandles"/>
    public void CloseHandles()
    {
        compaction.Stop();
        flusher.Stop();
        lock (state.AppendLock)
        {
            state.IsClosed = true;
            state.Deletions.Close();
            foreach (LogSegment segment in state.Segments.All)
            {
                segment.Close();
            }
        }
    }
}
