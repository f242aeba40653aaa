using Barnabas.Metadata.Balancing;

namespace Barnabas.Metadata.Tests.Balancing;

public sealed class GrowthTests
{
    private const long GiB = Sketch.GiB;

    private static readonly Goals Growth = new(Goal.Factor) { Growth = new Dictionary<string, int> { ["orders"] = 3 } };
    private static readonly Goals Drain = new(Goal.Factor) { DrainedBroker = 0 };

    [Fact]
    public void New_replicas_go_to_other_racks_and_nothing_else_changes()
    {
        Sketch sketch = new Sketch(["a", "a", "b", "c"]).Add("orders", 0, GiB, 0).Add("orders", 1, GiB, 0, 1, 2, 3).Add("chosen", 0, GiB, 0);

        PlannedMove move = Assert.Single(sketch.Follow(Growth).Moves);

        Assert.Equal([0, 2, 3], move.Target);
    }

    [Fact]
    public void Disk_that_would_be_nearly_full_gets_no_replica_but_the_others_do()
    {
        Sketch sketch = new Sketch(3).Add("orders", 0, 90 * GiB, 0);
        sketch.Capacities[2] = 100 * GiB;

        BalancePlan plan = sketch.Follow(Growth);

        Assert.Equal([0, 1], Assert.Single(plan.Moves).Target);
        Assert.Contains("gets no further replica", Assert.Single(plan.Refusals).Text);
    }

    [Fact]
    public void Ten_thousand_partitions_grow_a_few_at_a_time_and_throttled()
    {
        var sketch = new Sketch(3);
        for (int index = 0; index < 10_000; index++)
        {
            sketch.Add("orders", index, 1 << 20, 0);
        }

        Round round = new Executor().Decide(sketch.Snapshot(), Growth, nowMs: 0);

        Assert.Equal((20, 10_000), (round.Starts.Count, round.PartitionsLeft));
        Assert.All(round.Starts, static step => Assert.Equal((true, 2), (step.IsGrowth, step.Followers.Length)));
        Assert.Contains(new RateEntry("", Throttles.FollowerRate, Goals.DefaultThrottle), round.RatesToSet);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Growth_alone_goes_on_while_only_some_brokers_have_a_rack(bool evensOut)
    {
        Sketch sketch = new Sketch([null, "b", "c"]).Add("orders", 0, GiB, 0).Add("chosen", 0, GiB, 0).Add("chosen", 1, GiB, 0);

        BalancePlan plan = sketch.Follow(evensOut ? Growth with { UpTo = Goal.Leaders } : Growth);

        Assert.Equal([0, 1, 2], Assert.Single(plan.Moves).Target);
        Assert.Contains("has no rack", Assert.Single(plan.Refusals).Text);
    }

    [Theory]
    [InlineData(0, 1)]
    [InlineData(0, 1, 2)]
    public void Drain_lowers_only_a_default_factor_to_the_remaining_brokers(params int[] replicas)
    {
        Sketch sketch = Marked(new Sketch(replicas.Length).Add("orders", 0, GiB, replicas)).Add("chosen", 0, GiB, replicas);

        BalancePlan plan = sketch.Follow(Drain);

        PlannedMove move = Assert.Single(plan.Moves);
        Assert.Equal(replicas[1..], move.Target);
        Assert.Equal(Goal.Drain, move.Goal);
        Assert.StartsWith("orders-0 keeps only", $"{Assert.Single(plan.Notes)}");
        Assert.StartsWith("chosen-0 needs", $"{Assert.Single(plan.Refusals)}");
    }

    [Fact]
    public void Drain_keeps_a_default_factor_while_a_broker_is_only_down()
    {
        Sketch sketch = Marked(new Sketch(3).Add("orders", 0, GiB, 0, 1));
        sketch.Down.Add(2);

        Assert.True(sketch.Follow(Drain).IsImpossible);
    }

    [Fact]
    public void Growth_waits_for_a_command()
    {
        ClusterSnapshot cluster = new Sketch(3).Add("orders", 0, GiB, 0).Snapshot() with { Journal = [new CommandEntry(1)] };

        Assert.Empty(Planner.Plan(cluster, new Autopilot().GoalsFor(cluster, Growth, healAfterMs: -1, nowMs: 0)).Moves);
    }

    private static Sketch Marked(Sketch sketch) => sketch.Change(static p => p with { Topic = p.Topic with { HasDefaultFactor = true } });
}
