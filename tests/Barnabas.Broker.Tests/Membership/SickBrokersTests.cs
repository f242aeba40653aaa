using System.Collections.Immutable;
using Barnabas.Broker.Metadata;
using Barnabas.Broker.Sickness;
using Barnabas.Metadata.Control.Cluster;
using Barnabas.Metadata.Features;
using Barnabas.Metadata.Images;
using Barnabas.Metadata.Sickness;
using Barnabas.Protocol.Wire;
using Barnabas.Raft.Quorum;

namespace Barnabas.Broker.Tests.Membership;

/// <summary>The controller's verdicts on three brokers, and its resignation.</summary>
public sealed class SickBrokersTests
{
    private static readonly Vitals Well = new(IntervalMs: 500, WriteMs: 0, FlushMs: 5, PauseMs: 1);
    private static readonly Vitals Slow = Well with { WriteMs = 100 };

    private readonly BrokerSessions _sessions = new(timeoutMs: 9000);
    private readonly SickBrokers _brokers;
    private readonly ClusterImage _cluster = ClusterImage.Empty with
    {
        Brokers = Enumerable.Range(1, 3).ToImmutableSortedDictionary(static id => id, static id => new BrokerRegistration(
            id, id, Guid.Empty, [], ImmutableSortedDictionary<string, VersionRange>.Empty, null, false, false, false, [], null)),
    };

    private long _now;

    public SickBrokersTests()
    {
        _brokers = new SickBrokers(_sessions);
        Run(3, Well, Well, Well);
    }

    [Fact]
    public void A_slow_broker_is_sick_once_that_is_confirmed_and_until_its_probation_ends()
    {
        Run(2, Well, Well, Slow);
        Assert.Empty(_brokers.All);
        Run(1, Well, Well, Slow);
        Assert.Equal("its disk took 100 ms for a write", Assert.Single(_brokers.All).Evidence);

        Run(9, Well, Well, Well);
        Assert.True(Assert.Single(_brokers.All).IsRecovering);
        Run(1, Well, Well, Well);
        Assert.Empty(_brokers.All);
    }

    [Theory]
    [InlineData(15, 79_000)]
    [InlineData(240, 9000)]
    public void The_probation_grows_only_if_the_symptom_returns_soon(int wellSeconds, int leftMs)
    {
        for (int relapse = 0; relapse < 4; relapse++)
        {
            while (_brokers.IsSick(3))
            {
                Run(1, Well, Well, Well);
            }

            Run(wellSeconds, Well, Well, Well);
            Run(3, Well, Well, Slow);
        }

        Run(1, Well, Well, Well);
        Assert.Equal(leftMs, Assert.Single(_brokers.All).ProbationLeftMs);
    }

    [Theory]
    [InlineData(150, 5, false, true)]
    [InlineData(150, 150, false, false)]
    [InlineData(150, 60, false, false)]
    [InlineData(30, 1, false, false)]
    [InlineData(400, 5, true, false)]
    [InlineData(2000, 5, true, true)]
    public void Slow_flushes_make_a_broker_sick_unless_the_others_are_slow_too_or_it_compacts(
        int ownMs, int othersMs, bool isCompacting, bool isSick)
    {
        var signs = new VitalSigns(heartbeatIntervalMs: 500);
        Vitals other = Well with { FlushMs = othersMs };

        for (int second = 0; second < 12; second++)
        {
            Run(1, other, other, signs.Sample(_now, signs.WaitMs, writeMs: 0, ownMs, isCompacting));
        }

        Assert.Equal(isSick ? [(3, Symptom.SlowFlushes)] : [], _brokers.All.Select(static sick => (sick.Id, sick.Symptom)));
    }

    [Theory]
    [InlineData(1300, 20, 20, false)]
    [InlineData(500, 8, 1, false)]
    [InlineData(4000, 20, Vitals.Unknown, false)]
    [InlineData(100, 25, 5, true)]
    [InlineData(1300, 200, 20, true)]
    [InlineData(4000, 4000, Vitals.Unknown, true)]
    public void Slow_flushes_make_a_broker_sick_only_if_its_disk_completes_syncs_slowly(int ownMs, int stepMs, int othersMs, bool isSick)
    {
        var signs = new VitalSigns(heartbeatIntervalMs: 500);
        Vitals other = Well with { FlushMs = othersMs };

        for (int second = 0; second < 12; second++)
        {
            Vitals own = signs.Sample(_now, signs.WaitMs, writeMs: 0, ownMs, syncStepMs: stepMs);
            Run(1, other, other, SicknessField.VitalsIn(SicknessField.With(null, own)));
        }

        Assert.Equal(isSick, _brokers.IsSick(3));
    }

