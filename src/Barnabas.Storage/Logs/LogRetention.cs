using Barnabas.Protocol.Errors;
using Barnabas.Storage.Configuration;
using Barnabas.Storage.Context;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Segments;

namespace Barnabas.Storage.Logs;

/// <summary>Removes records from the start of a log, for retention and DeleteRecords. Frees space without needing any.</summary>
internal sealed class LogRetention(LogState state, LogWriter writer, LogFlusher flusher, LogTruncation truncation, RemoteHistory history)
{
    private readonly ExpiredPrefix _expired = new(state);
    private long _reportedFutureBase = -1;

    public DeletionNotes Notes => truncation.Notes;

    /// <summary>Null for a log that is no replica.</summary>
    public ICommitProgress? Commits { get; set; }

    /// <summary>
    /// The offset up to which records may be deleted. That is the high watermark, unless the disk is full: the commit may
    /// then wait for followers that need the same deletion.
    /// </summary>
    public long Limit => state.Phase == LogPhase.Full && Commits is { IsStalled: true } ? state.LogEndOffset : state.HighWatermark;

    /// <summary>Whether <see cref="SkipExpired"/> could find anything. Reads no disk.</summary>
    public bool MaySkipExpired
    {
        get
        {
            lock (state.AppendLock)
            {
                return state.Role is { IsLeader: true } && state.Config.ExpiresByAge && state.LogStartOffset < state.LogEndOffset;
            }
        }
    }

