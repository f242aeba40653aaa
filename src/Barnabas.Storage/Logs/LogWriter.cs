using Barnabas.Protocol.Copying;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Records;
using Barnabas.Storage.Configuration;
using Barnabas.Storage.Context;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Producers;
using Barnabas.Storage.Records;
using Barnabas.Storage.Segments;

namespace Barnabas.Storage.Logs;

/// <summary>Appends checked batches: checks producers, assigns offsets, writes once, updates indexes and rolls segments. Called under the append lock.</summary>
internal sealed class LogWriter(LogState state, LogFlusher flusher, ResumePoints points)
{
    /// <summary>The segment of the last append, which has opened and loaded everything that the next append needs.</summary>
    private volatile LogSegment? _warm;

    private readonly RetentionRolls _rolls = new(state);

    private volatile bool _hasWorkForFlusher;

    /// <summary>Has closed segments sealed, the topic id synced, and the resume point advanced. Called after the append lock has been released.</summary>
    public void PostWork()
    {
        if (_hasWorkForFlusher)
        {
            _hasWorkForFlusher = false;
            flusher.Post();
        }

        points.PostIfDue();
    }

    /// <summary>
    /// Whether writing these batches only copies them into the page cache. False if they begin a segment, if they need a
    /// note, or if they are the first ones for a segment since the log was opened.
    /// </summary>
    public bool WritesToMemory(ReadOnlySpan<byte> batches)
    {
        long lastOffset = state.LogEndOffset - 1;
        long maxTimestamp = -1;
        var walk = new RecordBatchEnumerator(batches);
        while (walk.MoveNext())
        {
            lastOffset += walk.Current.LastOffsetDelta + 1L;
            maxTimestamp = Math.Max(maxTimestamp, walk.Current.MaxTimestamp);
        }

        return WritesToMemory(batches.Length, lastOffset, maxTimestamp) && state.Arrivals.DueFor(maxTimestamp, state.Context.Now) is null;
    }

    /// <summary>Like the other overload. Without the append lock, the result is only an estimate.</summary>
    public bool WritesToMemory(int bytes, long lastOffset, long maxTimestamp)
    {
        LogSegment active = state.Segments.Active;
        long now = state.Context.Now;
        return active == _warm && state.Phase is not (LogPhase.Changing or LogPhase.Full)
            && !active.ShouldRoll(bytes, maxTimestamp, lastOffset, now, state.Config)
            && !_rolls.IsDue(maxTimestamp, arrival: null, now);
    }

    /// <summary>Assigns offsets, stamps them into the batches with the leader epoch and the append time (-1 for none), and writes the batches.</summary>
    public AppendResult AppendWithNewOffsets(Memory<byte> batches, int leaderEpoch, AppendOrigin origin, long logAppendTime)
    {
        if (state.Phase is LogPhase.Closed or LogPhase.Failed)
        {
            // Before anything is stamped, because the caller may have to append the same batches to another log.
            return NotWritable();
        }

        if (!TryCheckProducers(batches, origin, out AppendResult result))
        {
            return result;
        }

        long baseOffset = state.LogEndOffset;
        long lastOffset = Stamp(batches.Span, baseOffset, leaderEpoch, logAppendTime);
        result = WriteAsLeader(batches, baseOffset, lastOffset, origin);
        if (result.ErrorCode == ErrorCode.ReplicaNotAvailable)
        {
            // Not every client retries that error.
            result = result with { ErrorCode = ErrorCode.KafkaStorageError };
        }

        return result;
    }

    /// <summary>Appends the batches of a Raft leader with one write.</summary>
    public AppendResult AppendAtGivenOffsets(ReadOnlyMemory<byte> batches) =>
        TryCheckOffsets(batches.Span, out long first, out long last, out AppendResult refusal)
            ? WriteAsLeader(batches, first, last, AppendOrigin.RaftLeader)
            : refusal;

    /// <summary>Returns false unless the offsets of the batches increase, starting at or above the log end offset.</summary>
    public bool TryCheckOffsets(ReadOnlySpan<byte> batches, out long first, out long last, out AppendResult refusal)
    {
        (first, last, refusal) = (-1, state.LogEndOffset - 1, default);
        for (; BatchFrame.TryParse(batches, out BatchFrame frame); batches = batches[(int)frame.Size..])
        {
            if (frame.BaseOffset <= last)
            {
                refusal = AppendResult.Failed(
                    ErrorCode.OffsetOutOfRange, $"Unexpected offset in append to {state.TopicPartition}: {frame.BaseOffset} is less than the next offset {last + 1}.");
                return false;
            }

            first = first < 0 ? frame.BaseOffset : first;
            last = frame.LastOffset;
        }

        return true;
    }

