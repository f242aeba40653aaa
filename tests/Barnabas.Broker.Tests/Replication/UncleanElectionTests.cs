using Barnabas.Broker.Replication;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Errors;
using Barnabas.Storage;
using Barnabas.Storage.Configuration;
using Barnabas.Storage.Context;
using Barnabas.Storage.Directories;

namespace Barnabas.Broker.Tests.Replication;

/// <summary>A replica that an unclean election has passed over keeps what its new leader may never have had.</summary>
public sealed class UncleanElectionTests : ReplicaBench
{
    private static PartitionRegistration PassedOver => State(leader: 1, Epoch, isr: [1]) with { Unclean = new(Epoch, [2]) };

    [Theory]
    [InlineData(1, "expires")] // The replica has records from that leader.
    [InlineData(2, "unclean")]
    [InlineData(Epoch, "unclean")]
    public void Unconfirmed_records_from_before_an_unclean_election_are_kept_and_marked(int uncleanEpoch, string marker)
    {
        Assign(State(leader: 1, Epoch, isr: [1]) with { Unclean = new(uncleanEpoch, [2]) });

        DivergeTwice(6);

        Assert.Equal(Batches(6, 10), Kept());
        Assert.Equal([marker], Disk.Files(Strays[0]).Where(static name => !Path.HasExtension(name)));
    }

    [Theory]
    [InlineData(1, 2, 0)]
    [InlineData(2, 2, 1)]
    [InlineData(2, 3, 1)] // The replica was in sync after the election, but with another disk.
    public void Outdated_compacted_log_is_kept_after_the_unclean_leader_has_recovered(int uncleanEpoch, int passedOver, int strays)
    {
        var state = State(leader: 1, Epoch, isr: [1]) with { Unclean = new(uncleanEpoch, [passedOver]) };

        NewStrayLogs().RemoveOutdated(Replica.Log, state);

        Assert.Equal(strays, Strays.Length);
        Assert.All(Strays, stray => Assert.Contains("unclean", Disk.Files(stray)));
    }

    [Theory]
    [InlineData(1)] // The replica was added after the election.
    [InlineData(2)] // The replica is the election's leader.
    public void Log_that_was_in_use_after_an_unclean_election_is_no_last_copy_even_without_new_records(int leader)
    {
        var state = State(leader, Epoch, isr: [leader]) with { Unclean = new(Epoch, [3]) };
        Assign(state);
        if (leader == 1)
        {
            Assert.Equal(ErrorCode.None, Respond(leaderStart: 0));
        }

        Assert.False(NewStrayLogs().MayBeLastCopy(Logs.Get(Id), state));
    }

    [Theory]
    [InlineData(Epoch, false)]
    [InlineData(Epoch + 1, true)]
    public void Log_that_an_unclean_leader_has_continued_is_passed_over_only_by_a_later_election(int election, bool isPassedOver)
    {
        var state = State(leader: 1, Epoch, isr: [1]) with { Unclean = new(Epoch, [2]) };
        Assign(state);
        Assert.Equal(ErrorCode.None, Respond(leaderStart: 0));

        EpochAfterRestart(static () => { });

        Assert.Equal(isPassedOver, NewStrayLogs().MayBeLastCopy(Logs.Get(Id), state with { Unclean = new(election, [2]) }));
    }

    [Theory]
    [InlineData(true, 0)]
    [InlineData(false, -1)]
    public void Empty_log_without_any_epoch_lets_an_unclean_leader_check_all_its_offsets(bool isPassedOver, int lastEpoch)
    {
        Assert.Equal(ErrorCode.None, Replica.Log.TruncateFullyAndStartAt(10));

        Assign(isPassedOver ? PassedOver : State(leader: 1, Epoch, isr: [1]));

        Assert.Equal(lastEpoch, FollowerLog.Begin(Replica, Epoch).LastEpoch);
        Assert.Equal(ErrorCode.None, Diverge(shared: 3));
        var next = FollowerLog.Begin(Replica, Epoch);
        Assert.Equal((3, -1), (next.Offset, next.LastEpoch));
    }

