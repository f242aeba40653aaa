using Barnabas.Protocol.Errors;
using Barnabas.Storage.Configuration;
using Barnabas.Storage.Context;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Segments;

namespace Barnabas.Storage.Logs;

/// <summary>Removes records from the start of a log, for retention and DeleteRecords. Frees space without needing any.</summary>
internal sealed class LogRetention(LogState state, LogWriter writer, LogFlusher flusher, LogTruncation truncation, RemoteHistory history)
{
    /// <summary>Null for a log that is no replica.</summary>
    public ICommitProgress? Commits { get; set; }

    /// <summary>
    /// The offset up to which records may be deleted. That is the high watermark, unless the disk is full: the commit may
    /// then wait for followers that need the same deletion.
    /// </summary>
    public long Limit => state.Phase == LogPhase.Full && state.Config.Tiering is null && Commits is { IsStalled: true }
        ? state.LogEndOffset
        : state.HighWatermark;

    /// <summary>The <see cref="NoteKind.Dropped"/> note, while the log has got no records since.</summary>
    public LogNote? EndNote => state.Notes.Of(NoteKind.Dropped) is { } note && note.Offset == state.LogEndOffset ? note : null;

    /// <summary>The epoch of the leader from which this empty log has taken its end offset.</summary>
    public int? EmptiedInEpoch => EndNote is { } note && note.From == note.Offset ? note.Epoch : null;

    /// <summary>
    /// Sets <see cref="EmptiedInEpoch"/> if the log is empty. That leader may have deleted uncommitted records, whose offsets
    /// a later leader uses again.
    /// </summary>
    public ErrorCode NoteIfEmptied(int leaderEpoch)
    {
        lock (state.AppendLock)
        {
            long end = state.LogEndOffset;
            bool isDue = EndNote is null
                ? end > 0 && state.LogStartOffset == end && state.Config.Tiering is null
                : EmptiedInEpoch < leaderEpoch;
            return isDue ? state.Change(() => NoteEnd(end, leaderEpoch)) : ErrorCode.None;
        }
    }

    /// <summary>Applies new settings. A log that is known not to be tiered gives up what lies below its first segment.</summary>
    public void Configure(LogConfig config)
    {
        if (config is { IsCleanupPaused: true, Tiering: null } && HasRemoteRecords())
        {
            // A recovery of the quorum may have lost the setting that made the topic tiered.
            config = config with { Tiering = new TieringConfig { IsCopyDisabled = true }, IsProvisional = true };
        }

        LogConfig before = state.Config;
        if (!before.IsProvisional && !config.IsProvisional && before.MayBeTiered == config.MayBeTiered)
        {
            state.Config = config;
            return;
        }

        lock (state.AppendLock)
        {
            state.Config = config;
            state.Change(() =>
            {
                long deletedBelow = state.DeletedBelow;
                AdvanceLogStart(config.MayBeTiered ? 0 : state.LocalStart);
                if (state.Notes.Start is null)
                {
                    // The log has never been tiered, so this gave up no records.
                    state.DeletedBelow = deletedBelow;
                }

                state.NoteStart();
            });
        }
    }

    /// <summary>Called under the append lock.</summary>
    public void AdvanceLogStart(long offset)
    {
        state.DeletedBelow = Math.Max(state.DeletedBelow, offset);
        if (offset <= state.LogStartOffset)
        {
            return;
        }

        state.MoveStartsTo(offset, Math.Max(offset, state.LocalStart));
        state.Epochs.TruncateFromStart(offset);
        state.Producers.OnLogStartOffset(offset);
        state.PublishFirstUnstableOffset();
        state.NoteStart();
    }

    /// <inheritdoc cref="PartitionLog.DeleteRecords"/>
    public ErrorCode DeleteRecords(long offset) => Deleting(() => offset > Limit || offset < 0
        ? ErrorCode.OffsetOutOfRange
        : state.Change(() =>
        {
            AdvanceLogStart(offset);
            if (state.Home is not null && state.Notes.Start is null && offset > (state.Notes.Of(NoteKind.Below)?.Offset ?? 0))
            {
                state.Notes.TryMove(NoteKind.Below, offset);
            }
        }));

    /// <summary>Makes a deletion outlast a power failure, as it already outlasts the process. Waits for the disk.</summary>
    public ErrorCode SyncStart()
    {
        lock (state.SyncLock)
        {
            return state.IsClosed ? ErrorCode.NotLeaderOrFollower : state.Guarded(() =>
            {
                state.Syncer.SyncDirectory(state.Directory);
                state.Syncer.SyncNames(state.Naming);
            });
        }
    }

    /// <summary>Like <see cref="SyncStart"/>, but in the background. A failure takes the log offline.</summary>
    public void PostSyncStart() => state.InBackground("Syncing the log start offset", () => SyncStart());

    /// <inheritdoc cref="PartitionLog.DeleteOldSegments"/>
    public int DeleteOldSegments(long now)
    {
        history.Regain();
        int deleted = Deleting(() => DeleteExpired(now)) + DeleteUploaded(now);
        writer.PostWork();
        return deleted;
    }

    /// <summary>Only a log that has been tiered notes its start. That of any other may be outdated after a crash.</summary>
    private bool HasRemoteRecords()
    {
        lock (state.AppendLock)
        {
            return state.Notes.Start is not null && state.LogStartOffset < state.LocalStart;
        }
    }

