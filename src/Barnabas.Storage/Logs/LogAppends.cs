using Barnabas.Memory;
using Barnabas.Protocol.Copying;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Records;
using Barnabas.Storage.Configuration;
using Barnabas.Storage.Disk.Watching;
using Barnabas.Storage.Records;
using Barnabas.Storage.Segments;

namespace Barnabas.Storage.Logs;

/// <summary>
/// Handles an append from the first checks to the flush that <c>flush.messages</c> requires. Takes the append lock, so it must not be called under that lock.
/// Thread-safe.
/// </summary>
internal sealed class LogAppends(LogState state, LogWriter writer, LogFlusher flusher, LogTruncation truncation)
{
    /// <summary>
    /// How long an append that must not wait for the disk waits for the append lock. Other appends hold the lock for less time, so a longer wait
    /// means that its owner is waiting for the disk.
    /// </summary>
    public const int LockTimeoutMs = 5;

    /// <summary>How often a shared thread that waits for the append lock checks whether its owner hangs.</summary>
    private const int StallCheckMs = 100;

    private readonly FollowerWriter _follower = new(state, writer);

    /// <summary>A log never leaves its log directory: a move replaces it with a copy.</summary>
    public DiskActivity Activity { get; } = state.Context.Watch.Of(state.Directory);

    /// <summary>Not a field, because few logs are copies.</summary>
    private CopyWrites Copy => new(state, writer, _follower);

    /// <summary>Appends. The caller must do a flush that is due. With <paramref name="expectedEnd"/>, only if the log ends there.</summary>
    public AppendResult AsLeader(Memory<byte> batches, int leaderEpoch, AppendOrigin origin, long? expectedEnd = null)
    {
        LookForRoom();
        TryAppend(batches, leaderEpoch, origin, mayWait: true, expectedEnd, out AppendResult result);
        return result;
    }

    /// <summary>
    /// Appends without waiting for the disk or a long check. Returns false if that is not possible; nothing has changed then. If a flush is due, the caller must do it.
    /// </summary>
    public bool TryAsLeader(Memory<byte> batches, int leaderEpoch, AppendOrigin origin, out AppendResult result)
    {
        result = default;
        return !Activity.Pace.IsSlow && !Activity.WritesHang
            && TryAppend(batches, leaderEpoch, origin, mayWait: false, expectedEnd: null, out result);
    }

    /// <summary>
    /// Appends a copy request as the leader. The caller must do a flush that is due. The result's base offset lies as far below the end
    /// as there are records, so that gaps do not count as traffic.
    /// </summary>
    public AppendResult AsCopy(Memory<byte> envelope, int leaderEpoch, Arrival? arrival)
    {
        Memory<byte> batches = envelope[CopyEnvelope.Size..];
        if (CopiedBatches.Prepare(batches.Span, leaderEpoch, out long records) is { } refusal)
        {
            return refusal;
        }

        LookForRoom();
        TryWaitForLock(AppendOrigin.Client);
        AppendResult result;
        try
        {
            result = state.Role is { } role && role != new LogRole(IsLeader: true, leaderEpoch)
                ? OutdatedRole()
                : Copy.Append(batches, CopyEnvelope.SettingId(envelope.Span), CopyEnvelope.ExpectedEnd(envelope.Span), leaderEpoch, arrival);
        }
        finally
        {
            state.AppendLock.Exit();
        }

        writer.PostWork();
        result = result with { LeaderEpoch = leaderEpoch, BaseOffset = result.LastOffset + 1 - records };
        return result.SizeInBytes > 0 ? WithFlushDue(result) : result;
    }

