using Barnabas.Metadata.Images;
using Barnabas.Protocol.Copying;
using Barnabas.Protocol.Errors;
using Barnabas.Storage;
using Barnabas.Storage.Context;
using Barnabas.Storage.Segments;
using Barnabas.Storage.Tiering.Catalog;

namespace Barnabas.Broker.Partitions;

/// <summary>Changes the log of a partition to match its leader's. Thread-safe.</summary>
internal sealed class FollowingReplica(Partition partition, Leadership leadership, ReplicationContext context)
{
    private volatile bool _hasRefusedRecords;

    /// <summary>Whether this process has committed or fetched anything. Before that, the ISR may predate a power failure.</summary>
    private volatile bool _hasReplicated;

    /// <summary>Whether the replica handed over to its leader, or was in sync at the election. Either proves it clean.</summary>
    private volatile bool _hasSeenCleanElection;

    private volatile UncleanElection _unclean = UncleanElection.None;

    private volatile Standing _standing = Standing.Awaited;

    /// <summary>Whether the leader's commits may wait for this replica.</summary>
    private enum Standing
    {
        /// <summary>Outside the ISR, and no response has brought the replica to the high watermark yet.</summary>
        Behind,

        /// <summary>The latest response has. Only the next fetch tells the leader.</summary>
        Arrived,

        /// <summary>In the ISR, or has fetched from the high watermark. A leader also waits for a replica that is about to join.</summary>
        Awaited,
    }

    /// <summary>Whether the disk failed to take the latest records from the current leader.</summary>
    public bool HasRefusedRecords => _hasRefusedRecords;

    /// <summary>Whether the log may have committed records that an unclean election has left behind.</summary>
    public bool IsPassedOver =>
        _unclean.Epoch >= 0 && _unclean.HasPassedOver(context.BrokerId, Log.AlignedEpoch, Log.LocalLogStartOffset < Log.LogEndOffset);

    /// <summary>Whether the leader's commits may wait for this replica.</summary>
    public bool IsAwaited => _standing == Standing.Awaited;

    private PartitionLog Log => partition.Log;

    public void OnCommittedAsLeader() => _hasReplicated = true;

    public void OnNewLeader(PartitionRegistration elected)
    {
        _hasRefusedRecords = false;
        _unclean = elected.Unclean;
        _standing = elected.Isr.Contains(context.BrokerId) ? Standing.Awaited : Standing.Behind;
        if (_hasReplicated && IsHandover(elected))
        {
            Log.HandoverEpoch = elected.LeaderEpoch;
        }

        _hasSeenCleanElection = elected.Leader != context.BrokerId
            && ((_hasReplicated && elected.Isr.Contains(context.BrokerId)) || Log.HandoverEpoch == elected.LeaderEpoch);
    }

    /// <summary>
    /// Called when the leader of an epoch is known to continue this log. Until the log has a record from after an unclean
    /// election, its epochs look like those of a log that was left behind.
    /// </summary>
    public ErrorCode OnAligned(int leaderEpoch) => NoteAligned(_unclean, leaderEpoch);

    /// <summary>A leader continues its own log. If the note fails, the disk goes offline.</summary>
    public void OnLeading(PartitionRegistration elected) => NoteAligned(elected.Unclean, elected.LeaderEpoch);