    /// <summary>Runs a deletion under the append lock, and takes the high watermark along if the log start passes it.</summary>
    private T Deleting<T>(Func<T> delete)
    {
        T result;
        lock (state.AppendLock)
        {
            long start = state.LogStartOffset;
            int lastEpoch = state.Epochs.EpochOf(state.LogEndOffset - 1);
            result = delete();
            if (state.LogStartOffset <= Math.Max(start, state.HighWatermark))
            {
                return result;
            }

            state.Change(() => OnUncommittedDeleted(lastEpoch));
        }

        Commits?.OnUncommittedDeleted();
        return result;
    }

    /// <summary>A later leader may have other records at these offsets. An empty log needs a note to find that out.</summary>
    private void OnUncommittedDeleted(int lastEpoch)
    {
        long committed = state.HighWatermark;
        state.HighWatermark = state.LogStartOffset;
        state.Context.Report(new LogEvent.DroppedUncommitted(state.TopicPartition, committed, state.LogStartOffset));
        if (state.LogStartOffset == state.LogEndOffset && lastEpoch >= 0)
        {
            NoteEnd(committed, lastEpoch);
        }
    }

    private void NoteEnd(long from, int epoch)
    {
        state.Notes.Remove(static note => note.Kind == NoteKind.Dropped);
        var dropped = new LogNote(NoteKind.Dropped, state.LogEndOffset, From: from, Epoch: epoch);
        state.WithReserve(() => state.Notes.Keep(dropped));
    }

    private int DeleteExpired(long now)
    {
        if (!state.IsWritable)
        {
            return 0;
        }

        int deleted = 0;
        string reason = "";
        state.Change(() =>
        {
            (int count, reason) = SegmentRetention.Deletable(state.Segments, state.Config, now, state.LogStartOffset, state.LogEndOffset, Limit);
            if (count < state.Segments.Count && IsStuckWithDeletedRecords())
            {
                count = state.Segments.Count;
                reason = "log start offset";
            }

            // The closed segments go first, because the roll that frees the active one needs space.
            deleted = RemoveFirst(Math.Min(count, state.Segments.Count - 1));
            if (deleted < count)
            {
                RemoveActive();
                deleted++;
            }
        });
        if (deleted > 0)
        {
            state.Context.Report(new LogEvent.DeletedSegments(state.TopicPartition, deleted, reason, state.LogStartOffset));
        }

        return deleted;
    }

    /// <summary>Deleted records stay in the active segment until an append rolls it, but a full disk takes no appends.</summary>
    private bool IsStuckWithDeletedRecords() =>
        state.Phase == LogPhase.Full && state.LogStartOffset == state.LogEndOffset && state.Segments.Active.Size > 0;

    /// <summary>Applies the local retention. The log start, the epochs and the producers stay.</summary>
    private int DeleteUploaded(long now)
    {
        lock (state.AppendLock)
        {
            if (!state.IsWritable || state.Config is not { Tiering: { IsCopyDisabled: false } tiering, IsProvisional: false })
            {
                return 0;
            }

            int deleted = 0;
            state.Change(() =>
            {
                state.NoteStart();

                // The epochs and the producer snapshot at the new local start are durable once the segment before it is sealed.
                long uploadedEnd = history.Remote?.CoveredEnd(state.LocalStart, history.Known) ?? state.LocalStart;
                long limit = Math.Min(Math.Min(uploadedEnd, state.Hold.Limit), Math.Min(state.Sealed, state.HighWatermark));
                bool isAllCommitted = state.HighWatermark >= state.LogEndOffset;
                (int count, string reason, bool mustRoll) = SegmentRetention.DeletableLocally(state.Segments, tiering, now, limit, isAllCommitted);
                if (count > 0)
                {
                    state.MoveStartsTo(state.LogStartOffset, Math.Max(state.Segments[count].BaseOffset, state.LocalStart));
                    deleted = Remove(count);
                    state.Context.Report(new LogEvent.DeletedLocalSegments(state.TopicPartition, deleted, reason, state.LocalStart));
                }

                // Only closed segments are uploaded, and a quiet partition has no append that would close this one.
                if (mustRoll || state.Segments.Active.IsOverdue(now, state.Config))
                {
                    state.WithReserve(() => writer.RollAt(state.LogEndOffset));
                }
            });
            return deleted;
        }
    }

    private void RemoveActive()
    {
        try
        {
            state.WithReserve(() => writer.RollAt(state.LogEndOffset));
        }
        catch (IOException full) when (full.IsDiskFull())
        {
            // There is no reserve under a quota, or if another program has filled the disk at once.
            AdvanceLogStart(state.LogEndOffset);
            truncation.DropExpiredRecords();
            return;
        }

        RemoveFirst(1);
    }

    private int RemoveFirst(int count)
    {
        if (count == 0)
        {
            return 0;
        }

        AdvanceLogStart(state.Segments[count].BaseOffset);
        return Remove(count);
    }

    private int Remove(int count)
    {
        SegmentSet segments = state.Segments;
        state.Segments = segments.WithoutFirst(count);
        long due = state.Context.UptimeAfter(state.Config.FileDeleteDelayMs);

        // A segment that cannot be renamed returns to the log, below its start, so that it is not forgotten and found again by the next start.
        int renamed = 0;
        try
        {
            for (; renamed < count; renamed++)
            {
                new SegmentRenames().ChangeSuffix(segments[renamed], "", LogFileNames.Deleted);
            }
        }
        finally
        {
            state.Segments = segments.WithoutFirst(renamed);
            flusher.OnNamesChanged();
            foreach (LogSegment segment in segments.All[..renamed])
            {
                state.Deletions.Add(segment, due);
            }
        }

        foreach (LogSegment segment in segments.All[..count])
        {
            if (state.Snapshots.MarkDeleted(segment.BaseOffset) is { } snapshot)
            {
                state.Deletions.Add(snapshot, due);
            }
        }

        state.Chain?.Update(state.Segments);
        return count;
    }
}