    /// <summary>A leader forgets the epochs below its start, so it reports that the replica's epoch ends there.</summary>
    [Theory]
    [InlineData(6)] // The replica's high watermark.
    [InlineData(8)]
    [InlineData(10)] // The replica's end.
    [InlineData(20)]
    public void Whole_log_is_kept_if_the_leader_has_deleted_every_record_that_could_be_compared(long leaderStart)
    {
        Assign(PassedOver);

        CatchUp(leaderStart);

        Assert.Equal(Batches(0, 10), Kept());
        Assert.Contains("unclean", Disk.Files(Strays[0]));
        Assert.Equal((leaderStart, leaderStart), (Replica.Log.LogStartOffset, Replica.Log.LogEndOffset));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)] // The leader deletes its records between the probe and the fetch.
    public void Replica_fetches_from_the_start_of_the_leader_only_when_its_log_is_saved(bool deletesLate)
    {
        Assign(PassedOver);
        FollowedPartition followed = deletesLate ? FetchAtEnd() : FollowerLog.Begin(Replica, Epoch);
        Assert.Equal(deletesLate ? 10 : FollowedPartition.ProbeOffset, followed.Offset);

        Assert.Equal(ErrorCode.ReplicaNotAvailable, FollowerLog.Take(Replica, followed, new() { LogStartOffset = 10 }));
        Assert.Equal(FollowedPartition.ProbeOffset, followed.Offset);
        RunBackground();

        Assert.Equal(ErrorCode.None, FollowerLog.Take(Replica, followed, new() { LogStartOffset = 10 }));
        Assert.Equal(Batches(0, 10), Kept());
        Assert.Equal((10, 10), (Replica.Log.LogStartOffset, FollowerLog.Begin(Replica, Epoch).Offset));
    }

    [Fact]
    public void Log_waits_for_the_room_that_another_replica_is_about_to_free()
    {
        Assign(PassedOver);
        bool isOtherCutPending = true;
        Logs.Directories[0].Room.ExpectRoomWhile(() => isOtherCutPending);
        Disk.Room = 5 * BatchBytes;
        CatchUp(leaderStart: 20);
        Assert.Equal(10, Replica.Log.LogEndOffset);

        Disk.MakeRoom();
        isOtherCutPending = false;
        CatchUp(leaderStart: 20);

        Assert.Equal(Batches(0, 10), Kept());
    }

    [Fact]
    public void Only_the_end_is_kept_if_the_leader_still_has_a_common_record()
    {
        Assign(PassedOver);

        Diverge(shared: 8, leaderStart: 7);
        RunBackground();

        Assert.Equal(ErrorCode.None, Diverge(shared: 8, leaderStart: 7));
        Assert.Equal(Batches(8, 10), Kept());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Deletion_after_the_logs_were_compared_needs_no_copy(bool movesToOtherDisk)
    {
        Assign(PassedOver);
        Assert.Equal(ErrorCode.None, Respond(leaderStart: 0));
        if (movesToOtherDisk)
        {
            MoveToOtherDisk();
        }

        Assert.Equal(ErrorCode.None, Respond(leaderStart: 10));
        RunBackground();

        Assert.Equal((10, 0), (Replica.Log.LogStartOffset, Strays.Length));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Expired_records_and_those_without_room_get_one_warning_instead_of_a_copy(bool hasExpired)
    {
        Assign(PassedOver);
        if (hasExpired)
        {
            Logs.UpdateConfig(Id.Topic, new LogConfig { RetentionMs = 1 });
        }
        else
        {
            Disk.Room = 5 * BatchBytes;
        }

        CatchUp(leaderStart: 20);

        Assert.Equal((20, 0), (Replica.Log.LogEndOffset, Strays.Length));
        Assert.Equal(hasExpired, Assert.Single(Events.OfType<LogEvent.NotSalvaged>()).HasExpired);
    }

    [Theory]
    [InlineData(3, false, 3)]
    [InlineData(20, true, 0)]
    public void Lack_of_room_excuses_no_record_above_the_start_of_the_leader_or_under_unverified_metadata(long leaderStart, bool isUnverified, int kept)
    {
        Assign(PassedOver);
        IsMetadataUnverified = isUnverified;
        Disk.Room = 5 * BatchBytes;

        CatchUp(leaderStart);

        Assert.Equal(leaderStart, Replica.Log.LogEndOffset);
        Assert.Equal(Batches(kept, 10), Kept());
        Assert.Equal(Math.Min(leaderStart, 10), Assert.Single(Events.OfType<LogEvent.NotSalvaged>()).End);
    }

    [Fact]
    public void Removed_log_is_marked_on_a_disk_that_has_only_its_reserve_left()
    {
        string reserve = Path.Combine(Home, DirectorySpace.ReserveFile);
        using (var file = Disk.Open(reserve, create: true))
        {
            file.Write(new byte[100], 0);
        }

        var disk = new FaultyDisk(Disk) { Using = _ => Disk.Room = Disk.FileExists(reserve) ? 0 : 100 };

        NewStrayLogs(disk).SetAsideRemoved(Replica.Log, PassedOver);

        Assert.Contains("unclean", Disk.Files(Assert.Single(Strays)));
    }

    /// <summary>Responds as a leader whose first epoch after the replica's begins at or before its start.</summary>
    private void CatchUp(long leaderStart)
    {
        for (int round = 0; round < 5; round++)
        {
            long end = Replica.Log.LogEndOffset;
            if (end < leaderStart)
            {
                FollowerLog.AlignStart(Replica, FollowerLog.Begin(Replica, Epoch), leaderStart);
            }
            else if (end > leaderStart)
            {
                Diverge(shared: leaderStart, leaderStart);
            }
            else
            {
                Respond(leaderStart);
            }

            RunBackground();
        }
    }

    private void MoveToOtherDisk()
    {
        PartitionLog copy = Logs.Moving.Begin(Replica.Log, Logs.Directories[1]);
        Assert.Equal((ErrorCode.None, true), Logs.Moving.TryFinish(Replica.Log, copy, static () => { }));
        Replica = Host(highWatermark: 10);
        Assign(PassedOver);
    }
}
