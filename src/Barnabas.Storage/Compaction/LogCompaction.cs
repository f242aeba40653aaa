using Barnabas.Protocol.Errors;
using Barnabas.Storage.Configuration;
using Barnabas.Storage.Context;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Logs;
using Barnabas.Storage.Segments;

namespace Barnabas.Storage.Compaction;

/// <summary>
/// Compacts one log, concurrently with appends and reads, one run at a time. Takes the append lock while it holds its own lock,
/// so it must not be called under the append lock.
/// </summary>
internal sealed class LogCompaction(LogState state, LogFlusher flusher, RemoteHistory history)
{
    /// <summary>A coordinator replays a smaller segment in a few milliseconds.</summary>
    internal const int MinRolledBytes = 1 << 20;

    private readonly Lock _running = new();
    private readonly CancellationTokenSource _stopped = new();
    private CancellationTokenSource _paused = new();
    private bool _toldOfSpace;

    /// <summary>The value of <see cref="LogState.Truncations"/> when a run met damage. A repair cuts the log, so runs resume after it.</summary>
    private volatile int _damagedAt = -1;

    private int _swaps;

    /// <summary>How often segments were replaced since the log was opened.</summary>
    public int Swaps => Volatile.Read(ref _swaps);

    /// <summary>Returns the range that is worth compacting, or null if there is none or the log must not be compacted.</summary>
    public DirtyRange? Dirty(long now) => Cleanable(now) is { } dirty && dirty.IsWorthwhile(state.Config) ? dirty : null;

    /// <summary>
    /// Whether the log would be worth compacting if only its active segment were closed. That is false while closed segments
    /// wait for their compaction, so small segments cannot pile up behind an open transaction or on a full disk. Whatever
    /// the configured ratio, the run must read more new records than it rewrites old ones.
    /// </summary>
    public bool IsRollDue(long now)
    {
        LogConfig config = state.Config;
        LogSegment active = state.Segments.Active;
        return config.RollsForCompaction && active.Size >= MinRolledBytes
            && Cleanable(now) is { } closed && closed.End >= active.BaseOffset && !closed.IsWorthwhile(config)
            && (closed with { DirtyBytes = closed.DirtyBytes + active.Size }).Ratio > Math.Max(config.MinCleanableDirtyRatio, 0.5);
    }

    /// <summary>Whether the active segment must be closed for <c>max.compaction.lag.ms</c>. A quiet log has no append that would do so.</summary>
    public bool IsActiveOverdue(long now) => state.Segments.Active.HasReachedCompactionLag(now, state.Config) && Cleanable(now) is not null;

    /// <summary>
    /// Compacts the range. Returns false if the run did not finish, because another one is in progress, it was cancelled, the log was closed or lost segments
    /// in the meantime, a batch is damaged, or the disk is full or failed.
    /// </summary>
    public bool TryRun(DirtyRange dirty, CompactionOptions options, CancellationToken cancellation)
    {
        if (!_running.TryEnter())
        {
            return false;
        }

        try
        {
            using var either = CancellationTokenSource.CreateLinkedTokenSource(_stopped.Token, Volatile.Read(ref _paused).Token, cancellation);
            Run(dirty, options, either.Token);
            return true;
        }
        catch (Exception exception) when (exception is OperationCanceledException or ObjectDisposedException)
        {
            // The run was stopped, or segments were deleted and closed while they were read.
            return false;
        }
        catch (IOException exception)
        {
            state.Fail(exception);
            return false;
        }
        catch (OutOfMemoryException exception)
        {
            // Nothing is wrong with the log, and smaller ones may still fit.
            state.Report("Compaction", exception);
            return false;
        }
        catch (Exception exception)
        {
            // Catch everything, because one log must not keep the others from being compacted.
            GiveUp(dirty, exception);
            return false;
        }
        finally
        {
            _running.Exit();
        }
    }

    /// <summary>
    /// Cancels the current run, waits for it to stop, and prevents new ones until <see cref="Resume"/>. While a log is copied, compaction could remove a
    /// tombstone that has not been copied yet, although the record that it deletes has been. Must not be called under the append lock.
    /// </summary>
    public void Pause()
    {
        Volatile.Read(ref _paused).Cancel();
        lock (_running)
        {
        }
    }

    public void Resume() => Volatile.Write(ref _paused, new());

