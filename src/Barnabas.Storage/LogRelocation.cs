using Barnabas.Protocol.Errors;
using Barnabas.Storage.Compaction;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Logs;
using Barnabas.Storage.Segments;

namespace Barnabas.Storage;

/// <summary>
/// Moves a log: renames its directory, and hands its work over to a copy in another log directory. Takes the flush lock and the append lock, in this order, so
/// it must not be called under the append lock of the same log.
/// </summary>
internal sealed class LogRelocation(LogState state, LogWriter writer, LogFlusher flusher, LogCompaction compaction)
{
    /// <summary>Runs an action while the log is quiesced: no append, flush or compaction runs. Reads continue.</summary>
    public T WhileQuiesced<T>(Func<T> action) => flusher.WhileQuiesced(() =>
    {
        lock (state.AppendLock)
        {
            return action();
        }
    });

    /// <summary>Renames the directory within its parent. The caller syncs the parent.</summary>
    /// <exception cref="FileInUseException">A file was still open after <paramref name="limit"/>.</exception>
    public void MoveTo(string directory, TimeSpan limit)
    {
        lock (state.AppendLock)
        {
            // Keep readers from opening files meanwhile. They would use the old path, and on Windows they would block the rename.
            List<SegmentFile> files = [];
            foreach (LogSegment segment in state.Segments.All)
            {
                files.AddRange(segment.Files);
            }

            Block();
            try
            {
                CloseUnused();
                // A reader may hold one file and wait to open the next, so it has to be let through between the attempts.
                using InUseRetry.Scope scope = InUseRetry.Within(limit, beforeRetry: (Action)Block + CloseUnused, beforePause: Allow);
                state.Context.Disk.MoveDirectory(state.Directory, directory);
                RelocateTo(directory);
            }
            finally
            {
                Allow();
            }

            void Block() => files.ForEach(static file => file.BlockOpening());

            void Allow() => files.ForEach(static file => file.AllowOpening());

            void CloseUnused()
            {
                files.ForEach(static file => file.CloseIfIdle());
                state.Deletions.CloseUnused();
            }
        }
    }

    /// <summary>Makes the log look for its files in another directory.</summary>
    public void RelocateTo(string directory)
    {
        lock (state.AppendLock)
        {
            state.Directory = directory;
            state.Identity.RelocateTo(directory);
            state.Epochs.RelocateTo(directory);
            state.Snapshots.RelocateTo(directory);
            state.Deletions.RelocateTo(directory);
            foreach (LogSegment segment in state.Segments.All)
            {
                segment.RelocateTo(directory);
            }
        }
    }

    /// <summary>
    /// Takes over the state that the copied records do not carry: the role, the log start and end offsets, and how far the log is committed and compacted.
    /// Called while the original is quiesced.
    /// </summary>
    public ErrorCode TakeOverFrom(LogState original)
    {
        lock (state.AppendLock)
        {
            return state.Change(() =>
            {
                if (state.LogEndOffset < original.LogEndOffset)
                {
                    // Compaction has removed the last records, but their offsets are not reused.
                    writer.RollAt(original.LogEndOffset);
                    state.LogEndOffset = original.LogEndOffset;
                }

                state.Epochs.Replace(original.Epochs.Entries);
                state.Config = original.Config;
                state.Role = original.Role;
                state.CleanedUpTo = original.CleanedUpTo;
                state.HighWatermark = original.HighWatermark;
                state.Producers.OnHighWatermark(original.HighWatermark);
                state.PublishFirstUnstableOffset();
            });
        }
    }

    /// <summary>Makes the log read-only, because another log has taken over. Called while the log is quiesced.</summary>
    public void Retire() => state.IsClosed = true;

    /// <summary>Undoes <see cref="Retire"/>, because the other log could not take over.</summary>
    public void Return() => state.IsClosed = false;

    /// <summary>Cancels the current compaction, waits for it to stop, and prevents new ones.</summary>
    public void PauseCompaction() => compaction.Pause();

    public void ResumeCompaction() => compaction.Resume();
}
