using System.Collections.Immutable;
using Barnabas.Broker.Partitions;
using Barnabas.Metadata.Control.Cluster;
using Barnabas.Metadata.Images;
using Barnabas.Metadata.Sickness;
using Barnabas.Network.Brokers;
using Barnabas.Testing.Time;

namespace Barnabas.Broker.Tests.Replication;

/// <summary>Broker 1 leads a partition that prefers broker 3, and sends a heartbeat every 500 ms.</summary>
public sealed class HandoverRiskTests
{
    private const int IntervalMs = 500;
    private const int SessionMs = 9000;

    private readonly ManualTime _time = new();
    private readonly LeaderLease _lease = new(SessionMs);
    private readonly FollowerLinks _links = new(static id => id);
    private readonly LeaderState _leader;
    private readonly HandoverRisk _risk;
    private int _partitionEpoch;

    public HandoverRiskTests()
    {
        _leader = new LeaderState(1, leaderEpoch: 0, epochStart: 0) { MinInSync = 1, Sickness = new SickFollowers(1, _links, static _ => null) };
        _risk = new HandoverRisk(_lease, _links, _time);
        Assign([1, 2, 3]);
        Run(1000);
    }

    [Fact]
    public void A_healthy_leader_is_never_in_doubt()
    {
        for (int i = 0; i < 100; i++)
        {
            _time.AdvanceMs(IntervalMs);
            Assert.False(_risk.IsPresent);
            _lease.OnTick(_time.MonotonicMs, IntervalMs);
            _lease.Renew(_time.MonotonicMs - 400, _time.MonotonicMs, IntervalMs);
        }
    }

    [Theory]
    [InlineData(SickBrokers.MinSilenceMs - 1)]
    [InlineData(60_000)]
    public void After_a_pause_the_leader_is_in_doubt_before_any_timer_has_fired_and_beyond_the_first_response(int pauseMs)
    {
        _time.AdvanceMs(pauseMs);
        Assert.True(_risk.IsPresent);

        Run(1500);
        Assert.True(_risk.IsPresent);
        Run(1500);
        Assert.False(_risk.IsPresent);
    }

    [Fact]
    public void A_late_response_renews_nothing_beyond_the_time_of_its_request()
    {
        long sentMs = _time.MonotonicMs;
        _time.AdvanceMs(1400);
        _lease.Renew(sentMs, _time.MonotonicMs, IntervalMs);

        _time.AdvanceMs(500);

        Assert.True(_risk.IsPresent);
    }

    [Fact]
    public void Without_any_controller_the_doubt_ends_after_a_session()
    {
        Run(SessionMs, hasController: false);
        Assert.True(_risk.IsPresent);

        Run(2000, hasController: false);
        Assert.False(_risk.IsPresent);
    }

    [Fact]
    public void A_leader_is_in_doubt_while_the_controller_suspects_it()
    {
        _lease.OnSuspected(_time.MonotonicMs);
        Run(IntervalMs);
        Assert.True(_risk.IsPresent);

        Run(2500);
        Assert.False(_risk.IsPresent);
    }

    [Theory]
    [InlineData(new[] { 1, 2 }, 1, false, true)]
    [InlineData(new[] { 1, 2, 3 }, 3, false, true)]
    [InlineData(new[] { 1, 2 }, 3, false, false)]
    [InlineData(new[] { 1 }, 1, false, false)]
    [InlineData(new[] { 1, 2, 3 }, 2, true, true)]
    public void Only_a_partition_that_can_move_and_commit_is_at_risk(int[] isr, int minInSync, bool afterPause, bool hasSuccessor)
    {
        _leader.MinInSync = minInSync;
        Assign([.. isr]);

        _time.AdvanceMs(4000);
        Assert.Equal(afterPause, _risk.IsPresent);
        Assert.Equal(hasSuccessor, _risk.HasSuccessor);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void The_risk_begins_with_the_proposal_that_takes_a_recovered_preferred_replica_back(bool wasSick)
    {
        Assign([1, 2]);
        _links.OnReported(wasSick ? [new SickBroker(3, 3, Symptom.Silent, 2000) { IsRecovering = true }] : [], _time.MonotonicMs);
        Review();
        Fetch(2);
        Fetch(3);
        Assert.False(_risk.IsPresent);

        Run(6000);
        Review();
        Fetch(3);
        Assert.NotNull(_leader.Pending);
        Assert.Equal(wasSick, _risk.IsPresent);

        Assign([1, 2, 3]);
        Run((int)HandoverRisk.ReturnMs);
        Assert.False(_risk.IsPresent);
    }

    [Theory]
    [InlineData(new[] { 1, 2, 3 }, true)]
    [InlineData(new[] { 1, 2 }, false)]
    public void A_rebalance_is_a_risk_only_if_the_preferred_replica_is_in_sync(int[] isr, bool isRisk)
    {
        Assign([.. isr]);

        _lease.OnRebalanceNear(_time.MonotonicMs, IntervalMs);
        Run(2000);
        Assert.Equal(isRisk, _risk.IsPresent);

        Run(1000);
        Assert.False(_risk.IsPresent);
    }

    [Theory]
    [InlineData(new[] { 1, 2 }, 1, true)]
    [InlineData(new[] { 1 }, 1, true)]
    [InlineData(new[] { 1, 2 }, 2, false)]
    public void The_risk_begins_with_the_proposal_that_may_complete_the_removal_of_the_leader(int[] isr, int removed, bool isRisk)
    {
        Assign([.. isr], removing: [removed]);
        Assert.False(_risk.IsPresent);

        Fetch(3);
        Assert.Equal(isRisk, _risk.IsPresent);
    }

    private void Review() => _links.Review(new FollowerChecks(), new PartitionTable(), _time.MonotonicMs, wasPaused: false);

    private void Run(int durationMs, bool hasController = true)
    {
        for (int passedMs = 0; passedMs < durationMs; passedMs += IntervalMs)
        {
            _time.AdvanceMs(IntervalMs);
            _lease.OnTick(_time.MonotonicMs, IntervalMs);
            if (hasController)
            {
                _lease.Renew(_time.MonotonicMs, _time.MonotonicMs, IntervalMs);
            }
        }
    }

    private void Fetch(int follower)
    {
        _leader.OnFetch(new FollowerFetch(follower, follower, 0, 0), 0, _time.MonotonicMs);
        _leader.Propose(0, _time.MonotonicMs, maxLagMs: 600_000, static id => id, selfEpoch: 1, mayShrink: false);
        _risk.Update(_leader, _time.MonotonicMs);
    }

    private void Assign(ImmutableArray<int> isr, ImmutableArray<int>? removing = null)
    {
        var registration = new PartitionRegistration
        {
            Replicas = [3, 1, 2],
            Directories = [Guid.Empty, Guid.Empty, Guid.Empty],
            Isr = isr,
            RemovingReplicas = removing ?? [],
            Leader = 1,
            LeaderEpoch = 0,
            PartitionEpoch = ++_partitionEpoch,
        };
        _leader.Apply(registration, _time.MonotonicMs);
        _risk.Update(_leader, _time.MonotonicMs);
    }
}
