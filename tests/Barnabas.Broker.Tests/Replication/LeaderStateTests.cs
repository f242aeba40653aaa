using System.Collections.Immutable;
using Barnabas.Broker.Partitions;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Errors;

namespace Barnabas.Broker.Tests.Replication;

/// <summary>Broker 1 leads epoch 5, which begins at offset 100; brokers 2 and 3 follow it.</summary>
public sealed class LeaderStateTests
{
    private const int Self = 1;
    private const int Epoch = 5;
    private const long MaxLag = 30_000;

    private readonly LeaderState _leader = new(Self, Epoch, epochStart: 100) { MinInSync = 2 };
    private readonly Dictionary<int, long> _active = new() { [1] = 10, [2] = 20, [3] = 30 };
    private long _now = 1_000_000;

    public LeaderStateTests()
    {
        _leader.OnAppended(100);
        _leader.Apply(Partition([1, 2, 3], epoch: 1), _now);
    }

    private long Committed => _leader.CommittedEnd(_now, MaxLag, ActiveEpochOf);

    [Fact]
    public void Nothing_is_committed_before_every_in_sync_replica_has_it()
    {
        _leader.OnAppended(110);
        Fetch(2, 110);
        Assert.True(Committed < 100);

        Fetch(3, 105);
        Assert.Equal(105, Committed);

        Fetch(3, 110);
        Assert.Equal(110, Committed);
    }

    [Fact]
    public void New_replica_holds_nobody_up_even_if_the_clock_has_just_begun()
    {
        _now = 5;
        var leader = new LeaderState(Self, Epoch, epochStart: 100);
        leader.OnAppended(110);
        leader.Apply(Partition([1], epoch: 1) with { Replicas = [1, 3], Directories = [Guid.Empty, Guid.Empty] }, _now);

        Assert.True(leader.OnFetch(new(3, _active[3], 0, 0), 110, _now));
        Assert.Equal(110, leader.CommittedEnd(_now, MaxLag, ActiveEpochOf));
    }

    [Fact]
    public void Follower_that_the_controller_has_removed_joins_with_its_next_fetch()
    {
        Fetch(2, 100);
        Fetch(3, 100);
        _leader.Apply(Partition([1, 2], epoch: 2), _now);
        Assert.Null(Propose(100));

        _leader.OnAppended(110);
        Fetch(2, 110);
        Assert.Equal(110, Committed);

        Fetch(3, 110);
        Assert.Equal([1, 2, 3], Propose(110)!.Isr.Select(static member => member.BrokerId));
    }

    [Fact]
    public void Nothing_more_is_committed_below_min_insync_replicas()
    {
        _leader.OnAppended(110);
        _leader.Apply(Partition([1], epoch: 2), _now);

        Assert.False(_leader.HasEnoughInSync);
        Assert.True(Committed < 0);
    }

    [Fact]
    public void Follower_that_stays_behind_leaves_the_isr_but_counts_until_the_controller_has_agreed()
    {
        _leader.OnAppended(110);
        Fetch(2, 110);
        Fetch(3, 104);
        _now += MaxLag + 1;
        Fetch(2, 110);

        IsrChange change = Propose(104)!;

        Assert.Equal([(1, 10L), (2, 20L)], change.Isr);
        Assert.Equal(104, Committed);
        Assert.Null(Propose(104));

        Assert.False(_leader.OnAnswer(change, ErrorCode.None, [1, 2], partitionEpoch: 2));
        Assert.Equal(110, Committed);
    }

    [Fact]
    public void Follower_that_has_everything_committed_joins_and_counts_from_the_proposal_on()
    {
        _leader.Apply(Partition([1, 2], epoch: 2), _now);
        _leader.OnAppended(110);
        Fetch(2, 110);
        Fetch(3, 99);
        Assert.Null(Propose(100));

        Fetch(3, 108);
        IsrChange change = Propose(107)!;

        Assert.Equal([1, 2, 3], change.Isr.Select(static member => member.BrokerId));
        Assert.Equal(108, Committed);
        Assert.Equal([1, 2], _leader.Isr);
        _leader.OnAnswer(change, ErrorCode.None, [1, 2, 3], partitionEpoch: 3);
        Assert.Equal([1, 2, 3], _leader.Isr);
    }