    public LogSegment RollAt(long offset)
    {
        long baseOffset = Math.Max(offset, state.LogEndOffset);
        SegmentSet segments = state.Segments;
        LogSegment active = segments.Active;
        if (active.BaseOffset == baseOffset && active.Size == 0)
        {
            // The index is too small for one entry, or the settings have changed. The empty segment is usable either way.
            return active;
        }

        if (baseOffset > state.LogEndOffset)
        {
            state.Chain?.BreakBelow(baseOffset);
        }

        // The note comes first, so that recovery knows whether the active segment is complete whenever it finds the next one.
        var note = new LogNote(NoteKind.After, baseOffset, active.Size);
        state.Notes.Add(note);
        LogSegment next = state.NewSegment(baseOffset);
        try
        {
            next.Create(state.Config.Preallocate ? state.Config.SegmentBytes : 0);
            active.BecomeInactive();
            state.Producers.AdvanceMapEndOffset(baseOffset);
            state.Snapshots.Take(state.Producers);
        }
        catch (IOException)
        {
            next.Delete();
            state.Notes.Remove(other => other == note);
            throw;
        }

        state.Segments = segments.With(next);
        state.Chain?.Update(state.Segments);
        flusher.OnNamesChanged();
        StorageLog.Rolled(state.Context.Logger, state.TopicPartition.ToString(), baseOffset);
        _hasWorkForFlusher = true;
        return next;
    }

    private static long Stamp(Span<byte> batches, long baseOffset, int leaderEpoch, long logAppendTime)
    {
        while (!batches.IsEmpty)
        {
            var header = new RecordBatchHeader(batches);
            Span<byte> batch = batches[..header.SizeInBytes];
            RecordBatchStamp.SetBaseOffset(batch, baseOffset);
            RecordBatchStamp.SetPartitionLeaderEpoch(batch, leaderEpoch);
            if (logAppendTime >= 0)
            {
                RecordBatchStamp.SetLogAppendTime(batch, logAppendTime);
            }

            baseOffset += header.LastOffsetDelta + 1L;
            batches = batches[batch.Length..];
        }

        return baseOffset - 1;
    }

    public bool TryCheckProducers(ReadOnlyMemory<byte> batches, AppendOrigin origin, out AppendResult result)
    {
        for (int position = 0; position < batches.Length;)
        {
            ReadOnlyMemory<byte> rest = batches[position..];
            var header = new RecordBatchHeader(rest.Span);
            position += header.SizeInBytes;
            if (!header.HasProducerId)
            {
                continue;
            }

            ProducerCheck check = state.Producers.Check(rest[..header.SizeInBytes], origin);
            if (check.IsDuplicate)
            {
                BatchMetadata first = check.Duplicate;
                result = new AppendResult
                {
                    IsDuplicate = true,
                    BaseOffset = first.FirstOffset,
                    LastOffset = first.LastOffset,
                    LogAppendTime = state.Config.MessageTimestampType == TimestampType.LogAppendTime ? first.Timestamp : -1,
                    LogStartOffset = state.LogStartOffset,
                };
                return false;
            }

            if (check.Error != ErrorCode.None)
            {
                result = AppendResult.Failed(check.Error, check.Message!);
                return false;
            }
        }

        result = default;
        return true;
    }

    private AppendResult NotWritable() => state.Phase switch
    {
        LogPhase.Failed => AppendResult.Failed(ErrorCode.KafkaStorageError, $"The log directory of {state.TopicPartition} is offline."),
        LogPhase.Full => AppendResult.Failed(ErrorCode.KafkaStorageError, $"The disk of {state.TopicPartition} is full, and takes no records until it has room."),
        LogPhase.Changing when flusher.IsBehind =>
            AppendResult.Failed(ErrorCode.KafkaStorageError, $"{state.TopicPartition} takes no records until its disk has room to finish a change."),
        LogPhase.Changing => AppendResult.Failed(ErrorCode.ReplicaNotAvailable, $"{state.TopicPartition} is being truncated or moved."),
        _ => AppendResult.Failed(ErrorCode.NotLeaderOrFollower, $"{state.TopicPartition} has been deleted, or the broker is stopping."),
    };

    private AppendResult WriteAsLeader(ReadOnlyMemory<byte> batches, long baseOffset, long lastOffset, AppendOrigin origin) =>
        state.Config.SegmentBytes is var limit && batches.Length > limit && state.IsWritable
            ? AppendResult.Failed(ErrorCode.RecordListTooLarge, $"The record batches have {batches.Length} bytes, which exceeds the segment size of {limit}.")
            : Write(batches, baseOffset, lastOffset, origin);

