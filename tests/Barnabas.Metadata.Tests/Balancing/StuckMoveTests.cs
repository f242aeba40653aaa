using Barnabas.Metadata.Balancing;

namespace Barnabas.Metadata.Tests.Balancing;

/// <summary>A move that never ends is reported and holds up nothing, whoever has started it.</summary>
public sealed class StuckMoveTests
{
    private const long Later = MoveTrend.StallMs + 1000;

    private static readonly Goals Drain = new(Goal.Factor) { DrainedBroker = 1 };

    private readonly Executor _executor = new();

    [Fact]
    public void Foreign_move_to_a_dead_broker_is_refused_soon_while_the_others_move()
    {
        var sketch = new Sketch(4) { Down = { 3 } }.Add("a", 0, 1000, 1).Add("b", 0, 1000, 1);
        ClusterSnapshot cluster = Moving(sketch, to: 3);
        Round first = _executor.Decide(cluster, Drain, 0);
        Assert.Equal("b", Assert.Single(first.Starts).Partition.Topic);
        Assert.Equal("a-0 waits for somebody else's move to 3", $"{Assert.Single(first.Waits)}");

        Round later = _executor.Decide(cluster, Drain, 10_000);
        Assert.Matches("a-0 .* cannot end while broker 3 .*--cancel", $"{Assert.Single(later.Refusals)}");
        Assert.False(later.AwaitsOthers);
        Assert.Empty(later.Cancellations);
    }

    [Theory]
    [InlineData(0, true)]
    [InlineData(1, false)]
    public void Foreign_move_is_awaited_for_as_long_as_it_gains(long copied, bool isRefused)
    {
        Sketch sketch = new Sketch(3).Add("a", 0, 1000, 1);
        Assert.True(_executor.Decide(Moving(sketch, to: 2), Drain, 0).AwaitsOthers);
        Round round = _executor.Decide(Moving(sketch, to: 2, copied), Drain, Later);
        Assert.Equal(isRefused, round.Refusals.Exists(static remark => remark.Text.Contains("no progress for ten minutes")));
        Assert.Equal(!isRefused, round.AwaitsOthers);
    }

    [Fact]
    public void Foreign_move_that_is_stuck_stops_neither_evening_out_nor_the_end_of_a_killed_command()
    {
        Sketch sketch = new Sketch(3).Add("a", 0, 1000, 1);
        Enumerable.Range(0, 9).ToList().ForEach(index => sketch.Add("b", index, 1000, 1));
        ClusterSnapshot cluster = Moving(sketch, to: 2) with { Journal = [new CommandEntry(1)] };
        var pilot = new Autopilot();
        Round first = _executor.Decide(cluster, new Goals(), 0);
        Assert.Empty(first.Starts);
        Assert.Empty(pilot.Obsolete(first));

        Assert.Single(pilot.Obsolete(_executor.Decide(cluster, new Goals(Goal.Factor), Later)));
        Assert.NotEmpty(_executor.Decide(cluster, new Goals(), Later).Starts);
    }

    [Fact]
    public void Stalled_moves_free_their_slots()
    {
        var sketch = new Sketch(3) { Capacities = { [0] = 1 } };
        sketch.Add("a", 0, 3 * Sketch.GiB, 1).Add("a", 1, 2 * Sketch.GiB, 1).Add("b", 0, Sketch.GiB, 1);
        Assert.Equal(2, _executor.Decide(sketch.Snapshot(), Drain, 0).Starts.Count);
        Assert.Empty(_executor.Decide(Moving(sketch, to: 2), Drain, 1).Starts);
        Assert.Equal("b", Assert.Single(_executor.Decide(Moving(sketch, to: 2), Drain, Later).Starts).Partition.Topic);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Move_that_loses_its_leader_is_reported_at_once_and_not_awaited_for_ever(bool isCancelling)
    {
        var sketch = new Sketch(3) { Capacities = { [0] = 1 } }.Add("a", 0, 1000, 1);
        Assert.Single(_executor.Decide(sketch.Snapshot(), Drain, 0).Starts);
        sketch.Down.Add(1);
        Goals goals = Drain with { IsCancelling = isCancelling };

        Round round = _executor.Decide(Moving(sketch, to: 2), goals, 1);

        Assert.Contains("has no leader", Assert.Single(round.Refusals).Text);
        Assert.True(round.IsAdvancing);
        Assert.False(_executor.Decide(Moving(sketch, to: 2), goals, Later).IsAdvancing);
    }

    [Fact]
    public void Move_whose_target_was_elected_uncleanly_is_ended_only_if_the_old_broker_is_given_up()
    {
        ClusterSnapshot cluster = new Sketch(3) { Down = { 1 } }.Add("a", 0, 0, 2, 1)
            .Change(static p => p with { Target = [2] }).Snapshot();
        Assert.Empty(_executor.Decide(cluster, new Goals(), 0).Repetitions);
        Assert.Equal([2], Assert.Single(_executor.Decide(cluster, Drain, 1).Repetitions).To);
        Assert.Single(_executor.Decide(cluster, new Goals { Lost = [1] }, 2).Repetitions);
        Assert.Empty(_executor.Decide(cluster, new Goals { Lost = [1], IsExcluded = static _ => true }, 3).Repetitions);
    }

    /// <summary>The cluster while topic a moves from broker 1 to another.</summary>
    private static ClusterSnapshot Moving(Sketch sketch, int to, long copied = 0)
    {
        ClusterSnapshot cluster = sketch.Snapshot();
        var partitions = cluster.Partitions.Values.Select(p => p.Topic.Name != "a" ? p : p with
        {
            Replicas = [to, 1],
            Target = [to],
            Offline = [.. sketch.Down],
            Logs = [.. p.Logs, .. cluster.Brokers[to].Disks.Select(disk => new LogSnapshot(disk, copied))],
        });
        return cluster with { Partitions = partitions.ToDictionary(static p => p.Name) };
    }
}