    /// <summary>Notes that the leader of an epoch has checked the end of this log, if the log is empty.</summary>
    public ErrorCode NoteIfEmptied(int leaderEpoch)
    {
        lock (state.AppendLock)
        {
            long end = state.LogEndOffset;
            bool isDue = state.LogStartOffset == end && Notes.DroppedEnd is null && !(Notes.EmptiedInEpoch >= leaderEpoch);
            return isDue ? state.Change(() => Notes.NoteEmptied(end, leaderEpoch)) : ErrorCode.None;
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
                // A log that has never been tiered gives up no records here.
                AdvanceLogStart(config.MayBeTiered ? 0 : state.LocalStart, isDeletion: state.Notes.Start is not null);
                state.NoteStart();
            });
        }
    }

    /// <summary>Called under the append lock. Only a deletion lets other replicas delete their records below the offset too.</summary>
    public void AdvanceLogStart(long offset, bool isDeletion = true)
    {
        if (isDeletion)
        {
            state.DeletedBelow = Math.Max(state.DeletedBelow, offset);
        }

        if (offset <= state.LogStartOffset)
        {
            return;
        }

        Notes.NoteLastEpoch(offset);
        state.MoveStartsTo(offset, Math.Max(offset, state.LocalStart));
        state.Epochs.TruncateFromStart(offset);
        state.Producers.OnLogStartOffset(offset);
        state.PublishFirstUnstableOffset();
        state.NoteStart();
        Notes.RemoveOutdated();
    }

    /// <inheritdoc cref="PartitionLog.DeleteRecords"/>
    public ErrorCode DeleteRecords(long offset) =>
        Deleting(() => offset > Limit || offset < 0 ? ErrorCode.OffsetOutOfRange : DeleteBelow(offset));

    /// <summary>
    /// Makes a leader repeat a deletion that it has missed: of the records below an offset, up to a leader epoch. That may
    /// pass the high watermark, which lags after an election.
    /// </summary>
    public void Adopt(long offset, int lastEpoch)
    {
        if (Deleting(TryDelete, warnsOfUncommitted: false))
        {
            PostSyncStart();
        }

        bool TryDelete()
        {
            if (state.Role is not { IsLeader: true } || MissedStart(offset, lastEpoch) is not { } start || DeleteBelow(start) != ErrorCode.None)
            {
                return false;
            }

            state.Context.Report(new LogEvent.AdoptedDeletion(state.TopicPartition, start));
            return true;
        }
    }

    /// <summary>
    /// For a follower that has no room to start over. Moving the log start to an offset needs no space, and lets the next
    /// retention check free the segments below that offset.
    /// </summary>
    public void GiveUpIfFull(long offset, int leaderEpoch)
    {
        Deleting(() => MayGiveUp() ? state.Change(GiveUp) : ErrorCode.None, warnsOfUncommitted: false);

        bool MayGiveUp() => state.Phase == LogPhase.Full && state.Role == new LogRole(IsLeader: false, leaderEpoch);

        // The leader's first segments may have been removed by hand, which is no deletion to pass on.
        void GiveUp() => AdvanceLogStart(Math.Min(offset, state.LogEndOffset), isDeletion: state.Notes.Start is not null);
    }

    /// <summary>Sets <see cref="DeletionNotes.OfLeader"/>, or clears it with null. Ignores an earlier leader.</summary>
    public void SetDeletionOfLeader(long? deletedBelow, int leaderEpoch)
    {
        lock (state.AppendLock)
        {
            if (state.Role == new LogRole(IsLeader: false, leaderEpoch))
            {
                Notes.OfLeader = deletedBelow is { } offset ? (leaderEpoch, offset) : null;
            }
        }
    }

    /// <summary>Runs <see cref="Adopt"/> in the background. Returns false if there is nothing to delete. Takes no lock.</summary>
    public bool TryPostAdoption(long offset, int lastEpoch)
    {
        if (MissedStart(offset, lastEpoch) is null)
        {
            return false;
        }

        state.InBackground("Repeating an earlier leader's deletion", () => Adopt(offset, lastEpoch));
        return true;
    }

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
        (int expired, string reason) = InSteps(() => Deleting(() => DeleteExpired(now)));
        if (expired > 0)
        {
            state.Context.Report(new LogEvent.DeletedSegments(state.TopicPartition, expired, reason, state.LogStartOffset));
        }

        (int uploaded, reason) = InSteps(() => DeleteUploaded(now));
        if (uploaded > 0)
        {
            state.Context.Report(new LogEvent.DeletedLocalSegments(state.TopicPartition, uploaded, reason, state.LocalStart));
        }

        writer.PostWork();
        return expired + uploaded;
    }

    /// <summary>
    /// Moves a leader's log start past the expired records of its first segment. Followers only adopt that start, because a
    /// replica passes a start within a segment on to later leaders, and its own clock or settings may be wrong.
    /// </summary>
    public void SkipExpired(long now)
    {
        (LogRole? Role, LogConfig Config) before;
        lock (state.AppendLock)
        {
            before = (state.Role, state.Config);
        }

        if (before.Role is not { IsLeader: true } || !state.IsWritable)
        {
            return;
        }

        try
        {
            if (_expired.FindEnd(before.Config, now) is { } end && Deleting(() => TrySkip(end, before)))
            {
                state.Context.Report(new LogEvent.SkippedExpired(state.TopicPartition, end));
            }
        }
        catch (IOException failure)
        {
            state.Fail(failure);
        }
    }

    private bool TrySkip(long end, (LogRole?, LogConfig) decidedBy) =>
        state.IsWritable && (state.Role, state.Config) == decidedBy && end > state.LogStartOffset && DeleteBelow(end) == ErrorCode.None;

    /// <summary>
    /// Repeats a deletion for as long as it reaches its limit. Each step decides anew, and leaves the log as a whole retention
    /// check would, so appends and crashes may come in between.
    /// </summary>
    private (int Count, string Reason) InSteps(Func<(int Count, string Reason)> delete)
    {
        (int Count, string Reason) step = delete();
        (int Count, string Reason) all = step;
        while (step.Count >= SegmentRenames.MaxSegmentsInStep)
        {
            state.Context.GiveWay();
            step = delete();
            all = (all.Count + step.Count, step.Count > 0 ? step.Reason : all.Reason);
        }

        return all;
    }

    /// <summary>Only a log that has been tiered notes its start. That of any other may be outdated after a crash.</summary>
    private bool HasRemoteRecords()
    {
        lock (state.AppendLock)
        {
            return state.Notes.Start is not null && state.LogStartOffset < state.LocalStart;
        }
    }

    private long? MissedStart(long offset, int lastEpoch)
    {
        // Only this leader can have deleted records of its own epoch, so such a report is of another history.
        if (lastEpoch >= state.Epochs.LatestEpoch)
        {
            return null;
        }

        // Records before the first known epoch may be of any epoch.
        long end = state.LogEndOffset;
        long epochEnd = state.Epochs.Entries is [var first, ..] && first.Epoch <= lastEpoch ? state.Epochs.EndOffsetOf(lastEpoch, end).EndOffset : 0;
        return Math.Min(offset, epochEnd) is var start && start > state.DeletedBelow ? start : null;
    }

    private ErrorCode DeleteBelow(long offset) => state.Change(() =>
    {
        Notes.NoteBelow(offset);
        AdvanceLogStart(offset);
    });

    /// <summary>Runs a deletion under the append lock, and takes the high watermark along if the log start passes it.</summary>
    private T Deleting<T>(Func<T> delete, bool warnsOfUncommitted = true)
    {
        T result;
        lock (state.AppendLock)
        {
            long start = state.LogStartOffset;
            result = delete();
            long committed = state.HighWatermark;
            if (state.LogStartOffset <= Math.Max(start, committed))
            {
                return result;
            }

            state.HighWatermark = state.LogStartOffset;
            if (warnsOfUncommitted)
            {
                state.Context.Report(new LogEvent.DroppedUncommitted(state.TopicPartition, committed, state.LogStartOffset));
            }
        }

        Commits?.OnUncommittedDeleted();
        return result;
    }

    /// <summary>May read the first segment's index, so it runs within a change, which handles a failed disk.</summary>
    private void ReportFutureTimestamp(long now)
    {
        LogSegment first = state.Segments.First;
        long arrivedMs = state.Arrivals.ForRetention.TimeBelow(first.BaseOffset + 1);
        if (first.BaseOffset != _reportedFutureBase && SegmentRetention.WaitsForFuture(first, arrivedMs, state.Config, now))
        {
            _reportedFutureBase = first.BaseOffset;
            long timestamp = Math.Max(first.LargestTimestamp, arrivedMs);
            state.Context.Report(new LogEvent.FutureTimestamp(state.TopicPartition, first.BaseOffset, timestamp));
        }
    }

    private (int Count, string Reason) DeleteExpired(long now)
    {
        if (!state.IsWritable)
        {
            return (0, "");
        }

        int deleted = 0;
        string reason = "";
        state.Change(() =>
        {
            Notes.Retry();
            (int count, reason) = SegmentRetention.Deletable(
                state.Segments,
                state.Arrivals.ForRetention,
                state.Config,
                now,
                state.LogStartOffset,
                state.LogEndOffset,
                Limit,
                isFull: state.Phase == LogPhase.Full,
                SegmentRenames.MaxSegmentsInStep);
            if (count < state.Segments.Count && IsStuckWithDeletedRecords())
            {
                count = Math.Min(state.Segments.Count, SegmentRenames.MaxSegmentsInStep);
                reason = "log start offset";
            }

            // The closed segments go first, because the roll that frees the active one needs space.
            deleted = RemoveFirst(Math.Min(count, state.Segments.Count - 1));
            if (deleted < count)
            {
                RemoveActive();
                deleted++;
            }

            state.Arrivals.RemoveOutdated(now);
            ReportFutureTimestamp(now);
        });
        return (deleted, reason);
    }

    /// <summary>Deleted records stay in the active segment until an append rolls it, but a full disk takes no appends.</summary>
    private bool IsStuckWithDeletedRecords() =>
        state.Phase == LogPhase.Full && state.LogStartOffset == state.LogEndOffset && state.Segments.Active.Size > 0;

    /// <summary>Applies the local retention. The log start, the epochs and the producers stay.</summary>
    private (int Count, string Reason) DeleteUploaded(long now)
    {
        lock (state.AppendLock)
        {
            if (!state.IsWritable || state.Config is not { Tiering: { IsCopyDisabled: false } tiering, IsProvisional: false })
            {
                return (0, "");
            }

            int deleted = 0;
            string reason = "";
            state.Change(() =>
            {
                state.NoteStart();

                // The epochs and the producer snapshot at the new local start are durable once the segment before it is sealed.
                long uploadedEnd = history.Remote?.CoveredEnd(state.LocalStart, history.Known) ?? state.LocalStart;
                long limit = Math.Min(Math.Min(uploadedEnd, state.Hold.Limit), Math.Min(state.Sealed, state.HighWatermark));
                bool isAllCommitted = state.HighWatermark >= state.LogEndOffset;
                (int count, reason, bool mustRoll) = SegmentRetention.DeletableLocally(
                    state.Segments, tiering, now, limit, isAllCommitted, SegmentRenames.MaxSegmentsInStep);
                if (count > 0)
                {
                    state.MoveStartsTo(state.LogStartOffset, Math.Max(state.Segments[count].BaseOffset, state.LocalStart));
                    deleted = Remove(count);
                }

                // Only closed segments are uploaded, and a quiet partition has no append that would close this one.
                if (mustRoll || state.Segments.Active.IsOverdue(now, state.Config))
                {
                    state.WithReserve(() => writer.RollAt(state.LogEndOffset));
                }
            });
            return (deleted, reason);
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
        // The chain changes first, so that the start after a crash does not take the renamed segments for lost.
        SegmentSet segments = state.Segments;
        SegmentSet rest = segments.WithoutFirst(count);
        state.Chain?.Shorten(segments, rest);
        state.Segments = rest;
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

        return count;
    }
}