    /// <summary>Appends the records from the leader of an epoch, and adopts its high watermark and log start offset.</summary>
    public ErrorCode Append(ReadOnlyMemory<byte> batches, int leaderEpoch, long highWatermark, long logStart, Arrival? arrival = null)
    {
        if (_standing == Standing.Arrived || Log.LogEndOffset >= highWatermark)
        {
            _standing = Standing.Awaited;
        }

        if (!batches.IsEmpty)
        {
            var result = Log.AppendAsFollower(batches, leaderEpoch, arrival);
            _hasRefusedRecords = result.ErrorCode == ErrorCode.KafkaStorageError;
            if (_hasRefusedRecords)
            {
                context.OnRefused(Log);

                // Deleting records is how an operator makes room, and that needs the high watermark.
                if (leadership.TryTakeFromLeader(leaderEpoch, highWatermark, out bool hasMoved) && hasMoved)
                {
                    partition.OnCommittedByLeader();
                }

                FollowLogStart(logStart);
            }

            if (result.ErrorCode != ErrorCode.None)
            {
                return result.ErrorCode;
            }

            context.Traffic.OnCopied(result.SizeInBytes);
        }

        if (!leadership.TryTakeFromLeader(leaderEpoch, highWatermark, out bool moved))
        {
            return ErrorCode.NotLeaderOrFollower;
        }

        if (_standing == Standing.Behind && Log.LogEndOffset >= highWatermark)
        {
            _standing = Standing.Arrived;
        }

        _hasReplicated = true;
        partition.Repair.OnCopied(highWatermark);
        FollowLogStart(logStart);
        if (moved)
        {
            partition.OnCommittedByLeader();
        }

        return ErrorCode.None;
    }

    /// <summary>
    /// Flushes in the background: at once if commits may wait for this replica, and otherwise as one of the
    /// <see cref="CatchUpFlushes"/>. A failure counts as a refusal of records; the task itself never fails.
    /// </summary>
    public Task FlushAsync() => context.Tasks.RunAsync("flushing a follower's log", IsAwaited ? FlushNowAsync : FlushInTurnAsync);

    /// <summary>
    /// Returns None if the records from an offset on may be dropped: they were never committed, or a stray will get them.
    /// The high watermark lags, so it proves the former only after a clean election.
    /// </summary>
    public ErrorCode PrepareToDrop(long offset, int leaderEpoch, bool mayEmpty = false)
    {
        if (mayEmpty && KeepIfUnverified(leaderEpoch) is { } waiting)
        {
            return waiting;
        }

        if (Math.Max(offset, Log.LocalLogStartOffset) < leadership.HighWatermark)
        {
            return Log.Salvage.Keep(offset, leaderEpoch, SalvageReason.Committed, mayEmpty);
        }

        if (_hasSeenCleanElection)
        {
            return ErrorCode.None;
        }

        return Log.Salvage.Keep(offset, leaderEpoch, IsPassedOver ? SalvageReason.Unclean : SalvageReason.Unconfirmed, mayEmpty);
    }

    /// <summary>Drops records that the leader of an epoch does not have. Fails until <see cref="PrepareToDrop"/> succeeds.</summary>
    public ErrorCode Truncate(long offset, int leaderEpoch)
    {
        var error = PrepareToDrop(offset, leaderEpoch);
        return error != ErrorCode.None ? error : Truncated(Log.TruncateTo(offset, leaderEpoch));
    }

    /// <summary>The same if the leader has deleted the earlier records. If room is short, those go too, with their segment.</summary>
    public ErrorCode TruncateAfterDeleted(long offset, int leaderEpoch)
    {
        var error = PrepareToDrop(offset, leaderEpoch, mayEmpty: !context.IsMetadataUnverified());
        if (error != ErrorCode.None)
        {
            return error;
        }

        return Log.Salvage.MustEmpty(offset) ? StartOver(offset, leaderEpoch) : Truncate(offset, leaderEpoch);
    }

    /// <summary>Drops all records, because the log of the epoch's leader starts after them.</summary>
    public ErrorCode StartOver(long offset, int leaderEpoch)
    {
        if (KeepIfUnverified(leaderEpoch) is { } waiting)
        {
            return waiting;
        }

        var error = Truncated(Log.TruncateFullyAndStartAt(offset, leaderEpoch));
        if (error == ErrorCode.KafkaStorageError && offset >= Log.LogEndOffset && !Log.Salvage.AwaitsSegments)
        {
            Log.Retention.GiveUpIfFull(offset, leaderEpoch);
        }

        return error;
    }

