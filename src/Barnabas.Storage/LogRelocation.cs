using Barnabas.Protocol.Errors;
using Barnabas.Storage.Compaction;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Logs;
using Barnabas.Storage.Segments;

namespace Barnabas.Storage;

/// <summary>
/// Moves a log: renames its directory, and hands its work over to a copy in another log directory. Takes the sync lock and the append lock, in this order, so
/// it must not be called under the append lock of the same log.
/// </summary>
internal sealed class LogRelocation(LogState state, LogWriter writer, LogRetention retention, LogCompaction compaction)
{
    /// <summary>How often compaction has replaced segments since the log was opened.</summary>
    public int Compactions => compaction.Swaps;

    /// <summary>For a copy: the original's <see cref="Compactions"/> when the copy began. Null if the copy was loaded from disk.</summary>
    public int? CompactionsOfOriginal { get; set; }

    /// <summary>Runs an action while no other thread appends, cuts, flushes or deletes segments. Reads go on, and so do changes in memory, such as of the role.</summary>
    public T WhileMoving<T>(Func<T> action)
    {
        lock (state.SyncLock)
        {
            using Lock.Scope deleting = state.Deletions.Running.EnterScope();
            SetMoving(true);
            try
            {
                return action();
            }
            finally
            {
                SetMoving(false);
            }
        }
    }

    /// <summary>Renames the directory within its parent. The next flush makes that durable.</summary>
    /// <exception cref="FileInUseException">A file was still open after <paramref name="limit"/>.</exception>
    public void MoveTo(string directory, TimeSpan limit)
    {
        using Lock.Scope syncing = state.SyncLock.EnterScope();
        using Lock.Scope deleting = state.Deletions.Running.EnterScope();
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
                using InUseRetry.Scope scope = InUseRetry.Within(limit, beforeRetry: (Action)Block + CloseUnused, beforeBackoff: Allow);
                state.Context.Disk.MoveDirectory(state.Directory, directory);
                RelocateTo(directory);
                state.Naming = state.Syncer.OnNameChanged();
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
            state.Notes.RelocateTo(directory);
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

    /// <summary>Makes this copy end where its original does. Compaction may have removed the last records, but their offsets are not reused.</summary>
    public ErrorCode ExtendTo(long end)
    {
        lock (state.AppendLock)
        {
            return state.LogEndOffset >= end ? ErrorCode.None : state.Change(() =>
            {
                writer.RollAt(end);
                state.LogEndOffset = end;
            });
        }
    }

    /// <summary>Returns what a copy needs to begin at the local start, or null if that is changing.</summary>
    /// <exception cref="IOException">The disk failed.</exception>
    public RestartPoint? StateAtLocalStart() => SegmentLeases.AtLocalStart(state);

    /// <summary>Gives a copy the state that its records do not carry: the role, the start, the epochs, and how far the log is committed and compacted.</summary>
    public void PassStateTo(LogRelocation copy)
    {
        lock (state.AppendLock)
        {
            copy.TakeStateOf(state);
        }
    }

    /// <summary>Makes the log read-only, and lets a copy take over. <paramref name="onReplaced"/> runs before anybody can change either.</summary>
    public void Retire(LogRelocation successor, Action onReplaced)
    {
        lock (state.AppendLock)
        {
            successor.TakeStateOf(state);
            state.IsClosed = true;
            onReplaced();
        }
    }

    /// <summary>Cancels the current compaction, waits for it to stop, and prevents new ones.</summary>
    public void PauseCompaction() => compaction.Pause();

    public void ResumeCompaction() => compaction.Resume();

    private void SetMoving(bool isMoving)
    {
        lock (state.AppendLock)
        {
            state.IsMoving = isMoving;
        }
    }

    private void TakeStateOf(LogState original)
    {
        lock (state.AppendLock)
        {
            state.Epochs.Replace(original.Epochs.Entries);
            retention.Configure(original.Config);
            state.Role = original.Role;
            state.CleanedUpTo = original.CleanedUpTo;
            state.HighWatermark = original.HighWatermark;
            state.Producers.OnHighWatermark(original.HighWatermark);
            retention.AdvanceLogStart(original.LogStartOffset);
            state.DeletedBelow = original.DeletedBelow;
            retention.Notes.CopyFrom(original);
            if (original.Notes.Of(NoteKind.Aligned) is { } aligned)
            {
                state.Notes.TryMove(NoteKind.Aligned, aligned.Offset);
            }

            state.PublishFirstUnstableOffset();
        }
    }
}
