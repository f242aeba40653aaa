using Barnabas.Broker.Replication;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Wire;
using Barnabas.Storage.Context;

namespace Barnabas.Broker.Tests.Replication;

/// <summary>A replica with damaged records gives way to an intact one.</summary>
public sealed class DamagedReplicaTests : ReplicaBench
{
    [Theory]
    [InlineData(0)] // offset
    [InlineData(8)] // length
    [InlineData(11)]
    [InlineData(13)] // leader epoch
    [InlineData(16)] // magic
    [InlineData(66)] // record
    public void Leader_finds_a_changed_byte_in_any_field(int position)
    {
        LeadWithDamage(position);

        Assert.EndsWith("00000000000000000004.log", Assert.Single(Events.OfType<LogEvent.BadBatch>()).File, StringComparison.Ordinal);
        Assert.True(Replica.Repair.MustWithdraw);
    }

    [Theory]
    [InlineData(10, 0)]
    [InlineData(9, 1)]
    [InlineData(8, 2)]
    [InlineData(0, 6)]
    public void Damaged_replica_with_little_room_keeps_only_what_its_source_may_lack(long sharedEnd, int keptBatches)
    {
        LeadWithDamage();
        Assign(State(leader: 1, Epoch, isr: [1]));
        Replica.Repair.OnSearched(Epoch, from: 4, source: 1, sharedEnd);
        Disk.Room = 5 * BatchBytes;

        Assert.Equal(4, CutDamage());
        Assert.Equal(keptBatches * BatchBytes, Strays.Length == 0 ? 0 : Kept().Length);
    }

    [Fact]
    public void Passed_over_replica_compares_its_log_after_it_has_cut_the_damage()
    {
        LeadWithDamage();
        Assign(State(leader: 1, Epoch, isr: [1]) with { Unclean = new(Epoch, [2]) });
        var plan = new FetchPlan(new() { BrokerId = 2, BrokerEpoch = static () => 20 });
        FollowedPartition followed = FollowerLog.Begin(Replica, Epoch);
        plan.Add(followed);
        FollowerLog.CutDamage(Replica, followed, ErrorCode.None);
        RunBackground();

        Assert.Equal(ErrorCode.None, FollowerLog.CutDamage(Replica, followed, ErrorCode.None));

        FollowerLog.Proceed(plan, Replica, followed);
        Assert.Equal(FollowedPartition.ProbeOffset, followed.Offset);
        FollowerLog.Proceed(plan, Replica, followed);
        Assert.Equal(4, followed.Offset);
    }

    [Fact]
    public void Damaged_replica_cuts_nothing_once_its_source_has_left()
    {
        LeadWithDamage();
        Assign(State(leader: 3, Epoch, isr: [3]));
        Assert.Equal((10, false), (CutDamage(), Replica.Repair.MustWithdraw));

        Replica.Repair.OnSearched(Epoch, from: 4, source: null);

        Assert.Equal((10, 10), (CutDamage(), FollowerLog.Begin(Replica, Epoch).Offset));
        Assert.Empty(Strays);
    }

    [Fact]
    public void Leader_with_intact_records_stays()
    {
        Assign(State(leader: 2, epoch: 2, isr: [1, 2]));
        for (int offset = 0; offset <= 10; offset++)
        {
            Replica.Repair.Verify(offset, bytes: offset * 20);
            RunBackground();
        }

        Assert.False(Replica.Repair.IsNeeded);
    }

    [Fact]
    public void Damaged_leader_stays_if_no_other_replica_is_in_sync()
    {
        LeadWithDamage();

        Assign(State(leader: 2, epoch: 2, isr: [2]));

        Assert.False(Replica.Repair.MustWithdraw);
    }

