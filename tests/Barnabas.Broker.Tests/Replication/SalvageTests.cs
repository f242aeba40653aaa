using Barnabas.Broker.Replication;
using Barnabas.Protocol.Errors;
using Barnabas.Storage;
using Barnabas.Storage.Configuration;
using Barnabas.Storage.Context;
using Barnabas.Storage.Disk;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Tests.Replication;

/// <summary>A follower sets aside the records that it has to give up.</summary>
public sealed class SalvageTests : ReplicaBench
{
    [Theory]
    [InlineData(0, 0, true, "Committed")]
    [InlineData(3, 0, true, "Committed")]
    [InlineData(3, 5, false, "Committed")] // The log is emptied.
    [InlineData(6, 0, false, "Unconfirmed")]
    [InlineData(9, 0, false, "Unconfirmed")]
    public void Records_that_may_be_committed_are_set_aside_and_reported(int shared, int leaderStart, bool isInSync, string reason)
    {
        Assign(State(leader: 1, Epoch, isInSync ? [1, 2] : [1]));

        Assert.Equal((ErrorCode.ReplicaNotAvailable, 10), (Diverge(shared, leaderStart), Replica.Log.LogEndOffset));
        RunBackground();

        Assert.Equal((ErrorCode.None, shared), (Diverge(shared, leaderStart), Replica.Log.LogEndOffset));
        Assert.Equal(Batches(shared, 10), Kept());
        var warning = Assert.Single(Events, static happened => happened.Level == LogLevel.Warning);
        Assert.Contains($"offsets {shared} to 9", warning.Text, StringComparison.Ordinal);
        Assert.Contains(Strays[0], warning.Text, StringComparison.Ordinal);
        Assert.Equal(1, Logs.Salvages.Of(Enum.Parse<SalvageReason>(reason)));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(3)]
    [InlineData(4)]
    [InlineData(7)]
    public void Whole_segments_are_renamed_so_they_need_no_room(int shared)
    {
        Assign(State(leader: 1, Epoch, isr: [1]));
        Disk.Room = 2 * BatchBytes;

        Assert.Equal((ErrorCode.None, shared), (DivergeTwice(shared), Replica.Log.LogEndOffset));
        RunBackground();

        Disk.MakeRoom();
        Assert.Equal(ErrorCode.None, Respond(leaderStart: 0, records: Batches(shared, 12)));
        Assert.Equal(9, EpochAfterRestart(static () => { }));
        Assert.Equal((12, 12 * BatchBytes), (Logs.Get(Id)!.LogEndOffset, Logs.Get(Id)!.Size));
        Assert.Equal(Batches(shared, 10), Kept());
    }

    [Theory]
    [InlineData(5, 5)]
    [InlineData(6, 6)] // Only uncommitted records differ, so the log would be cut, and not emptied.
    [InlineData(6, 20)]
    [InlineData(9, 9)]
    public void Full_disk_frees_the_deleted_records_that_share_a_segment_with_diverged_ones(int shared, int leaderStart)
    {
        Assign(State(leader: 1, Epoch, isr: [1]));
        FillDisk(batches: 1);

        Assert.Equal((ErrorCode.None, 0), (DivergeTwice(shared, leaderStart), Replica.Log.Size));
        RunBackground();
        Assert.Equal(Batches(shared / 4 * 4, 10), Kept());

        FillDisk(batches: 4);
        Logs.Tick(TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds());

        Assert.Equal(Batches(shared, 10), Kept());
        Assert.Empty(Events.OfType<LogEvent.NoSpaceToSalvage>());
    }