    /// <summary>Writes checked and stamped batches into one segment. If that has to be a new one, it starts at <paramref name="baseOffset"/>.</summary>
    public AppendResult Write(
        ReadOnlyMemory<byte> batches, long baseOffset, long lastOffset, AppendOrigin origin = AppendOrigin.Replication, Arrival? copied = null)
    {
        if (state.Phase != LogPhase.Open)
        {
            return NotWritable();
        }

        LogConfig config = state.Config;
        try
        {
            ReadOnlySpan<byte> bytes = batches.Span;
            LogSegment active = state.Segments.Active;
            bool isFirst = active.Size == 0 && state.Segments.Count == 1;
            long maxTimestamp = MaxTimestampOf(bytes);
            long now = state.Context.Now;
            Arrival? arrival = origin == AppendOrigin.Replication ? state.Arrivals.DueFor(copied) : state.Arrivals.DueFor(maxTimestamp, now);
            if (active.ShouldRoll(bytes.Length, maxTimestamp, lastOffset, now, config)
                || (arrival is not null && state.Arrivals.ShouldRoll(arrival.Value))
                || (_rolls.IsDue(maxTimestamp, origin == AppendOrigin.Replication ? null : arrival, now) && _rolls.TakeTurn(this)))
            {
                active = RollAt(baseOffset);
            }

            if (arrival is not null)
            {
                state.Arrivals.Note(arrival.Value.TimeMs, isCopied: origin == AppendOrigin.Replication);
                flusher.OnNamesChanged();
            }

            int size = active.Append(bytes, config.IndexIntervalBytes);
            if (isFirst)
            {
                // If the disk was full when the log was loaded, this write has created the file.
                flusher.OnNamesChanged();
                _hasWorkForFlusher |= !state.Identity.IsDurable;
            }

            // Assign the epochs only now, so that a failed write leaves no epochs without records.
            AssignEpochs(bytes);

            // Publish the end offset before the size, because readers read them in the opposite order.
            state.LogEndOffset = lastOffset + 1;
            active.PublishSize(size);
            _warm = active;
            state.Context.OnAppended(active, state.Role is { IsLeader: false });
            UpdateProducers(batches, active, origin);
            points.OnAppended(batches.Length);
            state.CheckInvariants();
        }
        catch (IOException exception)
        {
            if (exception.IsDiskFull())
            {
                OnDiskFull(batches.Length);
            }

            return AppendResult.Failed(state.Fail(exception), exception.Message);
        }

        return new AppendResult { BaseOffset = baseOffset, LastOffset = lastOffset, LogStartOffset = state.LogStartOffset, SizeInBytes = batches.Length };
    }

    private static long MaxTimestampOf(ReadOnlySpan<byte> batches)
    {
        long maxTimestamp = -1;
        for (; BatchFrame.TryParse(batches, out BatchFrame frame); batches = batches[(int)frame.Size..])
        {
            maxTimestamp = Math.Max(maxTimestamp, frame.MaxTimestamp);
        }

        return maxTimestamp;
    }

    /// <summary>A method of its own, so that other appends allocate no closure.</summary>
    private void OnDiskFull(int bytes) => state.Guarded(() => state.Home?.Room.OnRefused(bytes));

    private void AssignEpochs(ReadOnlySpan<byte> batches)
    {
        for (; BatchFrame.TryParse(batches, out BatchFrame frame); batches = batches[(int)frame.Size..])
        {
            if (frame.IsLegacy)
            {
                // The topic went back to a format without epochs, so no earlier epoch has a known end. The leader has forgotten them too.
                state.Epochs.Clear();
            }

            state.Epochs.Assign(frame.LeaderEpoch, frame.BaseOffset);
        }
    }

    private void UpdateProducers(ReadOnlyMemory<byte> batches, LogSegment active, AppendOrigin origin)
    {
        while (!batches.IsEmpty)
        {
            // Size and magic are in the same place in all formats.
            var header = new RecordBatchHeader(batches.Span);
            if (header.Magic == RecordBatchHeader.CurrentMagic
                && header.HasProducerId
                && state.Producers.Apply(batches[..header.SizeInBytes], out AbortedTransaction aborted, state.Context.Now, origin))
            {
                active.TransactionIndex.Append(aborted);
            }

            batches = batches[header.SizeInBytes..];
        }

        state.Producers.AdvanceMapEndOffset(state.LogEndOffset);
        state.PublishFirstUnstableOffset();
    }
}
