using Barnabas.Protocol.Errors;
using Barnabas.Storage.Context;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Producers;
using Barnabas.Storage.Segments;

namespace Barnabas.Storage.Logs;

/// <summary>
/// Removes records: from the start for retention and DeleteRecords, from the end for truncation. Every method but <see cref="DeleteOldSegments"/> is
/// called under the append lock.
/// </summary>
internal sealed class LogTruncation(LogState state, LogWriter writer, LogFlusher flusher, (long Start, long End)? gap, long? anyGap)
{
    private (long Start, long End)? _gap = gap;
    private long? _anyGap = anyGap;

    /// <summary>Whether recovery found a gap that <see cref="SettleGap"/> has not seen yet. Needs no lock.</summary>
    public bool HasGap => _gap.HasValue;

    /// <summary>Whether recovery found a gap that <see cref="CutAtAnyGap"/> has not seen yet. Needs no lock.</summary>
    public bool HasAnyGap => _anyGap.HasValue;

    public void AdvanceLogStart(long offset)
    {
        if (offset <= state.LogStartOffset)
        {
            return;
        }

        state.LogStartOffset = offset;
        state.Epochs.TruncateFromStart(offset);
        state.Producers.OnLogStartOffset(offset);
        state.PublishFirstUnstableOffset();
    }

    /// <inheritdoc cref="PartitionLog.DeleteOldSegments"/>
    public int DeleteOldSegments(long now)
    {
        lock (state.AppendLock)
        {
            if (!state.IsWritable)
            {
                return 0;
            }

            int count = 0;
            string reason = "";
            ErrorCode error = state.Guarded(() =>
            {
                (count, reason) = SegmentRetention.Deletable(state.Segments, state.Config, now, state.LogStartOffset, state.LogEndOffset, state.HighWatermark);
                if (count > 0)
                {
                    RemoveFirst(count);
                }
            });
            if (count == 0 || error != ErrorCode.None)
            {
                return 0;
            }

            state.Context.Report(new LogEvent.DeletedSegments(state.TopicPartition, count, reason, state.LogStartOffset));
            return count;
        }
    }

    private void RemoveFirst(int count)
    {
        if (count == state.Segments.Count)
        {
            writer.RollAt(state.LogEndOffset);
        }

        SegmentSet segments = state.Segments;
        AdvanceLogStart(segments[count].BaseOffset);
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
    }

    /// <summary>
    /// Removes the segments of a follower that has only deleted records and no epoch, before it appends. Nothing has compared those records with the leader's,
    /// so after an unclean election they may be of another history. A crash would bring them back, because the log start offset is saved only now and then.
    /// </summary>
    public ErrorCode DropDeletedRecords()
    {
        SegmentSet segments = state.Segments;
        long end = state.LogEndOffset;
        return state.LogStartOffset < end || segments.First.BaseOffset == end || state.Epochs.Entries.Count > 0 || !state.IsWritable
            ? ErrorCode.None
            : RemoveBelow(end);
    }

    private ErrorCode RemoveBelow(long end) => state.Guarded(() =>
    {
        writer.RollAt(end);
        RemoveFirst(state.Segments.Count - 1);
        state.Context.Disk.SyncDirectory(state.Directory);
    });

    /// <summary>Drops an epoch in which this replica was the leader but wrote nothing. The next records may be of an earlier epoch. Cannot fail.</summary>
    public ErrorCode DropEmptyEpochs()
    {
        state.Epochs.TruncateFromEnd(state.LogEndOffset);
        return ErrorCode.None;
    }

    /// <summary>
    /// Truncates the log at the gap that recovery found, unless compaction explains it or there is no other replica. A follower would otherwise join the ISR
    /// without these records.
    /// </summary>
    public void SettleGap(bool isOnlyReplica)
    {
        if (_gap is var (start, end) && !state.Config.IsCompacted && start < state.LogEndOffset)
        {
            if (isOnlyReplica)
            {
                state.Context.Report(new LogEvent.GapKept(state.TopicPartition, start, end - 1));
            }
            else
            {
                state.Context.Report(new LogEvent.CutAtGap(state.TopicPartition, start, end - 1));
                CutAt(start);
            }
        }

        if (_gap?.Start < state.LogEndOffset)
        {
            // Move the recovery point past a gap that stays. After a later crash, the policy or the replicas may have changed, and newer records would be
            // truncated.
            state.Context.Post($"Flushing {state.TopicPartition}", () => flusher.FlushUpTo(state.LogEndOffset));
        }

        _gap = null;
    }