    [Fact]
    public void Log_that_is_cut_at_an_empty_segment_appends_to_its_own_directory()
    {
        Replica.Log.Roll();
        Replica.AsFollower.Append(Batches(10, 11), leaderEpoch: 1, highWatermark: 6, logStart: 0);
        string directory = Replica.Log.DirectoryPath;
        EpochAfterRestart(() =>
        {
            using var emptied = Disk.Open(Path.Combine(directory, "00000000000000000008.log"), create: false);
            emptied.SetLength(0);
        });
        Replica = Host(highWatermark: 6);
        Assign(State(leader: 1, Epoch, isr: [1]));
        Assert.Equal(ErrorCode.None, DivergeTwice(8));
        RunBackground();

        Assert.Equal(ErrorCode.None, Replica.AsFollower.Append(Batches(8, 10), Epoch, highWatermark: 10, logStart: 0));

        Assert.Equal(Batches(10, 11), Kept());
        Assert.Equal(Batches(8, 10), Disk.ReadFile(Path.Combine(directory, "00000000000000000008.log")));
    }

    [Fact]
    public void Full_disk_frees_the_deleted_segments_while_diverged_records_wait()
    {
        Assign(State(leader: 1, Epoch, isr: [1]));
        FillDisk(batches: 1);

        Assert.Equal(ErrorCode.ReplicaNotAvailable, DivergeTwice(shared: 8, leaderStart: 5));

        Assert.Equal((1, 10), (Replica.Log.DeleteOldSegments(now: 0), Replica.Log.LogEndOffset));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Stray_is_prepared_again_if_it_was_removed_or_the_segments_have_changed(bool isRemoved)
    {
        Assign(State(leader: 1, Epoch, isr: [1]));
        Diverge(3);
        RunBackground();
        if (isRemoved)
        {
            Disk.DeleteDirectory(Assert.Single(Strays));
        }
        else
        {
            Replica.Log.Roll();
        }

        Assert.Equal((ErrorCode.ReplicaNotAvailable, 10), (Diverge(3), Replica.Log.LogEndOffset));
        Assert.Equal(ErrorCode.None, DivergeTwice(3));

        CheckRetention();
        Assert.Equal(Batches(3, 10), Kept());
    }

    [Theory]
    [InlineData(3, 1)]
    [InlineData(5, 2)]
    public void Stray_that_was_prepared_for_an_earlier_leader_is_used_or_deleted(int shared, int strays)
    {
        Assign(State(leader: 1, Epoch, isr: [1]));
        Diverge(3);
        RunBackground();
        Assign(State(leader: 3, Epoch + 1, isr: [3]));

        Assert.Equal((ErrorCode.None, strays), (DivergeTwice(shared), Strays.Length));

        CheckRetention();
        Assert.Equal(Batches(shared, 10), Kept());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Stray_that_waits_for_its_cut_outlasts_a_retention_check_and_the_loss_of_its_marker(bool losesMarker)
    {
        Assign(State(leader: 1, Epoch, isr: [1]));
        Diverge(3);
        RunBackground();
        if (losesMarker)
        {
            Disk.DeleteFile(Path.Combine(Strays[0], "unfinished"));
        }

        CheckRetention();

        Assert.Equal(ErrorCode.None, Diverge(3));
        Assert.Equal(Batches(3, 10), Kept());
        Assert.Contains("committed", Disk.Files(Strays[0]));
    }

    [Fact]
    public void Stray_that_is_deleted_during_its_copy_is_no_failure_of_the_disk()
    {
        Assign(State(leader: 1, Epoch, isr: [1]));
        Disk.OnFlush = () => Array.ForEach(Strays, Disk.DeleteDirectory);
        Diverge(9);
        RunBackground();
        Disk.OnFlush = null;

        Assert.Equal(ErrorCode.None, DivergeTwice(9));
        Assert.Equal(Batches(9, 10), Kept());
    }

    [Fact]
    public void Move_to_another_disk_waits_for_the_stray_that_needs_its_segments()
    {
        Assign(State(leader: 1, Epoch, isr: [1]));
        PartitionLog copy = Logs.Moving.Begin(Replica.Log, Logs.Directories[1]);
        Diverge(3);
        RunBackground();

        Assert.Equal((ErrorCode.None, false), Replica.TryReplaceLog(copy, Logs.Moving));

        Assert.Equal(ErrorCode.None, Diverge(3));
        Assert.Equal(Batches(3, 10), Kept());
    }

    [Fact]
    public void Follower_with_unverified_metadata_keeps_the_records_that_its_leader_has_deleted()
    {
        IsMetadataUnverified = true;

        Assert.Equal(ErrorCode.None, Replica.AsFollower.Append(default, leaderEpoch: 1, highWatermark: 10, logStart: 10));
        Assert.Equal(0, Replica.Log.LogStartOffset);

        Assert.Equal(ErrorCode.ReplicaNotAvailable, Replica.AsFollower.StartOver(20, leaderEpoch: 1));
        RunBackground();
        Assert.Equal(ErrorCode.None, Replica.AsFollower.StartOver(20, leaderEpoch: 1));
        Assert.Equal(Batches(0, 10), Kept());
    }

    [Theory]
    [InlineData(5, 0)] // The log is emptied.
    [InlineData(6, 6)]
    public void Follower_with_unverified_metadata_waits_on_a_full_disk_and_then_leaves_one_stray(int shared, int kept)
    {
        IsMetadataUnverified = true;
        Assign(State(leader: 1, Epoch, isr: [1]));
        FillDisk(batches: 1);
        Assert.Equal((ErrorCode.ReplicaNotAvailable, 0), (DivergeTwice(shared, leaderStart: shared), Strays.Length));
        RunBackground();

        Disk.MakeRoom();
        Logs.Directories[0].Room.Check();

        Assert.Equal(ErrorCode.None, DivergeTwice(shared, leaderStart: shared));
        Assert.Equal(Batches(kept, 10), Kept());
    }

    [Fact]
    public void Replica_that_was_in_sync_through_the_election_cuts_uncommitted_records_at_once()
    {
        Assign(State(leader: 1, Epoch, isr: [1, 2]));

        Assert.Equal((ErrorCode.None, 6), (Diverge(6), Replica.Log.LogEndOffset));
        RunBackground();
        Assert.Empty(Strays);
    }

    [Fact]
    public void Replica_that_has_restarted_trusts_neither_the_isr_nor_its_high_watermark()
    {
        Replica = Host(highWatermark: 0);
        Assign(State(leader: 1, Epoch, isr: [1, 2]));

        Assert.Equal(ErrorCode.ReplicaNotAvailable, FollowerLog.AlignEnd(Replica, FollowerLog.Begin(Replica, Epoch), leaderEnd: 2));
        RunBackground();
        Assert.Equal(ErrorCode.None, FollowerLog.AlignEnd(Replica, FollowerLog.Begin(Replica, Epoch), leaderEnd: 2));

        Assert.Equal(Batches(2, 10), Kept());
    }

    [Fact]
    public void Records_that_the_leader_has_deleted_need_no_copy()
    {
        Assign(State(leader: 1, Epoch, isr: [1]));

        Assert.Equal(ErrorCode.None, FollowerLog.AlignStart(Replica, FollowerLog.Begin(Replica, Epoch), leaderStart: 20));
        RunBackground();

        Assert.Empty(Strays);
    }

    [Fact]
    public void Replica_waits_for_room_for_the_end_of_a_segment_and_says_so_once()
    {
        Assign(State(leader: 1, Epoch, isr: [1]));
        Disk.Room = BatchBytes;
        for (int i = 0; i < 3; i++)
        {
            Assert.Equal(ErrorCode.ReplicaNotAvailable, Diverge(3));
            RunBackground();
        }

        Assert.Single(Events.OfType<LogEvent.NoSpaceToSalvage>());
        Assert.Equal((10, BatchBytes), (Replica.Log.LogEndOffset, Disk.Room));

        Disk.MakeRoom();
        Diverge(3);
        RunBackground();
        Assert.Equal(ErrorCode.None, Diverge(3));
        Assert.Equal(Batches(3, 10), Kept());
    }

    [Fact]
    public void Expired_records_wait_for_no_room()
    {
        Assign(State(leader: 1, Epoch, isr: [1]));
        Logs.UpdateConfig(Id.Topic, new LogConfig { RetentionMs = 1 });
        Disk.Room = 5 * BatchBytes;

        Diverge(3);
        RunBackground();

        Assert.Equal((ErrorCode.None, 3), (Diverge(3), Replica.Log.LogEndOffset));
        Assert.Empty(Strays);
    }

    [Theory]
    [InlineData(1, Epoch, 0)]
    [InlineData(3, Epoch, 1)] // The successor was not in sync.
    [InlineData(1, Epoch - 1, 1)] // The replica has missed an election.
    public void Leader_that_has_handed_over_cleanly_keeps_no_copy_after_its_restart(int successor, int handoverEpoch, int strays)
    {
        Assign(State(leader: 2, handoverEpoch - 1, isr: [1, 2]));
        Assign(State(successor, handoverEpoch, isr: [successor]));
        EpochAfterRestart(static () => { });
        Replica = Host(highWatermark: 6);
        Assign(State(successor, Epoch, isr: [successor]));

        Diverge(8);
        RunBackground();

        Assert.Equal((ErrorCode.None, 8, strays), (Diverge(8), Replica.Log.LogEndOffset, Strays.Length));
    }

    [Fact]
    public void Copy_that_fills_the_disk_is_removed_and_nothing_is_cut()
    {
        Assign(State(leader: 1, Epoch, isr: [1]));
        Disk.OnWrite = Disk.Fill;

        Diverge(3);
        RunBackground();

        Assert.Empty(Strays);
        Assert.Equal((ErrorCode.ReplicaNotAvailable, 10), (Diverge(3), Replica.Log.LogEndOffset));
    }

    [Fact]
    public void Copy_that_a_crash_would_leave_unfinished_is_marked_so()
    {
        Assign(State(leader: 1, Epoch, isr: [1]));
        List<string> markers = [];
        Disk.OnWrite = () => markers.AddRange(Strays.SelectMany(Disk.Files).Where(static name => !Path.HasExtension(name)));

        DivergeTwice(3);

        Assert.Equal(["unfinished"], markers.Distinct());
        Assert.Equal(["committed"], Disk.Files(Strays[0]).Where(static name => !Path.HasExtension(name)));
    }

    [Fact]
    public void Copy_does_not_cover_later_records()
    {
        Assign(State(leader: 1, Epoch, isr: [1]));
        Diverge(3);
        RunBackground();

        Replica.AsFollower.Append(Batches(10, 11), Epoch, highWatermark: 11, logStart: 0);

        Assert.Equal(ErrorCode.ReplicaNotAvailable, Diverge(3));
    }

    [Theory]
    [InlineData(6, 1, 6, true)]
    [InlineData(6, 1, 8, false)]
    [InlineData(6, 30, 29, true)]
    [InlineData(6, 30, 31, false)]
    [InlineData(6, -1, 999, true)]
    [InlineData(3, 1, 999, true)] // committed
    [InlineData(6, 1, 2, false, true)]
    [InlineData(6, 3, 2, true, true)]
    [InlineData(3, 1, 999, true, true)]
    public void Only_copies_of_unconfirmed_records_expire(int shared, int retentionDays, int days, bool isKept, bool isFull = false)
    {
        const long DayMs = 24 * 3_600_000;
        Assign(State(leader: 1, Epoch, isr: [1]));
        DivergeTwice(shared);
        Logs.UpdateConfig(Id.Topic, new LogConfig { RetentionMs = Math.Max(retentionDays * DayMs, -1) });
        if (isFull)
        {
            FillDisk(batches: 1);
        }

        Logs.Tick(TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds() + (days * DayMs));

        Assert.Equal(isKept ? 1 : 0, Strays.Length);
    }

    private void CheckRetention() => Logs.Tick(TimeProvider.System.GetUtcNow().AddHours(1).ToUnixTimeMilliseconds());
}