    [Fact]
    public void Fenced_broker_and_one_that_has_registered_again_do_not_join()
    {
        _leader.Apply(Partition([1, 2], epoch: 2), _now);
        Fetch(2, 100);
        Fetch(3, 100);

        _active.Remove(3);
        Assert.Null(Propose(100));

        _active[3] = 31;
        Assert.Null(Propose(100));
    }

    [Fact]
    public void Fetch_of_an_earlier_life_of_a_follower_is_refused()
    {
        Assert.True(_leader.OnFetch(new(2, 20, 100, 0), 100, _now));
        Assert.False(_leader.OnFetch(new(2, 19, 100, 0), 100, _now));
        Assert.False(_leader.OnFetch(new(4, 40, 100, 0), 100, _now));
    }

    [Fact]
    public void Refused_follower_is_not_proposed_again_if_the_new_epoch_arrives_before_the_response()
    {
        _leader.Apply(Partition([1, 2], epoch: 2), _now);
        Fetch(3, 100);
        IsrChange change = Propose(100)!;

        _leader.Apply(Partition([1, 2], epoch: 3), _now);
        Assert.Null(Propose(100));
        Assert.False(_leader.OnAnswer(change, ErrorCode.IneligibleReplica, [], 0));
        _leader.OnAppended(110);
        Fetch(2, 110);
        Assert.Equal(110, Committed);

        Fetch(3, 110);
        Assert.NotNull(Propose(110));
    }

    [Theory]
    [InlineData(ErrorCode.IneligibleReplica, false, true)]
    [InlineData(ErrorCode.OperationNotAttempted, false, true)]
    [InlineData(ErrorCode.InvalidUpdateVersion, false, false)]
    [InlineData(ErrorCode.FencedLeaderEpoch, false, false)]
    [InlineData(ErrorCode.NetworkException, true, false)]
    [InlineData(ErrorCode.NotController, true, false)]
    public void Refused_proposal_is_dropped_only_if_it_surely_changed_nothing(ErrorCode error, bool isSentAgain, bool isDropped)
    {
        _leader.Apply(Partition([1, 2], epoch: 2), _now);
        _leader.OnAppended(110);
        Fetch(2, 110);
        Fetch(3, 108);
        IsrChange change = Propose(105)!;
        _now += MaxLag + 1;

        Assert.Equal(isSentAgain, _leader.OnAnswer(change, error, [], -1));

        Assert.Equal(isDropped ? 110 : 108, Committed);
    }

    [Fact]
    public void Proposal_stands_while_the_metadata_shows_nothing_new()
    {
        _leader.Apply(Partition([1, 2], epoch: 2), _now);
        _leader.OnAppended(110);
        Fetch(2, 110);
        Fetch(3, 108);
        Propose(105);
        _now += MaxLag + 1;

        _leader.Apply(Partition([1, 2], epoch: 2), _now);
        Assert.Equal(108, Committed);

        _leader.Apply(Partition([1, 2], epoch: 3), _now);
        Assert.Equal(110, Committed);
    }

    [Fact]
    public void Follower_under_constant_load_is_caught_up_though_it_never_has_the_last_record()
    {
        for (int i = 1; i <= 10; i++)
        {
            _now += MaxLag / 2;
            _leader.OnAppended(100 + (i * 10));
            Fetch(2, 90 + (i * 10));
            Fetch(3, 100);
        }

        Assert.Equal([1, 2], Propose(100)!.Isr.Select(static member => member.BrokerId));
    }

    [Fact]
    public void Silent_follower_stays_in_sync_while_it_has_every_record()
    {
        Fetch(2, 100);
        Fetch(3, 100);
        _now += MaxLag + 1;
        Assert.Null(Propose(100));
    }

    [Fact]
    public void Replica_that_a_complete_reassignment_removes_stays_out_of_the_ISR()
    {
        var leader = LeadWhileRemovingBroker3(isr: [1, 2]);
        Assert.Null(leader.Propose(100, _now, MaxLag, ActiveEpochOf, selfEpoch: 10, mayShrink: false));

        // The controller does not look at the ISR again before it deletes the replica.
        leader.Apply(Partition([1], epoch: 2) with { RemovingReplicas = [3] }, _now);
        Assert.Null(leader.Propose(100, _now, MaxLag, ActiveEpochOf, selfEpoch: 10, mayShrink: false));
    }