    /// <summary>
    /// Gives up what the leader has deleted, while the records from an offset on wait for their stray. One earlier record
    /// stays, so that the next response leads to the same step.
    /// </summary>
    public void MakeRoomBelow(long offset, long leaderStart, int leaderEpoch)
    {
        if (!context.IsMetadataUnverified())
        {
            long start = Math.Min(leaderStart, Math.Min(offset - 1, leadership.HighWatermark));
            Log.Retention.GiveUpIfFull(start, leaderEpoch);
        }
    }

    /// <summary>Called before a refusal is applied that says how far the leader has deleted. See <see cref="DeletedBelowField"/>.</summary>
    public void BeginRefusal(long deletedBelow, int leaderEpoch) => Log.Retention.SetDeletionOfLeader(deletedBelow, leaderEpoch);

    /// <summary>Called afterwards. Remaining records may be of another history, so only an empty log takes the deletion over.</summary>
    public void EndRefusal(long deletedBelow, int leaderEpoch, ErrorCode outcome)
    {
        Log.Retention.SetDeletionOfLeader(deletedBelow: null, leaderEpoch);
        if (outcome == ErrorCode.None && Log.LogStartOffset == Log.LogEndOffset && partition.LeaderEpoch == leaderEpoch)
        {
            FollowLogStart(deletedBelow);
        }
    }

    /// <summary>Drops all records, and continues after a remote segment of the epoch's leader.</summary>
    /// <exception cref="InvalidDataException">The end state is damaged.</exception>
    public ErrorCode Restart(RemoteSegment segment, SegmentEndState endState, long logStart, int leaderEpoch) =>
        KeepIfUnverified(leaderEpoch) ?? Truncated(Log.Tiering.RestartAfter(segment, endState, logStart, leaderEpoch));

    private async Task FlushNowAsync()
    {
        if (await Log.Flusher.FlushAsync().ConfigureAwait(false) != ErrorCode.None)
        {
            _hasRefusedRecords = true;
            context.OnRefused(Log);
        }
    }

    /// <summary>A new role starts its own flush, and a replica that is removed or stops needs none.</summary>
    private Task FlushInTurnAsync()
    {
        PartitionRole role = leadership.Role;
        return context.CatchUpFlushes.RunAsync(Log.Activity, async () =>
        {
            if (leadership.Role != role || context.Tasks.IsStopping)
            {
                return false;
            }

            await FlushNowAsync().ConfigureAwait(false);
            return true;
        });
    }

    private ErrorCode NoteAligned(UncleanElection unclean, int leaderEpoch) =>
        unclean.Epoch >= 0 && unclean.IsAfter(Log.AlignedEpoch) ? Log.Note(NoteKind.Aligned, leaderEpoch) : ErrorCode.None;

    /// <summary>Whether this leader is directly succeeded by a member of its ISR, which has all that it has committed.</summary>
    private bool IsHandover(PartitionRegistration elected) =>
        elected.LeaderEpoch == leadership.Role.LeaderEpoch + 1
        && elected.LeaderRecoveryState != PartitionRegistration.Recovering
        && leadership.Followers.IsInSync(elected.Leader);

    /// <summary>The leader may have deleted records by outdated settings. Returns an error until they are set aside.</summary>
    private ErrorCode? KeepIfUnverified(int leaderEpoch) =>
        context.IsMetadataUnverified()
        && Log.Salvage.Keep(0, leaderEpoch, SalvageReason.Committed, mayEmpty: true) is not ErrorCode.None and var error
            ? error
            : null;

    /// <summary>The log notes its new start before the next fetch confirms it.</summary>
    private void FollowLogStart(long logStart)
    {
        long offset = Math.Min(logStart, leadership.HighWatermark);
        if (offset > Log.DeletedBelow && !context.IsMetadataUnverified() && Log.DeleteRecords(offset) == ErrorCode.None)
        {
            Log.Retention.PostSyncStart();
        }
    }

    private ErrorCode Truncated(ErrorCode outcome)
    {
        leadership.OnTruncated();
        partition.MakeDue();
        return outcome;
    }
}