    [Fact]
    public void Damaged_replica_cannot_be_elected_from_its_cut_until_it_has_caught_up()
    {
        LeadWithDamage();
        var eligible = State(leader: 1, Epoch, isr: [1]) with { EligibleLeaderReplicas = [2] };
        Assign(State(leader: 1, Epoch, isr: [1, 2]));
        Assert.Equal(4, FollowerLog.Begin(Replica, Epoch).Offset);
        Assert.Equal(10, CutDamage());
        Assign(eligible);
        Assert.Equal(10, CutDamage());

        var withdrawn = eligible with { Directories = [Guid.Empty, KafkaUuid.LostDirectory, Guid.Empty] };
        Assign(withdrawn);
        Assert.Equal((4, 6 * BatchBytes), (CutDamage(), Kept().Length));

        Assign(withdrawn with { Leader = -1, LeaderEpoch = Epoch + 1, Isr = [] });
        Assert.True(Replica.Repair.MustNotLead);
        Assert.True(Replica.Repair.MustWithdraw);
        Assign(withdrawn with { LeaderEpoch = Epoch + 2 });
        Replica.AsFollower.Append(Batches(4, 5), Epoch + 2, highWatermark: 5, logStart: 0);
        Assert.True(Replica.Repair.MustWithdraw);
        Replica.AsFollower.Append(Batches(5, 6), Epoch + 2, highWatermark: 5, logStart: 0);
        Assert.False(Replica.Repair.MustWithdraw);
    }

    [Fact]
    public void Damaged_replica_returns_when_the_election_needs_its_log()
    {
        LeadWithDamage();
        Assign(State(leader: 1, Epoch, isr: [1]));

        Assign(State(leader: -1, Epoch + 1, isr: [1]) with { LeaderRecoveryState = PartitionRegistration.Recovering });

        Assert.False(Replica.Repair.MustWithdraw);
    }

    [Fact]
    public void Stop_during_a_repair_is_unclean()
    {
        LeadWithDamage();
        Assign(State(leader: 1, Epoch, isr: [1]));
        CutDamage();

        Assert.Equal(-1, EpochAfterRestart(static () => { }));
    }

    [Theory]
    [InlineData(4, 8, true)]
    [InlineData(9, 12, true)]
    [InlineData(10, 12, false)]
    public void Removed_replica_keeps_its_log_if_it_has_records_in_a_hole_of_its_leader(long from, long end, bool isKept)
    {
        var state = State(leader: 1, Epoch, isr: [1, 2]);
        Assign(state);

        Respond(leaderStart: 0, holes: [(from, end)]);

        Assert.Equal(isKept, NewStrayLogs().MayBeLastCopy(Replica.Log, state));
        NewStrayLogs().SetAsideRemoved(Replica.Log, state);
        Assert.Equal(isKept, Disk.Files(Assert.Single(Strays)).Contains("committed"));
    }

    [Fact]
    public void Replica_that_has_copied_a_hole_does_not_fill_it()
    {
        var state = State(leader: 1, Epoch, isr: [1, 2]);
        Assign(state);

        Respond(leaderStart: 0, holes: [(10, 12)], records: Batches(12, 13));
        Respond(leaderStart: 0, holes: [(10, 12)]);

        Assert.Equal((13, false), (Replica.Log.LogEndOffset, NewStrayLogs().MayBeLastCopy(Replica.Log, state)));
    }

    [Theory]
    [InlineData(2)]
    [InlineData(3)]
    public void Hole_of_a_leader_stops_counting_when_an_intact_replica_leads(int successor)
    {
        Assign(State(leader: 1, Epoch - 1, isr: [1, 2, 3]));
        Respond(leaderStart: 0, holes: [(4, 8)]);
        var state = State(successor, Epoch, isr: [2, 3]);

        Assign(state);
        if (successor != 2)
        {
            Respond(leaderStart: 0);
        }

        Assert.False(NewStrayLogs().MayBeLastCopy(Replica.Log, state));
    }

    /// <summary>Changes a byte of the batch at offset 5, which broker 1 has intact.</summary>
    private void LeadWithDamage(int position = 66)
    {
        Assign(State(leader: 2, epoch: 2, isr: [1, 2]));
        using (var file = Disk.Open(Path.Combine(Replica.Log.DirectoryPath, "00000000000000000004.log"), create: false))
        {
            file.Write([0x7F], BatchBytes + position);
        }

        Replica.Repair.Verify(offset: 4, 2 * BatchBytes);
        RunBackground();
        Replica.Repair.OnSearched(leaderEpoch: 2, from: 4, source: 1);
    }

    /// <summary>Returns where the log ends after two responses.</summary>
    private long CutDamage()
    {
        for (int i = 0; i < 2; i++)
        {
            FollowerLog.CutDamage(Replica, FollowerLog.Begin(Replica, Epoch), ErrorCode.None);
            RunBackground();
        }

        return Replica.Log.LogEndOffset;
    }
}