    [Fact]
    public void Each_check_reports_the_ISR_until_the_controller_has_ended_a_complete_reassignment()
    {
        var leader = new LeaderState(Self, Epoch, epochStart: 100) { ReassignmentsEndInSteps = true };
        leader.Apply(Partition([1], epoch: 1) with { RemovingReplicas = [2, 3] }, _now);
        foreach (var answer in (ErrorCode[])[ErrorCode.IneligibleReplica, ErrorCode.None])
        {
            Assert.False(leader.IsSettled);
            var report = leader.Propose(100, _now, MaxLag, ActiveEpochOf, selfEpoch: 10);
            Assert.NotNull(report);
            Assert.Equal((Self, 10L), Assert.Single(report.Isr));
            leader.OnAnswer(report, answer, [1], partitionEpoch: 1);
        }

        leader.Apply(Partition([1], epoch: 1) with { Replicas = [1] }, _now);
        Assert.True(leader.IsSettled);
        Assert.Null(leader.Propose(100, _now, MaxLag, ActiveEpochOf, selfEpoch: 10));
    }

    [Fact]
    public void Old_replica_joins_the_ISR_while_the_reassignment_waits()
    {
        var proposal = LeadWhileRemovingBroker3(isr: [1]).Propose(100, _now, MaxLag, ActiveEpochOf, selfEpoch: 10);
        Assert.Equal([1, 3], proposal!.Isr.Select(static member => member.BrokerId));
    }

    [Fact]
    public void Member_without_a_replica_counts_until_it_has_left_the_ISR()
    {
        Fetch(3, 100);
        _leader.Apply(Partition([1, 2, 3], epoch: 1) with { Replicas = [1, 2] }, _now);
        _leader.OnAppended(110);
        Fetch(2, 110);
        Assert.Equal(100, Committed);

        _leader.OnAnswer(Propose(100)!, ErrorCode.None, [1, 2], partitionEpoch: 2);
        Assert.Equal(110, Committed);
    }

    [Fact]
    public void Member_without_a_replica_leaves_the_ISR_before_another_joins()
    {
        _leader.Apply(Partition([1, 3], epoch: 2) with { Replicas = [1, 2] }, _now);
        Fetch(2, 100);
        Assert.Equal([1], Propose(100)!.Isr.Select(static member => member.BrokerId));
    }

    [Fact]
    public void Old_replica_is_proposed_if_a_KRaft_election_has_left_the_reassignment_open()
    {
        var leader = LeadWhileRemovingBroker3(isr: [1, 2], endsInSteps: false);
        var proposal = leader.Propose(100, _now, MaxLag, ActiveEpochOf, selfEpoch: 10);
        Assert.Equal([1, 2, 3], proposal!.Isr.Select(static member => member.BrokerId));
    }

    private LeaderState LeadWhileRemovingBroker3(ImmutableArray<int> isr, bool endsInSteps = true)
    {
        var leader = new LeaderState(Self, Epoch, epochStart: 100) { ReassignmentsEndInSteps = endsInSteps };
        leader.OnAppended(100);
        leader.Apply(Partition(isr, epoch: 1) with { RemovingReplicas = [3] }, _now);
        Assert.True(leader.OnFetch(new FollowerFetch(3, _active[3], 100, 0), 100, _now));
        return leader;
    }

    private long? ActiveEpochOf(int brokerId) => _active.TryGetValue(brokerId, out long epoch) ? epoch : null;

    private void Fetch(int brokerId, long offset) => Assert.True(_leader.OnFetch(new(brokerId, brokerId * 10, offset, 0), _leader.End, _now));

    private IsrChange? Propose(long highWatermark) => _leader.Propose(highWatermark, _now, MaxLag, ActiveEpochOf, selfEpoch: 10);

    private static PartitionRegistration Partition(ImmutableArray<int> isr, int epoch) => new()
    {
        Replicas = [1, 2, 3],
        Directories = [Guid.Empty, Guid.Empty, Guid.Empty],
        Isr = isr,
        Leader = Self,
        LeaderEpoch = Epoch,
        PartitionEpoch = epoch,
    };
}
