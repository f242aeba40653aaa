using Barnabas.Protocol.Errors;
using Barnabas.Storage.Checkpoints;
using Barnabas.Storage.Context;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Producers;
using Barnabas.Storage.Segments;

namespace Barnabas.Storage.Logs;

/// <summary>
/// Cuts a log at an offset, or resets it to an empty one. A note announces the change, and then only memory and names change under the append lock. The
/// <see cref="LogFlusher"/> does the rest, or the next start. The Drop methods are called under that lock, and the others take it.
/// </summary>
internal sealed class LogTruncation(LogState state, LogFlusher flusher, ResumePoints points, LogSalvage salvage)
{
    public DeletionNotes Notes { get; } = new(state);

    /// <summary>
    /// Whether a cut empties the log. Only deleted records would be left, see <see cref="DropDeletedRecords"/>, or remote ones,
    /// whose producers are not known here. The leader supplies those again.
    /// </summary>
    public static bool Empties(LogState state, long cut) => cut != state.Segments.First.BaseOffset && cut <= state.LocalStart;

    /// <summary>Drops the records at and above an offset.</summary>
    /// <param name="offset">The new end of the log.</param>
    /// <param name="atBatch">
    /// Whether the log ends before the batch that holds the offset. The whole batch goes, and a replica must not claim offsets
    /// that it has no records for.
    /// </param>
    /// <param name="leaderEpoch">The epoch that the log must be following, or null.</param>
    public ErrorCode Cut(long offset, bool atBatch, int? leaderEpoch) => Run(leaderEpoch, () =>
    {
        if (offset >= state.LogEndOffset)
        {
            DropEmptyEpochs();
            return;
        }

        CutAt(atBatch && offset >= state.Segments.First.BaseOffset ? StartOfBatchAt(offset) : offset, leaderEpoch);
    });

    /// <summary>Drops all records, and begins at an offset.</summary>
    public ErrorCode Reset(long offset, int? leaderEpoch) => Run(leaderEpoch, () =>
    {
        Notes.NoteEmptied(offset, leaderEpoch);
        ResetTo(offset, leaderEpoch);
    });

    /// <summary>Drops all records, and continues after remote ones. Until the flusher has finished that, a crash leaves an empty log at its start.</summary>
    public ErrorCode Restart(RestartPoint point, int? leaderEpoch) => Run(leaderEpoch, () =>
    {
        // The topic may have ceased to be tiered since the caller looked.
        long start = state.Config.MayBeTiered ? point.LogStart : point.Offset;
        Announced(new LogNote(NoteKind.Reset, start), () =>
        {
            DropAll(start, point.Offset, isDeletion: true);
            state.HighWatermark = point.Offset;
            state.Epochs.Replace(point.Epochs);
            state.Epochs.TruncateFromEnd(point.Offset);
            state.Epochs.TruncateFromStart(start);
            state.Producers.Load(point.Producers, point.Offset, state.Context.Now, state.Context.ProducerIdExpirationMs());
            state.PublishFirstUnstableOffset();
        });
        state.Context.Report(new LogEvent.ContinuesAfterRemote(state.TopicPartition, point.Offset, start));
    });

    /// <summary>
    /// Removes the segments of a follower that has only deleted records and no epoch, before it appends. Nothing has compared those records with the leader's,
    /// so after an unclean election they may be of another history. A crash would bring them back, because the log start offset is saved only now and then.
    /// </summary>
    /// <returns>Whether there were any.</returns>
    public bool DropDeletedRecords(out ErrorCode error)
    {
        long end = state.LogEndOffset;
        bool hasAny = state.LogStartOffset >= end && state.Segments.First.BaseOffset != end && state.Epochs.Entries.Count == 0 && state.IsWritable;
        error = hasAny ? state.Change(() => Empty(end, isDeletion: false, () => state.Snapshots.Take(state.Producers))) : ErrorCode.None;
        return hasAny;
    }

    /// <summary>Removes the segments of a log that has only deleted records, and needs no space for it. Epochs and producers stay.</summary>
    public void DropExpiredRecords()
    {
        IReadOnlyList<EpochEntry> epochs = state.Epochs.Entries;
        state.Notes.MakeOf(state.Segments.Active.TimeIndex.File, new LogNote(NoteKind.Reset, state.LogEndOffset));
        try
        {
            LeaveEndOffset();
            Empty(state.LogEndOffset, isDeletion: true, () => state.Snapshots.Take(state.Producers));
        }
        finally
        {
            state.Epochs.Replace(epochs);
        }
    }