    /// <summary>
    /// Cancels the current run and prevents new ones, because the files are about to be renamed or closed. Returns false if the run has not stopped in time.
    /// Must not be called under the append lock.
    /// </summary>
    public bool TryStop(TimeSpan timeout)
    {
        _stopped.Cancel();
        if (!_running.TryEnter(timeout))
        {
            return false;
        }

        _running.Exit();
        return true;
    }

    /// <summary>Returns null if the log must not be compacted.</summary>
    private DirtyRange? Cleanable(long now)
    {
        LogConfig config = state.Config;
        if (!config.IsCompacted || config.IsCleanupPaused || config.IsProvisional || _damagedAt == state.Truncations
            || Volatile.Read(ref _paused).IsCancellationRequested)
        {
            return null;
        }

        lock (state.AppendLock)
        {
            if (!state.IsWritable || history.AwaitsCompactionMark)
            {
                return null;
            }

            try
            {
                DirtyRange dirty = default;
                long end = Math.Min(state.LastStableOffset, state.Hold.Limit);
                ErrorCode error = state.Guarded(() => dirty = DirtyRange.Of(state.Segments, config, state.CleanedUpTo, state.LocalStart, end, now));
                return error == ErrorCode.None ? dirty with { Truncations = state.Truncations } : null;
            }
            catch (Exception failure)
            {
                // The cleaner checks every log before it compacts any.
                state.Report("Compaction", failure);
                return null;
            }
        }
    }

    private void Run(DirtyRange dirty, CompactionOptions options, CancellationToken stopped)
    {
        stopped.ThrowIfCancellationRequested();
        long started = state.Context.Time.GetTimestamp();
        SegmentSet segments = SegmentsOf(dirty);

        // Check the space first, because reading the log is slow and would be wasted.
        CheckSpace(SizeOf(SegmentGroups.Of(segments, dirty.End, state.Config, state.Arrivals.ForRetention).FirstOrDefault() ?? []));
        using var keys = new KeyOffsets(options.KeyTableBytes, options.LoadFactor, dirty.End - dirty.Start, state.Context.Jitter(long.MaxValue)) { End = dirty.Start };
        new CompactionRun(state, segments, dirty, options, stopped).ReadKeys(keys);
        Dictionary<long, ProducerLastBatch> producers = LastOfProducers();
        if (flusher.FlushUpTo(state.LogEndOffset) != ErrorCode.None)
        {
            // Until the flush succeeds, a power loss can destroy the later records of a key and the last batch of a producer, so the earlier ones must stay.
            throw new OperationCanceledException("The records that replace older ones could not be flushed.");
        }

        // Retention may have deleted the first segments meanwhile. In a large log it always has, and no run would finish.
        segments = SegmentsOf(dirty);
        var run = new CompactionRun(state, segments, dirty, options, stopped);
        long before = 0;
        long after = 0;
        using (BatchFilter filter = run.FilterBy(keys, producers))
        {
            foreach (LogSegment[] group in SegmentGroups.Of(segments, keys.End, state.Config, state.Arrivals.ForRetention))
            {
                long size = SizeOf(group);
                CheckSpace(size);
                List<LogSegment> cleaned = run.Write(group, filter);
                before += size;
                after += SizeOf(cleaned);
                Replace(group, cleaned, dirty.Truncations);
            }
        }

        state.Syncer.SyncDirectory(state.Directory);
        lock (state.AppendLock)
        {
            if (state.Truncations == dirty.Truncations)
            {
                state.CleanedUpTo = keys.End;
            }
        }

        state.Context.Report(
            new LogEvent.Compacted(state.TopicPartition, keys.End, before, after, state.Context.Time.GetElapsedTime(started).TotalMilliseconds));
    }

    private static long SizeOf(IEnumerable<LogSegment> group) => group.Sum(static segment => (long)segment.Size);

    private SegmentSet SegmentsOf(in DirtyRange dirty)
    {
        lock (state.AppendLock)
        {
            return state.Truncations == dirty.Truncations ? state.Segments : throw new OperationCanceledException("The log was truncated in the meantime.");
        }
    }

    private void GiveUp(in DirtyRange dirty, Exception exception)
    {
        lock (state.AppendLock)
        {
            if (state.Truncations != dirty.Truncations)
            {
                // The log was truncated while it was read, so the damage may not be real.
                return;
            }
        }

        _damagedAt = dirty.Truncations;
        state.Context.Report(new LogEvent.NotCompacted(state.TopicPartition, exception.Message));
    }