    [Fact]
    public void A_broker_that_sends_no_step_is_judged_by_its_flushes()
    {
        var field = SicknessField.With(null, Well with { FlushMs = 150, SyncStepMs = 1 })[0];

        Run(3, Well, Well, SicknessField.VitalsIn([new RawTaggedField(field.Tag, field.Data[..^sizeof(int)])]));

        Assert.True(_brokers.IsSick(3));
    }

    [Fact]
    public void A_broker_is_suspected_before_the_verdict_but_not_if_all_are_as_slow()
    {
        Run(5, Slow, Slow, Slow);
        Assert.False(_brokers.IsSuspected(3));

        Run(1, Well, Well, Slow);
        Assert.Equal((true, false), (_brokers.IsSuspected(3), _brokers.IsSick(3)));
    }

    [Fact]
    public void Nobody_is_sick_if_most_brokers_slow_down_one_after_the_other()
    {
        Run(1, Well, Well, Slow);
        Run(30, Well, Slow, Slow);
        Assert.Empty(_brokers.All);
    }

    [Fact]
    public void A_broker_is_compared_with_idle_ones_only_if_it_hangs()
    {
        Vitals idle = Well with { WriteMs = Vitals.Unknown };
        Run(30, idle, idle, Slow);
        Assert.Empty(_brokers.All);
        Run(3, idle, idle, Well with { WriteMs = 2000 });
        Assert.Equal(3, Assert.Single(_brokers.All).Id);
    }

    [Fact]
    public void A_silent_broker_is_sick_but_not_a_silent_majority()
    {
        Run(5, Well, null, null);
        Assert.Empty(_brokers.All);
        Run(1, Well, Well, Well);
        Run(2, Well, Well, null);
        Assert.Equal(Symptom.Silent, Assert.Single(_brokers.All).Symptom);
    }

    [Fact]
    public void Silence_does_not_count_while_the_controller_is_paused_or_within_a_longer_interval()
    {
        _now += 5000;
        Run(2, Well, Well, null);
        Run(1, Well, Well, Well with { IntervalMs = 2000 });
        Run(7, Well, Well, null);
        Assert.Empty(_brokers.All);
    }

    [Fact]
    public void A_sick_controller_resigns_once_and_only_to_a_majority_that_follows()
    {
        SickBroker[] sick = [new(1, 1, Symptom.Starved, 100)];
        var resignation = new Resignation(nodeId: 1, isBroker: true);
        Assert.Null(resignation.TakeReason([], Quorum(thirdFetchedMs: 9500), 0, wallClockMs: 10_000));
        Assert.Null(resignation.TakeReason(sick, Quorum(thirdFetchedMs: 5000), 0, wallClockMs: 10_000));
        Assert.Contains("CPU", resignation.TakeReason(sick, Quorum(thirdFetchedMs: 9500), 0, wallClockMs: 10_000));
        Assert.Null(resignation.TakeReason(sick, Quorum(thirdFetchedMs: 9500), 1000, wallClockMs: 10_000));
    }

    [Theory]
    [InlineData(2, true)]
    [InlineData(200, false)]
    public void A_dedicated_controller_resigns_if_its_disk_has_become_slow(int firstFlushMs, bool resigns)
    {
        var resignation = new Resignation(nodeId: 1, isBroker: false);
        foreach (int flushMs in Enumerable.Repeat(200, 8).Prepend(firstFlushMs))
        {
            resignation.OnFlushed(flushMs);
        }

        Assert.Equal(resigns, resignation.TakeReason([], Quorum(thirdFetchedMs: 9500), 0, wallClockMs: 10_000) is not null);
    }

    private static QuorumDescription Quorum(long thirdFetchedMs) => new(
        new LeaderAndEpoch(1, 1),
        0,
        [.. Enumerable.Range(1, 3).Select(id => new QuorumDescription.Replica(id, Guid.Empty, 0, id == 3 ? thirdFetchedMs : 9900, 0))],
        []);

    /// <summary>Each second has one review, and one heartbeat of each broker that has vitals.</summary>
    private void Run(int seconds, params Vitals?[] vitals)
    {
        for (int second = 0; second < seconds; second++)
        {
            _now += 1000;
            foreach (BrokerRegistration broker in _cluster.Brokers.Values.Where(broker => vitals[broker.Id - 1] is not null))
            {
                _sessions.Touch(broker.Id, _now);
                _brokers.OnHeartbeat(broker, vitals[broker.Id - 1], isExpected: true);
            }

            _brokers.Review(_cluster, localId: null, _now);
        }
    }
}