    /// <summary>Drops an epoch in which this replica was the leader but wrote nothing. The next records may be of an earlier epoch.</summary>
    public void DropEmptyEpochs() => state.Epochs.TruncateFromEnd(state.LogEndOffset);

    /// <summary>The newest goes first, so that software that reads no notes finds a beginning of the log after a crash.</summary>
    private static void DeleteFrom(SegmentSet segments, int first)
    {
        for (int i = segments.Count - 1; i >= first; i--)
        {
            segments[i].Delete();
        }
    }

    /// <summary>
    /// Makes the file of the next segment out of an index. Software that reads no notes would begin again at an earlier
    /// offset if it found no segment.
    /// </summary>
    private void LeaveEndOffset()
    {
        if (state.Notes.Announcement is not { Kind: NoteKind.Reset } reset)
        {
            return;
        }

        OffsetIndex index = state.Segments.Active.OffsetIndex;
        string next = Path.Combine(Path.GetDirectoryName(index.File.Path)!, LogFileNames.Of(reset.Offset, LogFileNames.Log));
        try
        {
            index.TruncateTo(index.BaseOffset);
            index.File.SetLength(0);
            index.File.TryReuseAs(next);
        }
        catch (IOException failure) when (failure.IsTransient())
        {
            // The note has the offset too, and freeing the disk matters more.
        }
    }

    /// <summary>Changes the log at once. A follower leaves the syncs to the background; any other caller waits for them.</summary>
    private ErrorCode Run(int? leaderEpoch, Action change)
    {
        ErrorCode error;
        lock (state.AppendLock)
        {
            if (leaderEpoch is { } epoch && state.Role != new LogRole(IsLeader: false, epoch))
            {
                return ErrorCode.NotLeaderOrFollower;
            }

            int before = state.Truncations;
            error = state.IsMoving || !salvage.AllowsCut() ? ErrorCode.ReplicaNotAvailable : state.Change(change);
            if (state.Truncations == before && state.Notes.Announcement is null)
            {
                return error;
            }
        }

        if (leaderEpoch is null && error == ErrorCode.None)
        {
            return flusher.FlushUpTo(0);
        }

        flusher.Post();
        return error;
    }

    /// <summary>Drops the records at and above an offset that is below the end. The log takes no records until the flusher has finished that.</summary>
    private void CutAt(long offset, int? leaderEpoch)
    {
        SegmentSet segments = state.Segments;
        if (offset <= state.LogStartOffset)
        {
            Notes.NoteEmptied(offset, leaderEpoch);
        }

        if (Empties(state, offset))
        {
            ResetTo(Math.Min(offset, state.LogStartOffset), leaderEpoch);
            return;
        }

        int last = segments.Floor(offset);
        int size = segments[last].SizeBelow(offset);
        if (offset > segments[last].BaseOffset && segments[last].SizeBelow(offset - 1) == size)
        {
            // The cut is in a gap that the leader's compaction has left.
            state.Chain?.BreakBelow(offset);
            state.WithReserve(() => state.Notes.Add(new LogNote(NoteKind.Gap, offset, size, From: segments[last].BaseOffset)));
        }

        Announced(new LogNote(NoteKind.Cut, offset), () =>
        {
            state.Segments = segments.Take(last).With(EndingAt(size, segments[last]));
            Lower(offset, Math.Min(state.LogStartOffset, offset), Math.Min(state.LocalStart, offset));
            DeleteFrom(segments, last + 1);
            state.Notes.Remove(note => note.Kind is NoteKind.After or NoteKind.Hole or NoteKind.Gap && note.Offset > offset);
            state.Notes.Remove(note => note.Kind == NoteKind.Unchecked && note.Offset >= offset);
            if (state.Notes.Find(note => note.Kind == NoteKind.Flushed && note.Offset > offset) is { } flushed)
            {
                state.Notes.Replace(flushed, flushed with { Offset = offset });
            }

            state.Chain?.Update(state.Segments);
            RestoreProducers(offset);
        });
        state.Context.Report(new LogEvent.TruncatedTo(state.TopicPartition, offset));
    }

    /// <summary>If a stray has taken the segment's records, an empty segment takes its place. The flusher creates those files.</summary>
    private LogSegment EndingAt(int size, LogSegment segment)
    {
        if (segment.Log.IsClosed)
        {
            segment.Delete();
            return state.NewSegment(segment.BaseOffset);
        }

        segment.EndAt(size, state.Context.Now);
        return segment;
    }

