using System.Collections.Immutable;
using Barnabas.Broker.Partitions;
using Barnabas.Metadata.Images;
using Barnabas.Metadata.Sickness;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Tests.Replication;

/// <summary>Broker 1 leads, and gets one record in each round of 200 ms. Brokers 2 and 3 follow it.</summary>
public sealed class SickFollowerTests
{
    private const int RoundMs = 200;
    private const long MaxLag = 600_000;
    private const int Never = -1;
    private const int OwnFlushMs = 20;

    private readonly Dictionary<int, long> _epochs = new() { [1] = 10, [2] = 20, [3] = 30 };
    private readonly Dictionary<int, string> _racks = [];
    private readonly FollowerChecks _checks = new();
    private readonly FollowerLinks _links;
    private readonly LeaderState _leader;
    private long _now;
    private long _committed;
    private int _partitionEpoch;

    public SickFollowerTests()
    {
        _links = new FollowerLinks(ActiveEpochOf);
        _leader = new LeaderState(1, leaderEpoch: 0, epochStart: 0) { MinInSync = 2, Sickness = new SickFollowers(1, _links, _racks.GetValueOrDefault) };
        Assign([1, 2, 3]);
    }

    [Fact]
    public void A_stalled_follower_leaves_within_a_second_and_returns_after_its_probation()
    {
        Run(2000, third: 1);
        Run(400, third: Never);
        Assert.Equal([1, 2, 3], Isr());
        Run(600, third: Never);
        Assert.Equal([1, 2], Isr());

        Run(9000, third: 1);
        Assert.Equal([1, 2], Isr());
        Run(1400, third: 1);
        Assert.Equal([1, 2, 3], Isr());
    }

    [Theory]
    [InlineData(OwnFlushMs, true)]
    [InlineData(10 * OwnFlushMs, false)]
    public void A_follower_with_a_queue_of_syncs_stays_unless_its_disk_is_slower_than_the_leaders(int stepMs, bool stays)
    {
        Run(2000, third: 1);

        RunWithQueue(15_000, stepMs);
        Run(2000, third: 1);

        Assert.Equal(stays, _partitionEpoch == 1);
    }

    [Fact]
    public void A_follower_leaves_if_it_falls_silent_during_its_queue()
    {
        Run(2000, third: 1);
        RunWithQueue(5000, OwnFlushMs);

        Run(2400, third: Never);

        Assert.Equal([1, 2], Isr());
    }

    [Theory]
    [InlineData(150, true)]
    [InlineData(10, false)]
    public void A_queue_excuses_only_the_delay_that_it_causes(int waitMs, bool stays)
    {
        Run(2000, third: 1);

        for (int round = 0; round < 25; round++)
        {
            _links.OnFlushDelay(3, new FlushDelay(waitMs, OwnFlushMs));
            Run(RoundMs, third: 160);
        }

        Assert.Equal(stays, _leader.Isr.Contains(3));
    }

    [Fact]
    public void A_slow_follower_stays_out_and_no_commit_waits_for_it()
    {
        Run(2000, third: 1);
        Run(1600, third: 100);
        Assert.Equal([1, 2, 3], Isr());
        Run(1000, third: 100);
        Assert.Equal([1, 2], Isr());

        Run(120_000, third: 100);
        Assert.Equal(2, _partitionEpoch);
        _leader.OnAppended(_leader.End + 1);
        Fetch(2);
        Assert.Equal(_leader.End, _committed);
    }

    [Fact]
    public void The_probation_doubles_after_a_lasting_relapse_but_not_after_a_restart()
    {
        Run(2000, third: 1);
        Run(3000, third: 100);
        Run(12_000, third: 1);
        Assert.Equal([1, 2, 3], Isr());
        Run(3000, third: 100);
        Run(19_000, third: 1);
        Assert.Equal([1, 2], Isr());
        Assert.InRange(_links.Find(3)!.ProbationLeftMs!.Value, 800, 1200);

        _epochs[3]++;
        Run(400, third: 1);
        Assert.Equal([1, 2, 3], Isr());
    }

    [Theory]
    [InlineData(1000, 30_000, 40)]
    [InlineData(1000, 240_000, 6)]
    public void Stalls_that_end_by_themselves_keep_a_follower_out_only_briefly(int stallMs, int everyMs, int maxPercent)
    {
        const int Stalls = 20;
        Run(2000, third: 1);
        int outMs = 0;
        for (int passedMs = 0; passedMs < Stalls * everyMs; passedMs += RoundMs)
        {
            Run(RoundMs, third: passedMs % everyMs < stallMs ? Never : 1);
            outMs += _leader.Isr.Contains(3) ? 0 : RoundMs;
        }

        Assert.InRange(outMs, Stalls * Probation.FirstMs, Stalls * everyMs / 100 * maxPercent);
    }

    [Fact]
    public void The_end_of_the_controllers_probation_counts_with_the_time_for_which_leaders_keep_its_verdict()
    {
        var recovering = new SickBroker(3, _epochs[3], Symptom.Silent, 2000) { IsRecovering = true, ProbationLeftMs = 40_000 };
        _links.OnReported(SicknessField.NewsIn(SicknessField.With(null, new SicknessNews([recovering], [])))!.Sick, _now);

        Run(1000, third: 1);

        Assert.Equal(44_000, _links.Find(3)!.ProbationLeftMs);
    }