    /// <summary>Truncates the log at the first gap that recovery found, even if compaction may explain it.</summary>
    public void CutAtAnyGap()
    {
        if (_anyGap is { } start && start < state.LogEndOffset)
        {
            CutAt(start);
        }

        (_gap, _anyGap) = (null, null);
    }

    public void Truncate(long offset) => Completely(() => RemoveFrom(offset));

    public void TruncateBeforeBatch(long offset) => Completely(() => RemoveFrom(StartOfBatchAt(offset)));

    public void StartOver(long offset) => Completely(() => RemoveAll(offset));

    private void Completely(Action truncate)
    {
        using InUseRetry.Scope scope = InUseRetry.Within(InUseRetry.Longest);
        (long start, long cleanedUpTo) = (state.LogStartOffset, state.CleanedUpTo);
        long committed = state.HighWatermark;
        try
        {
            truncate();
        }
        catch (FileInUseException exception)
        {
            throw Incomplete(exception);
        }
        finally
        {
            // The next start would take the records that come now for deleted, compacted or committed. A retry after a failure finds nothing left to lower.
            if (state.LogStartOffset < start || state.CleanedUpTo < cleanedUpTo || state.HighWatermark < committed)
            {
                state.OnOffsetsLowered();
            }
        }
    }

    /// <summary>
    /// Where two logs have diverged, the leader's offset may fall into one of this log's batches. The whole batch goes, so the log has to end before it.
    /// Otherwise it would claim offsets that it has no records for.
    /// </summary>
    private long StartOfBatchAt(long offset)
    {
        LogSegment segment = state.Segments[state.Segments.Floor(offset)];
        using SegmentFile.Use log = segment.Log.Open();
        if (!segment.TryFind(offset, log.File, segment.Size, out SegmentPosition batch))
        {
            return offset;
        }

        // A compressed message of format 0 or 1 has its first offset only inside.
        byte[] bytes = new byte[batch.BaseOffset == batch.LastOffset ? batch.Size : 0];
        long first = FetchedBatches.OffsetsOfFirst(bytes.AsMemory(0, log.File.Read(bytes, batch.Position)))?.First ?? batch.BaseOffset;
        return Math.Clamp(first, segment.BaseOffset, offset);
    }

    private void RemoveFrom(long offset)
    {
        SegmentSet segments = state.Segments;
        if (offset <= state.LogStartOffset && segments.First.BaseOffset < offset)
        {
            // Only deleted records would be left. See DropDeletedRecords.
            RemoveAll(offset);
            return;
        }

        int keep = segments.Floor(offset) + 1;

        // A full disk fails here, while nothing has changed.
        segments[keep - 1].TransactionIndex.WriteOut();
        DeleteLaterSegments(keep);
        try
        {
            segments[keep - 1].TruncateTo(offset, state.Context.Now);
        }
        catch (IOException exception) when (keep < segments.Count && exception.IsTransient())
        {
            throw Incomplete(exception);
        }

        state.LogEndOffset = offset;
        SettleAfterTruncation(offset, Math.Min(state.LogStartOffset, offset));
        RestoreProducers(offset);

        // A power loss would bring the records back, and a high watermark that is checkpointed later would make them count as committed.
        segments[keep - 1].Sync(indexes: false);

        // Done last, because it fails on a full disk, and a second attempt finds nothing left to truncate.
        SaveEpochs(hasDeletedFiles: keep < segments.Count);
        state.Context.Report(new LogEvent.TruncatedTo(state.TopicPartition, offset));
    }

