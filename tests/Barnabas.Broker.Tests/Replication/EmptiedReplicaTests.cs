using Barnabas.Broker.Partitions;
using Barnabas.Broker.Replication;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Errors;
using Barnabas.Storage.Configuration;
using Barnabas.Storage.Context;

namespace Barnabas.Broker.Tests.Replication;

/// <summary>Deletions that pass the high watermark or the end of a replica.</summary>
public sealed class EmptiedReplicaTests : ReplicaBench
{
    [Theory]
    [InlineData(true, false, 10)]
    [InlineData(true, true, 4)]
    [InlineData(false, false, 4)]
    public void Retention_passes_the_high_watermark_only_if_the_disk_is_full_and_commits_have_stalled(bool isFull, bool hasEnoughInSync, long start)
    {
        Replica.Configure(new LogConfig { RetentionMs = 1 }, minInSyncReplicas: 2);
        Assign(State(leader: 2, epoch: 2, isr: hasEnoughInSync ? [1, 2] : [2]));
        if (isFull)
        {
            Logs.Directories[0].Room.OnRefused(bytes: 1);
        }

        Replica.Log.DeleteOldSegments(now: 1000);

        Assert.Equal((start, Math.Max(start, 6)), (Replica.Log.LogStartOffset, Replica.HighWatermark));
    }

    [Fact]
    public void Follower_without_any_room_frees_the_records_that_its_leader_has_deleted()
    {
        Assign(State(leader: 1, Epoch, isr: [1]));
        Disk.Fill();

        Assert.Equal(ErrorCode.KafkaStorageError, FollowerLog.AlignStart(Replica, FollowerLog.Begin(Replica, Epoch), leaderStart: 12));
        Replica.Log.DeleteOldSegments(now: 1000);

        Assert.Equal(0, Replica.Log.Size);
        Disk.MakeRoom();
        RunBackground();
        Assert.Equal(ErrorCode.None, FollowerLog.AlignStart(Replica, FollowerLog.Begin(Replica, Epoch), leaderStart: 12));
        Assert.Equal(12, Replica.Log.LogEndOffset);
    }

    [Theory]
    [InlineData(6)] // The log is cut at its high watermark.
    [InlineData(9)] // The log starts over.
    public void Follower_without_a_reserve_frees_deleted_segments_to_make_room_for_the_stray(int leaderStart)
    {
        Assign(State(leader: 1, Epoch, isr: [1]));
        FillDisk(batches: 0);

        Assert.Equal(ErrorCode.ReplicaNotAvailable, Diverge(shared: leaderStart, leaderStart));
        RunBackground();
        Replica.Log.DeleteOldSegments(now: 1000);

        Assert.Equal(6 * BatchBytes, Replica.Log.Size);
        Assert.Single(Events.OfType<LogEvent.NoSpaceToSalvage>());
        Disk.MakeRoom();
        Logs.Directories[0].Room.Check();
        Diverge(shared: leaderStart, leaderStart);
        RunBackground();
        Assert.Equal((ErrorCode.None, leaderStart), (Diverge(shared: leaderStart, leaderStart), Replica.Log.LogEndOffset));
        Assert.Equal(Batches(leaderStart, 10), Kept());
    }

    [Theory]
    [InlineData(20)]
    [InlineData(12)] // The leader's later segments were removed by hand.
    public void Replica_that_leads_right_after_starting_over_passes_on_only_the_deletion_of_its_leader(long deletedBelow)
    {
        Assign(State(leader: 1, Epoch, isr: [1]));
        Refuse(deletedBelow, () => FollowerLog.AlignStart(Replica, FollowerLog.Begin(Replica, Epoch), leaderStart: 20));
        Replica.AsFollower.EndRefusal(deletedBelow: 20, Epoch - 1, ErrorCode.None);
        RunBackground();
        Assign(State(leader: 2, Epoch + 1, isr: [2]));

        // This report may be of another history.
        Replica.Log.Retention.Adopt(offset: 30, lastEpoch: 1);

        Assert.Equal((deletedBelow, 20), (Replica.Log.DeletedBelow, Replica.Log.LogStartOffset));
    }