    [Theory]
    [InlineData(1, 80)]
    [InlineData(150, 190)]
    public void A_follower_that_has_always_been_far_or_is_as_slow_as_the_other_stays(int second, int third)
    {
        Run(2000, third: second == 1 ? third : 1);
        Run(60_000, third, second);
        Assert.Equal(1, _partitionEpoch);
    }

    [Theory]
    [InlineData(3, "", true)]
    [InlineData(1, "aab", true)]
    [InlineData(1, "aba", false)]
    [InlineData(1, "aaa", false)]
    public void A_stalled_follower_stays_if_the_partition_cannot_spare_it(int minInSync, string racks, bool stays)
    {
        _leader.MinInSync = minInSync;
        foreach (var (index, rack) in racks.Index())
        {
            _racks[index + 1] = $"{rack}";
        }

        Run(2000, third: 1);
        Run(5000, third: Never);
        Assert.Equal(stays, _leader.Isr.Contains(3));
    }

    [Fact]
    public void A_sick_follower_returns_at_once_if_another_replica_has_gone()
    {
        Run(2000, third: 1);
        Run(5000, third: 100);
        _epochs.Remove(2);
        Assign([1]);
        Run(400, third: 100, second: Never);
        Assert.Equal([1, 3], Isr());
    }

    [Fact]
    public void The_verdict_of_the_controller_counts_even_if_the_follower_has_always_been_slow()
    {
        Run(2000, third: 100);
        _links.OnReported([new SickBroker(3, _epochs[3], Symptom.SlowWrites, 100)], _now);
        Run(400, third: 100);
        Assert.Equal([1, 2], Isr());
    }

    [Fact]
    public void The_verdict_of_the_controller_also_takes_a_follower_out_of_an_idle_partition()
    {
        Run(2000, third: 1);
        _links.OnReported([new SickBroker(3, _epochs[3], Symptom.Silent, 2000)], _now);
        Fetch(2);
        Assert.Equal([1, 2, 3], Isr());

        _links.Review(_checks, new PartitionTable(), _now, wasPaused: false);
        Fetch(2);
        Assert.Equal([1, 2], Isr());
    }

    [Fact]
    public void No_commit_waits_for_a_follower_that_has_fallen_behind_during_its_probation()
    {
        Run(2000, third: 1);
        Run(1000, third: Never);
        Run(5000, third: 1);
        Run(7000, third: Never);
        Assert.Null(_links.Find(3));
        Assert.Equal(_leader.End, _committed);
    }

    private int[] Isr() => [.. _leader.Isr];

    private long? ActiveEpochOf(int brokerId) => _epochs.TryGetValue(brokerId, out long epoch) ? epoch : null;

    private void Assign(ImmutableArray<int> isr) => _leader.Apply(
        new PartitionRegistration
        {
            Replicas = [1, 2, 3],
            Directories = [Guid.Empty, Guid.Empty, Guid.Empty],
            Isr = isr,
            Leader = 1,
            LeaderEpoch = 0,
            PartitionEpoch = ++_partitionEpoch,
        },
        _now);

    /// <summary>The followers take the given milliseconds for each record.</summary>
    private void Run(int durationMs, int third, int second = 1)
    {
        for (long end = _now + durationMs; _now < end;)
        {
            long began = _now;
            _leader.OnAppended(_leader.End + 1);
            _leader.TimeFollowers(_now);
            foreach (var (follower, delayMs) in new[] { (Id: 2, Ms: second), (Id: 3, Ms: third) }.Where(static one => one.Ms != Never))
            {
                _now = began + delayMs;
                Fetch(follower);
            }

            _now = began + RoundMs;
            _leader.SampleFollowers(_now);
            _links.Review(_checks, new PartitionTable(), _now, wasPaused: false, OwnFlushMs);
        }
    }

    /// <summary>Broker 3 confirms nothing, and says why in every second round.</summary>
    private void RunWithQueue(int durationMs, int stepMs)
    {
        for (int waitedMs = 0; waitedMs < durationMs; waitedMs += 2 * RoundMs)
        {
            Run(RoundMs, third: Never);
            var request = new FetchRequest();
            new FlushDelay(waitedMs + RoundMs, stepMs).AddTo(request);
            _links.OnFlushDelay(3, FlushDelay.In(request.UnknownTaggedFields)!.Value);
            Run(RoundMs, third: Never);
        }
    }

    private void Fetch(int follower)
    {
        _leader.OnFetch(new FollowerFetch(follower, _epochs[follower], _leader.End, 0), _leader.End, _now);
        _committed = Math.Max(_committed, _leader.CommittedEnd(_now, MaxLag, ActiveEpochOf));
        if (_leader.Propose(_committed, _now, MaxLag, ActiveEpochOf, _epochs[1], mayShrink: false) is { } change)
        {
            _leader.OnAnswer(change, ErrorCode.None, [.. change.Isr.Select(static member => member.BrokerId)], ++_partitionEpoch);
        }
    }
}