    /// <summary>Appends. The caller must do a flush that is due.</summary>
    /// <param name="batches">Batches of the leader, the last of which may be incomplete.</param>
    /// <param name="leaderEpoch">The epoch of that leader, or null if the log has no roles.</param>
    /// <param name="arrival">That of the batches in the leader's log.</param>
    public AppendResult AsFollower(ReadOnlyMemory<byte> batches, int? leaderEpoch, Arrival? arrival)
    {
        RecordBatchFault fault = FetchedBatches.Check(batches.Span, out int validBytes);
        if (fault is not (RecordBatchFault.None or RecordBatchFault.Incomplete))
        {
            return AppendResult.Failed(fault.ToErrorCode(), $"The leader sent an invalid batch at byte {validBytes}: {fault}.");
        }

        if (validBytes > 0 && leaderEpoch is { } latest && (validBytes = FetchedBatches.SizeUpToEpoch(batches.Span[..validBytes], latest)) == 0)
        {
            return AppendResult.Failed(ErrorCode.FencedLeaderEpoch, $"The leader of epoch {latest} sent a batch of a later epoch.");
        }

        if (validBytes == 0)
        {
            return new AppendResult { LogStartOffset = state.LogStartOffset };
        }

        // A fetcher works for other partitions too, so it is refused instead, and tries again.
        if (leaderEpoch is null && state.Phase == LogPhase.Changing)
        {
            flusher.FlushUpTo(0);
        }

        LookForRoom();
        AppendResult result;
        bool isReset;
        lock (state.AppendLock)
        {
            if (leaderEpoch is { } epoch && state.Role != new LogRole(IsLeader: false, epoch))
            {
                return OutdatedRole();
            }

            // Formats 0 and 1 never have epochs.
            ErrorCode error = ErrorCode.None;
            isReset = BatchFrame.TryParse(batches.Span, out BatchFrame first) && first.LeaderEpoch >= 0 && truncation.DropDeletedRecords(out error);
            result = error == ErrorCode.None
                ? AppendCopied(batches[..validBytes], arrival)
                : AppendResult.Failed(error, $"The deleted records of {state.TopicPartition} could not be removed from the disk.");
        }

        if (isReset)
        {
            flusher.Post();
        }

        writer.PostWork();
        return WithFlushDue(result);
    }

    /// <summary>Does the flush that an append has made due.</summary>
    public AppendResult Flushed(in AppendResult result) => result.IsFlushDue && flusher.Flush(result.LastOffset + 1) != ErrorCode.None
        ? AppendResult.Failed(ErrorCode.KafkaStorageError, $"The log of {state.TopicPartition} could not be flushed.")
        : result;

    /// <summary>Takes the append lock. Returns false instead of waiting for a write that hangs.</summary>
    public bool TryLockUnlessStalled()
    {
        while (!Activity.WritesHang)
        {
            if (state.AppendLock.TryEnter(StallCheckMs))
            {
                return true;
            }
        }

        return false;
    }

    private AppendResult AppendCopied(ReadOnlyMemory<byte> batches, Arrival? arrival)
    {
        long began = Activity.CopyPace.Begin();
        try
        {
            return _follower.Append(batches, arrival);
        }
        finally
        {
            Activity.CopyPace.End(began);
        }
    }