    private void RemoveAll(long offset)
    {
        // Delete the later segments first. If only they survived a power loss, the log would start with them, as if the earlier records had been deleted.
        if (state.Segments.Floor(offset) + 1 is > 0 and int keep)
        {
            DeleteLaterSegments(keep);
        }

        foreach (LogSegment segment in state.Segments.All)
        {
            segment.Delete();
        }

        LogSegment first = state.NewSegment(offset);
        try
        {
            // The new segment must not survive a power loss together with old ones.
            state.Context.Disk.SyncDirectory(state.Directory);
            first.Create(state.Config.Preallocate ? state.Config.SegmentBytes : 0);
        }
        finally
        {
            // The old records are gone even if the disk is still full. The segment then creates its files when it first needs them.
            state.Segments = SegmentSet.Empty.With(first);
            state.Snapshots.DeleteAll();
            state.Producers.Clear(offset);
            state.LogEndOffset = offset;
            SettleAfterTruncation(offset, offset);
            state.Epochs.Clear();
            state.PublishFirstUnstableOffset();
            state.Context.Disk.SyncDirectory(state.Directory);
        }

        SaveEpochs(hasDeletedFiles: false);
        state.Context.Report(new LogEvent.TruncatedTo(state.TopicPartition, offset));
    }

    /// <summary>Deletes the newest segment first, and syncs before the caller cuts anything earlier, so that a power loss leaves no hole.</summary>
    private void DeleteLaterSegments(int keep)
    {
        SegmentSet segments = state.Segments;
        if (keep == segments.Count)
        {
            return;
        }

        state.Segments = segments.Take(keep);
        try
        {
            for (int i = segments.Count - 1; i >= keep; i--)
            {
                segments[i].Delete();
            }

            state.Context.Disk.SyncDirectory(state.Directory);
        }
        catch (IOException exception) when (exception.IsTransient())
        {
            throw Incomplete(exception);
        }
    }

    /// <summary>Wraps a failure that would count as transient, so that a log that no longer matches its files goes offline.</summary>
    private IOException Incomplete(Exception cause) => new($"{state.TopicPartition} could not be truncated: {cause.Message}", cause);

    private void CutAt(long offset)
    {
        if (offset < state.LogStartOffset)
        {
            StartOver(state.LogStartOffset);
        }
        else
        {
            Truncate(offset);
        }
    }

    private void RestoreProducers(long end)
    {
        // Neither snapshots nor batches say which markers are replicated: a replay would make all its transactions unstable again, and a snapshot none.
        (long Marker, long First)[] unreplicated = state.Producers.UnreplicatedBelow(end);
        try
        {
            ProducerRestoration.Restore(state.Producers, state.Snapshots, state.Segments.All, state.LogStartOffset, end, state.Context);
        }
        catch (IOException exception) when (exception.IsTransient())
        {
            // Wrap the failure, so that the log goes offline instead of serving with half of its producers.
            throw new IOException($"The producers of {state.TopicPartition} could not be restored after a truncation: {exception.Message}", exception);
        }

        state.Producers.SetUnreplicated(unreplicated);
        state.Producers.OnHighWatermark(state.HighWatermark);
        state.PublishFirstUnstableOffset();
    }

    /// <summary>
    /// Saves the epochs immediately. After a crash, the epochs of the removed records would otherwise conflict with those of the records that replace them.
    /// The producer snapshots of deleted segments must not come back either.
    /// </summary>
    private void SaveEpochs(bool hasDeletedFiles)
    {
        if (state.Epochs.Save(state.LogEndOffset) || hasDeletedFiles)
        {
            state.Context.Disk.SyncDirectory(state.Directory);
        }
    }

    private void SettleAfterTruncation(long end, long start)
    {
        state.LogStartOffset = start;
        state.RecoveryPoint = Math.Min(state.RecoveryPoint, end);
        state.HighWatermark = Math.Min(state.HighWatermark, end);
        state.CleanedUpTo = Math.Min(state.CleanedUpTo, end);
        state.Truncations++;
        flusher.OnNamesChanged();
        flusher.OnTruncated();
        state.Epochs.TruncateFromEnd(end);
        state.Snapshots.DeleteOutside(start, end);
    }
}