    /// <summary>Drops all records. The log takes new ones at once, because their file is created after the note.</summary>
    private void ResetTo(long offset, int? leaderEpoch)
    {
        // The leader's first segments may have been removed by hand. Its response says what was deleted.
        bool isDeletion = leaderEpoch is null || state.Notes.Start is not null;
        Empty(offset, isDeletion, () => state.Producers.Clear(offset));
        state.Context.Report(new LogEvent.TruncatedTo(state.TopicPartition, offset));
    }

    private void Empty(long offset, bool isDeletion, Action settleProducers)
    {
        var note = new LogNote(NoteKind.Reset, offset);
        Announced(note, () => DropAll(offset, offset, isDeletion));

        // If the disk is still full, the note stays, and the flusher tries again.
        try
        {
            settleProducers();
        }
        finally
        {
            state.PublishFirstUnstableOffset();
        }

        state.Segments.Active.Create(state.Config.Preallocate ? state.Config.SegmentBytes : 0);
        state.Notes.Replace(note, note with { Kind = NoteKind.Void });
    }

    /// <summary>Only a deletion lets other replicas delete their records below the new start too.</summary>
    private void DropAll(long start, long end, bool isDeletion)
    {
        DeleteFrom(state.Segments, 0);
        state.Notes.Remove(static other =>
            other.Kind is NoteKind.After or NoteKind.Flushed or NoteKind.Hole or NoteKind.Chain or NoteKind.Unchecked or NoteKind.Gap);

        // Before the next segment, which may get the same name.
        flusher.Journaled?.ReleaseNotes(static _ => true);
        state.Snapshots.DeleteAll();
        state.Epochs.Delete();
        state.Segments = SegmentSet.Empty.With(state.NewSegment(end));
        if (isDeletion)
        {
            state.DeletedBelow = start;
        }

        Lower(end, start, end);
    }

    private void Announced(LogNote note, Action change)
    {
        using InUseRetry.Scope scope = InUseRetry.Within(InUseRetry.MaxWait);

        // A reset to a higher offset does not cover what an unfinished change has made void.
        LogNote? earlier = state.Notes.Announcement;
        if (earlier?.Offset < note.Offset)
        {
            state.WithReserve(() => state.Notes.Add(earlier.Value with { Kind = NoteKind.Void }));
        }

        salvage.Complete(note, () => state.WithReserve(() => state.Notes.Replace(earlier, note)));
        state.Truncations++;
        flusher.OnTruncated();
        state.Context.OnTimedWork();
        try
        {
            state.Notes.Remove(point => point.Kind == NoteKind.Resume && (note.Kind == NoteKind.Reset || point.Offset > note.Offset));
            change();
            points.Recount();
        }
        catch (IOException exception) when (exception.IsTransient())
        {
            // Wrapped, so that a log that no longer matches its files goes offline. The next start finishes the change.
            throw new IOException($"{state.TopicPartition} could not be truncated: {exception.Message}", exception);
        }
    }

    private void Lower(long end, long start, long localStart)
    {
        state.LogEndOffset = end;
        state.DeletedBelow = Math.Min(state.DeletedBelow, start);
        state.MoveStartsTo(start, localStart);
        state.Sealed = Math.Min(state.Sealed, state.Segments.Active.BaseOffset);
        state.RecoveryPoint = Math.Min(state.RecoveryPoint, end);
        state.JournaledEnd = Math.Min(state.JournaledEnd, end);
        state.HighWatermark = Math.Min(state.HighWatermark, end);
        state.CleanedUpTo = Math.Min(state.CleanedUpTo, end);
        state.Epochs.TruncateFromEnd(end);
        state.NoteStart();
        Notes.RemoveOutdated();
        if (state.Notes.Of(NoteKind.Below)?.Offset > start)
        {
            state.Notes.TryMove(NoteKind.Below, start);
        }
    }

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

    private void RestoreProducers(long end)
    {
        // Neither snapshots nor batches say which markers are replicated: a replay would make all its transactions unstable again, and a snapshot none.
        (long Marker, long First)[] unreplicated = state.Producers.UnreplicatedBelow(end);

        // If no record is left that matches the leader's, the deleted ones may be of another history, and so may their producers.
        state.Snapshots.DeleteOutside(end > state.LogStartOffset ? state.Segments.First.BaseOffset - 1 : end, end);
        state.Snapshots.LoadLatest(state.Producers, state.LocalStart, end, state.Context.Now, state.Context.ProducerIdExpirationMs());
        points.SkipProducersAhead();
        ProducerRestoration.Replay(state.Producers, state.Segments.All, end);
        state.Producers.SetUnreplicated(unreplicated);
        state.Producers.OnHighWatermark(state.HighWatermark);
        state.PublishFirstUnstableOffset();
    }
}