    private bool TryAppend(Memory<byte> batches, int leaderEpoch, AppendOrigin origin, bool mayWait, long? expectedEnd, out AppendResult result)
    {
        LogConfig config = state.Config;
        long now = state.Context.Now;
        BatchVerdict verdict = new BatchValidation(config, state.Context.Batches, now, mayWait).Check(batches, origin, out result);
        if (verdict == BatchVerdict.TakesLong)
        {
            return false;
        }

        if (verdict == BatchVerdict.Refused)
        {
            return true;
        }

        MemoryLease? growth = null;
        if (verdict == BatchVerdict.Misnumbered || (origin != AppendOrigin.RaftLeader && BatchRecompression.IsNeeded(batches.Span, config)))
        {
            var memory = origin == AppendOrigin.Client ? state.Context.Batches.Memory : null;
            if (memory is not null && !mayWait)
            {
                // Even a small batch waits for its turn if memory is short.
                return false;
            }

            if (BatchRecompression.Rebuild(batches, config, memory, out result) is not { } rebuilt
                || !BatchRecompression.TryReserveGrowth(rebuilt.Length - batches.Length, memory, out growth, out result))
            {
                return true;
            }

            batches = rebuilt;
        }

        using MemoryLease? untilWritten = growth;
        if (!mayWait && !state.AppendLock.TryEnter(LockTimeoutMs))
        {
            return false;
        }

        if (mayWait && !TryWaitForLock(origin))
        {
            result = AppendResult.Failed(ErrorCode.KafkaStorageError, $"The disk of {Activity.Directory} does not complete writes.");
            return true;
        }

        long appendTime = config.MessageTimestampType == TimestampType.LogAppendTime && origin != AppendOrigin.RaftLeader ? now : -1;
        try
        {
            if (origin != AppendOrigin.RaftLeader && state.Role is { } role && role != new LogRole(IsLeader: true, leaderEpoch))
            {
                result = OutdatedRole();
                return true;
            }

            if (state.Config.MirrorId is not null)
            {
                result = Copy.Decline(batches, leaderEpoch, origin);
                return true;
            }

            if (expectedEnd is { } end && end != state.LogEndOffset)
            {
                result = AppendResult.Failed(ErrorCode.OffsetOutOfRange, $"{state.TopicPartition} ends at {state.LogEndOffset}, not at {end}.");
                return true;
            }

            if (!mayWait && !writer.WritesToMemory(batches.Span))
            {
                return false;
            }

            long began = Activity.Pace.Begin();
            try
            {
                result = origin == AppendOrigin.RaftLeader
                    ? writer.AppendAtGivenOffsets(batches)
                    : writer.AppendWithNewOffsets(batches, leaderEpoch, origin, appendTime);
            }
            finally
            {
                Activity.Pace.End(began);
            }
        }
        finally
        {
            state.AppendLock.Exit();
        }

        writer.PostWork();
        result = result with { LeaderEpoch = leaderEpoch };
        result = WithFlushDue(result.IsDuplicate || result.ErrorCode != ErrorCode.None ? result : result with { LogAppendTime = appendTime });
        return true;
    }

    /// <summary>Takes the append lock, when a cut or a move of the log is over. Returns false if the disk hangs and the caller can retry later.</summary>
    private bool TryWaitForLock(AppendOrigin origin)
    {
        // The threads of coordinators work for other disks too. The metadata log has to wait, and an error could reorder the batches of a client.
        bool mustWait = origin is AppendOrigin.RaftLeader or AppendOrigin.Client;
        bool mayFinishChange = true;
        while (mustWait ? state.AppendLock.TryEnter(Timeout.Infinite) : TryLockUnlessStalled())
        {
            if (state.Phase != LogPhase.Changing || !mayFinishChange)
            {
                return true;
            }

            state.AppendLock.Exit();
            mayFinishChange = TryFinishChange(mustWait: origin == AppendOrigin.RaftLeader);
        }

        return false;
    }

    /// <summary>Gives up when the disk is overdue, so that its logs do not catch the threads that all disks share.</summary>
    private bool TryFinishChange(bool mustWait)
    {
        // A move also waits for its target.
        IReadOnlyList<DiskActivity> disks = state.IsMoving ? state.Context.Watch.Directories : [Activity];
        while (mustWait || !disks.Any(static disk => disk.IsOverdue))
        {
            if (state.SyncLock.TryEnter(StallCheckMs))
            {
                try
                {
                    return flusher.FlushUpTo(0) == ErrorCode.None;
                }
                finally
                {
                    state.SyncLock.Exit();
                }
            }
        }

        return false;
    }

    private AppendResult OutdatedRole() =>
        AppendResult.Failed(ErrorCode.NotLeaderOrFollower, $"The leadership of {state.TopicPartition} has changed in the meantime.");

    /// <summary>
    /// Marks the result if a flush is due. Counts the unflushed records up to the end of this append, but not later ones, because the appends that wrote those
    /// flush them. A batch that is sent again while its first append waits for a flush waits as well.
    /// </summary>
    private AppendResult WithFlushDue(in AppendResult result)
    {
        long durable = state.DurableEnd;
        long end = result.IsDuplicate ? state.LogEndOffset : result.LastOffset + 1;
        return result.ErrorCode == ErrorCode.None && result.LastOffset >= durable && end - durable >= state.Config.FlushMessages
            ? result with { IsFlushDue = true }
            : result;
    }

    /// <summary>A retry succeeds as soon as there is room, without waiting for the periodic check.</summary>
    private void LookForRoom()
    {
        if (state.Home is { Room.IsFull: true } && !Activity.WritesHang)
        {
            state.Guarded(state.Home.Room.Check);
        }
    }
}