    /// <summary>Keeps compaction from filling the disk. Otherwise appends would fail for lack of space that compaction frees a moment later.</summary>
    private void CheckSpace(long needed)
    {
        long usable = state.Context.Disk.Space(state.Directory).Usable;
        if (usable >= needed)
        {
            _toldOfSpace = false;
            return;
        }

        if (!_toldOfSpace)
        {
            _toldOfSpace = true;
            state.Context.Report(new LogEvent.NoSpaceToCompact(state.TopicPartition, needed, usable));
        }

        throw new OperationCanceledException("There is no space for the new segment.");
    }

    /// <summary>A batch that is not committed may never reach the next leader, which then needs the one before it to accept the producer's retry.</summary>
    private Dictionary<long, ProducerLastBatch> LastOfProducers()
    {
        lock (state.AppendLock)
        {
            return state.Producers.Producers.ToDictionary(
                static producer => producer.Key, producer => new ProducerLastBatch(producer.Value.LastCommittedOffset(state.HighWatermark), producer.Value.Epoch));
        }
    }

    /// <summary>
    /// Replaces the old segments with the new ones. After a crash at any point, the next start can finish or undo the swap: the new files are complete before
    /// they are renamed to <c>.swap</c>, and only then are the old ones renamed for deletion.
    /// </summary>
    private void Replace(LogSegment[] old, List<LogSegment> cleaned, int truncations)
    {
        // Appends wait meanwhile, and a later run can try again.
        using InUseRetry.Scope scope = InUseRetry.Within(InUseRetry.Brief);
        lock (state.AppendLock)
        {
            SegmentSet segments = state.Segments;
            int at = segments.Floor(old[0].BaseOffset);
            var renames = new SegmentRenames();
            try
            {
                if (!state.IsWritable || state.Truncations != truncations || at < 0 || !segments.All[at..].StartsWith(old))
                {
                    throw new OperationCanceledException("The segments have changed since they were read.");
                }

                if (!state.Config.IsCompacted)
                {
                    throw new OperationCanceledException("The topic is no longer compacted.");
                }

                long next = segments[at + old.Length].BaseOffset;
                state.Chain?.BreakBelow(next);
                state.Notes.Remove(note => note.Kind == NoteKind.Resume && note.From < next);

                // From the last to the first, because a start discards the .swap files that follow a .cleaned one.
                for (int i = cleaned.Count - 1; i >= 0; i--)
                {
                    renames.ChangeSuffix(cleaned[i], LogFileNames.Cleaned, LogFileNames.Swap);
                }
            }
            catch
            {
                Discard(cleaned);
                throw;
            }

            try
            {
                foreach (LogSegment segment in old)
                {
                    renames.ChangeSuffix(segment, "", LogFileNames.Deleted);
                }

                cleaned.ForEach(segment => renames.ChangeSuffix(segment, LogFileNames.Swap, ""));
            }
            catch (FileInUseException)
            {
                // The swap was undone, and a later run tries again.
                Discard(cleaned);
                throw;
            }
            catch (IOException exception) when (exception.IsDiskFull())
            {
                // The swap is half done, and only the next start can finish it. Wrap the failure, so that it is not treated as a full disk, which is transient.
                throw new IOException($"{cleaned[0].Log.Path} could not replace the segments that it was compacted from: {exception.Message}", exception);
            }

            Interlocked.Increment(ref _swaps);
            state.Segments = segments.Replace(at, old.Length, cleaned);
            flusher.OnNamesChanged();
            Retire(old);
            state.Chain?.Update(state.Segments);
        }
    }

    /// <summary>Deletes the last segment first, so that a crash cannot leave it as a <c>.swap</c> without the earlier ones.</summary>
    private static void Discard(List<LogSegment> cleaned)
    {
        for (int i = cleaned.Count - 1; i >= 0; i--)
        {
            cleaned[i].Delete();
        }
    }

    /// <summary>Schedules the old files for deletion. Call it only when readers can find the new segment, because the delay may be zero.</summary>
    private void Retire(LogSegment[] old)
    {
        long due = state.Context.UptimeAfter(state.Config.FileDeleteDelayMs);
        foreach (LogSegment segment in old)
        {
            state.Deletions.Add(segment, due);
        }

        foreach (LogSegment segment in old.AsSpan(1))
        {
            if (state.Snapshots.MarkDeleted(segment.BaseOffset) is { } snapshot)
            {
                state.Deletions.Add(snapshot, due);
            }
        }
    }
}
