using Barnabas.Broker.Replication;
using Barnabas.Protocol.Errors;
using Barnabas.Storage;
using Barnabas.Storage.Context;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Tests.Replication;

/// <summary>A follower copies the records that it has to give up.</summary>
public sealed class SalvageTests : ReplicaBench
{
    [Theory]
    [InlineData(0, 0, true, "Committed")]
    [InlineData(3, 0, true, "Committed")]
    [InlineData(3, 5, false, "Committed")] // The log is emptied.
    [InlineData(6, 0, false, "Unconfirmed")]
    [InlineData(9, 0, false, "Unconfirmed")]
    public void Records_that_may_be_committed_are_copied_and_reported_before_the_cut(int shared, int leaderStart, bool isInSync, string reason)
    {
        Assign(State(leader: 1, Epoch, isInSync ? [1, 2] : [1]));

        Assert.Equal((ErrorCode.ReplicaNotAvailable, 10), (Diverge(shared, leaderStart), Replica.Log.LogEndOffset));
        RunBackground();

        Assert.Equal(Batches(shared, 10), Kept());
        var warning = Assert.Single(Events, static happened => happened.Level == LogLevel.Warning);
        Assert.Contains($"offsets {shared} to 9", warning.Text, StringComparison.Ordinal);
        Assert.Contains(Strays[0], warning.Text, StringComparison.Ordinal);
        Assert.Equal(1, Logs.Salvages.Of(Enum.Parse<SalvageReason>(reason)));
        Assert.Equal((ErrorCode.None, shared), (Diverge(shared, leaderStart), Replica.Log.LogEndOffset));
    }

    [Fact]
    public void Held_topic_keeps_the_records_that_its_leader_has_deleted()
    {
        IsHeld = true;

        Assert.Equal(ErrorCode.None, Replica.AsFollower.Append(default, leaderEpoch: 1, highWatermark: 10, logStart: 10));
        Assert.Equal(0, Replica.Log.LogStartOffset);

        Assert.Equal(ErrorCode.ReplicaNotAvailable, Replica.AsFollower.StartOver(20, leaderEpoch: 1));
        RunBackground();
        Assert.Equal(ErrorCode.None, Replica.AsFollower.StartOver(20, leaderEpoch: 1));
        Assert.Equal(Batches(0, 10), Kept());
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
    public void Replica_waits_for_room_and_says_so_once()
    {
        Assign(State(leader: 1, Epoch, isr: [1]));
        Disk.Room = 5 * BatchBytes;
        for (int i = 0; i < 3; i++)
        {
            Assert.Equal(ErrorCode.ReplicaNotAvailable, Diverge(3));
            RunBackground();
        }

        Assert.Single(Events.OfType<LogEvent.NoSpaceToSalvage>());
        Assert.Equal((10, 5 * BatchBytes), (Replica.Log.LogEndOffset, Disk.Room));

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
        Disk.OnFlush = Disk.Fill;

        Diverge(3);
        RunBackground();

        Assert.Empty(Strays);
        Assert.Equal((ErrorCode.ReplicaNotAvailable, 10), (Diverge(3), Replica.Log.LogEndOffset));
    }

    [Fact]
    public void Copy_that_a_crash_would_leave_unfinished_is_marked_to_expire()
    {
        Assign(State(leader: 1, Epoch, isr: [1]));
        List<string> markers = [];
        Disk.OnWrite = () => markers.AddRange(Strays.SelectMany(Disk.Files).Where(static name => !Path.HasExtension(name)));

        Diverge(3);
        RunBackground();

        Assert.Equal(["expires"], markers.Distinct());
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
    public void Only_copies_of_unconfirmed_records_expire(int shared, int retentionDays, int days, bool isKept)
    {
        const long DayMs = 24 * 3_600_000;
        Assign(State(leader: 1, Epoch, isr: [1]));
        Diverge(shared);
        RunBackground();
        Logs.UpdateConfig(Id.Topic, new LogConfig { RetentionMs = Math.Max(retentionDays * DayMs, -1) });

        Logs.Tick(TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds() + (days * DayMs));

        Assert.Equal(isKept ? 1 : 0, Strays.Length);
    }
}