    [Theory]
    [InlineData(3)]
    [InlineData(4)] // A segment begins here.
    [InlineData(8)]
    public void Emptied_replica_forgets_a_deletion_that_its_leader_has_not_repeated(long leaderStart)
    {
        Replica.Log.DeleteRecords(5);
        Replica.Log.DeleteOldSegments(now: 1000);
        Assign(State(leader: 1, Epoch, isr: [1]));

        Assert.Equal(ErrorCode.None, Refuse(deletedBelow: 0, () => DivergeTwice(shared: leaderStart, leaderStart)));
        RunBackground();

        Assert.Equal((0, null), (Replica.Log.DeletedBelow, MissedDeletions.KnownTo(Replica)));
        EpochAfterRestart(static () => { });
        Assert.Equal((0, leaderStart), (Logs.Get(Id)!.DeletedBelow, Logs.Get(Id)!.LogStartOffset));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)] // A leader of other software.
    public void Emptied_replica_still_reports_a_deletion_that_its_leader_has_not_contradicted(bool isConfirmed)
    {
        Replica.Log.DeleteRecords(6);
        Assign(State(leader: 1, Epoch, isr: [1, 2]));

        Assert.Equal(ErrorCode.None, isConfirmed ? Refuse(deletedBelow: 6, Respond) : Respond());

        Assert.Equal((6, new RecordDeletion(6, 1)), (Replica.Log.DeletedBelow, MissedDeletions.KnownTo(Replica)));
        EpochAfterRestart(static () => { });
        Replica = Host(highWatermark: 6);
        Assert.Equal((6, new RecordDeletion(6, 1)), (Replica.Log.DeletedBelow, MissedDeletions.KnownTo(Replica)));

        ErrorCode Respond() => Diverge(shared: 6, leaderStart: 6);
    }

    [Fact]
    public void Emptied_replica_still_reports_the_part_of_its_deletion_that_its_leader_has_repeated()
    {
        Replica.Log.DeleteRecords(6);
        Assign(State(leader: 1, Epoch, isr: [1]));

        Assert.Equal(ErrorCode.None, Refuse(deletedBelow: 3, () => DivergeTwice(shared: 3, leaderStart: 3)));

        Assert.Equal((3, new RecordDeletion(3, 1)), (Replica.Log.DeletedBelow, MissedDeletions.KnownTo(Replica)));
    }

    [Theory]
    [InlineData(2, -1, 1, 4)]
    [InlineData(2, 1, 1, 4)]
    [InlineData(30, 1, 1, 4)] // The follower has diverged.
    [InlineData(5, 1, 1, -1)]
    [InlineData(2, -1, -1, -1)] // A consumer.
    public void Leader_tells_a_follower_whose_offset_it_refuses_how_far_it_has_deleted(long offset, int lastEpoch, int fetcher, long told)
    {
        Assign(State(leader: 2, epoch: 2, isr: [2]));
        Replica.Log.DeleteRecords(4);
        var asked = new FetchedPartition(default) { FetchOffset = offset, LastFetchedEpoch = lastEpoch, CurrentLeaderEpoch = 2 };

        var result = Replica.Read(asked, maxBytes: 0, atLeastOneBatch: false, new FetchLimits(0, 0, default, AtLeastOneBatch: false, fetcher));

        Assert.Equal(told, DeletedBelowField.Read(DeletedBelowField.Of(result.DeletedBelow, version: 12)) ?? -1);
    }

    [Fact]
    public void Replica_that_has_deleted_uncommitted_records_fetches_what_a_later_leader_has_in_their_place()
    {
        Replica.Configure(Replica.Log.Config, minInSyncReplicas: 2);
        Assign(State(leader: 2, epoch: 2, isr: [2]));
        Logs.Directories[0].Room.OnRefused(bytes: 1);
        Assert.Equal((ErrorCode.None, 10), Replica.DeleteRecordsBefore(-1));
        Replica.Log.DeleteOldSegments(now: 1000);
        Assert.Equal(0, Replica.Log.Size);

        EpochAfterRestart(static () => { });
        Replica = Host(highWatermark: 10);
        Assign(State(leader: 1, Epoch, isr: [1]));

        Assert.Equal(1, FollowerLog.Begin(Replica, Epoch).LastEpoch);
        Assert.Equal(ErrorCode.None, Diverge(8));
        Assert.Equal((6, 6), (Replica.Log.DeletedBelow, Replica.Log.LogEndOffset));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Replica_that_retention_has_emptied_fetches_what_an_unclean_leader_has_written_below_its_start(bool isRestarted)
    {
        Replica.Configure(new LogConfig { RetentionMs = 1 }, minInSyncReplicas: 1);
        Assign(State(leader: 2, epoch: 2, isr: [2]));
        Replica.Log.DeleteOldSegments(now: 1000);
        Assert.Equal(10, Replica.Log.LogStartOffset);
        if (isRestarted)
        {
            EpochAfterRestart(static () => { });
            Replica = Host(highWatermark: 10);
        }

        Assign(State(leader: 1, Epoch, isr: [1]));

        Assert.Equal(1, FollowerLog.Begin(Replica, Epoch).LastEpoch);
        Assert.Equal(ErrorCode.None, Refuse(deletedBelow: 0, () => Diverge(shared: 3)));
        Assert.Equal((0, 3), (Replica.Log.DeletedBelow, FollowerLog.Begin(Replica, Epoch).Offset));
    }

    [Theory]
    [InlineData(20, 2, 12, 12)]
    [InlineData(20, 2, 25, 20)] // The later leader has written nothing below the start.
    [InlineData(10, 1, 8, 8)] // The follower had the last deleted record, and knows its epoch.
    public void Follower_that_a_leader_has_emptied_fetches_what_a_later_leader_has_written_below_its_start(
        long start, int lastEpoch, long shared, long end)
    {
        Assign(State(leader: 3, epoch: 2, isr: [3]));
        Assert.Equal(ErrorCode.None, start > 10
            ? FollowerLog.AlignStart(Replica, FollowerLog.Begin(Replica, 2), start)
            : Replica.AsFollower.Append(default, leaderEpoch: 2, highWatermark: start, logStart: start));
        RunBackground();

        EpochAfterRestart(static () => { });
        Replica = Host(highWatermark: start);
        Assign(State(leader: 1, Epoch, isr: [1]));

        Assert.Equal(lastEpoch, FollowerLog.Begin(Replica, Epoch).LastEpoch);
        Assert.Equal(ErrorCode.None, Diverge(shared));
        var next = FollowerLog.Begin(Replica, Epoch);
        Assert.Equal((end, end, -1), (Replica.Log.LogStartOffset, next.Offset, next.LastEpoch));
    }

    [Theory]
    [InlineData(20)]
    [InlineData(3)] // The leader's other segments were removed by hand.
    public void Follower_that_starts_over_passes_on_only_what_its_leader_has_deleted_on_purpose(long deletedBelow)
    {
        Assign(State(leader: 1, Epoch, isr: [1]));

        FollowerLog.AlignStart(Replica, FollowerLog.Begin(Replica, Epoch), leaderStart: 20);
        Replica.AsFollower.Append(default, Epoch, highWatermark: 20, logStart: deletedBelow);

        Assert.Equal((20, deletedBelow), (Replica.Log.LogStartOffset, Replica.Log.DeletedBelow));
    }

    private ErrorCode Refuse(long deletedBelow, Func<ErrorCode> apply)
    {
        Replica.AsFollower.BeginRefusal(deletedBelow, Epoch);
        var outcome = apply();
        Replica.AsFollower.EndRefusal(deletedBelow, Epoch, outcome);
        return outcome;
    }
}
