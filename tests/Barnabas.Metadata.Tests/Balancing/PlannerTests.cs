using Barnabas.Metadata.Balancing;

namespace Barnabas.Metadata.Tests.Balancing;

public sealed class PlannerTests
{
    private const long GiB = Sketch.GiB;

    [Fact]
    public void Plans_are_as_good_as_an_exhaustive_search_and_a_second_one_is_empty() =>
        Assert.All(Enumerable.Range(0, Tier.Choose(500, 3000, 30_000)), CompareWithSearch);

    [Fact]
    public void Fourth_broker_is_filled_with_little_more_than_its_share()
    {
        List<double> ratios = [];
        for (int seed = 0; seed < 30; seed++)
        {
            Sketch sketch = Grown(new Random(seed), old: 3, added: 1, topics: 10, partitions: 12, factor: 1 + (seed % 3));
            BalancePlan plan = sketch.Follow(new Goals());
            double share = plan.Brokers.Average(static broker => broker.After.Bytes);
            Assert.All(plan.Brokers, broker => Assert.InRange(broker.After.Bytes / share, 0.9, 1.1));
            ratios.Add(plan.Bytes / share);
        }

        TestContext.Current.TestOutputHelper!.WriteLine($"Copied {ratios.Min():F3} to {ratios.Max():F3} of a broker's share, {ratios.Average():F3} on average.");
        Assert.InRange(ratios.Max(), 0.9, 1.1);
    }

    [Fact]
    public void Plan_for_a_large_cluster_allocates_two_kilobytes_a_partition()
    {
        int topics = Tier.Choose(20, 100, 1000);
        ClusterSnapshot cluster = Grown(new Random(1), old: 24, added: 6, topics, partitions: 100, factor: 3).Snapshot();
        long allocated = GC.GetAllocatedBytesForCurrentThread();
        TimeSpan cpu = Environment.CpuUsage.TotalTime;
        BalancePlan plan = Planner.Plan(cluster, new Goals());
        cpu = Environment.CpuUsage.TotalTime - cpu;
        allocated = GC.GetAllocatedBytesForCurrentThread() - allocated;
        TestContext.Current.TestOutputHelper!.WriteLine($"{plan.Moves.Count} moves, {cpu.TotalSeconds:F2} s of CPU, {allocated / 1_000_000} MB.");
        Assert.InRange(allocated / cluster.Partitions.Count, 0, 2000);
        Assert.All(plan.Brokers, broker => Assert.InRange(broker.After.Replicas, topics * 9, topics * 11));
    }

    [Fact]
    public void Impossible_goals_name_the_partition_and_the_reason()
    {
        var drain = new Goals(Goal.Factor) { DrainedBroker = 0 };
        var lower = new Goals(Goal.Factor) { Factors = new Dictionary<string, int> { ["a"] = 1 } };
        Refused("a-0 needs 2 brokers", new Sketch(2).Add("a", 0, GiB, 0, 1), drain);
        Refused("a-0 needs 5 GiB", new Sketch(2) { Capacities = { [1] = GiB } }.Add("a", 0, 5 * GiB, 0), drain);
        Refused("a-0 has no leader", new Sketch(2) { Down = { 0 } }.Add("a", 0, GiB, 0), drain);
        Refused("Broker 1 has no rack", new Sketch("x", null).Add("a", 0, GiB, 0), new Goals());
        Refused("tiered", new Sketch(2).Add("a", 0, GiB, 0).Change(static p => p with { Topic = p.Topic with { IsTiered = true } }), drain);
        Refused("min.insync.replicas of 2", new Sketch(2).Add("a", 0, 1, 0, 1).Change(static p => p with { Topic = new("a", 2) }), lower);

        static void Refused(string reason, Sketch sketch, Goals goals)
        {
            BalancePlan plan = sketch.Follow(goals);
            Assert.Contains(reason, $"{Assert.Single(plan.Refusals)}");
            Assert.Empty(plan.Moves);
        }
    }

    [Fact]
    public void Lower_factor_drops_the_replica_that_is_out_of_sync()
    {
        var sketch = new Sketch(3).Add("a", 0, GiB, 0, 1, 2).Change(static p => p with { Isr = [0, 1] });
        Assert.Equal([0, 1], sketch.Follow(new Goals { Factors = new Dictionary<string, int> { ["a"] = 2 } }).Moves[0].Target);
    }

    [Fact]
    public void Full_disk_is_relieved_except_of_excluded_topics()
    {
        var sketch = new Sketch(2) { Capacities = { [0] = 100 * GiB } }.Add("audit", 0, 80 * GiB, 0).Add("b", 0, 10 * GiB, 0);
        PlannedMove move = Assert.Single(sketch.Follow(new Goals(Goal.Room) { IsExcluded = Goals.Exclusion("x, au.*") }).Moves);
        Assert.Equal(("b", Goal.Room), (move.Partition.Topic.Name, move.Goal));
    }

    [Fact]
    public void Large_replicas_are_swapped_if_no_move_helps()
    {
        var sketch = new Sketch(2).Add("a", 0, 100 * GiB, 0).Add("b", 0, 100 * GiB, 0).Add("c", 0, 50 * GiB, 1).Add("d", 0, 50 * GiB, 1);
        Assert.All(sketch.Follow(new Goals()).Brokers, static broker => Assert.Equal(150 * GiB, broker.After.Bytes));
    }

    [Fact]
    public void Busy_leaders_are_spread_without_copying()
    {
        var sketch = new Sketch(2).Add("a", 0, GiB, 0, 1).Add("a", 1, GiB, 0, 1).Add("a", 2, GiB, 1, 0).Add("a", 3, GiB, 1, 0);
        BalancePlan plan = sketch.Change(static p => p with { BytesPerSecond = p.Index < 2 ? 10 << 20 : 0 }).Follow(new Goals());
        Assert.Equal(0, plan.Bytes);
        Assert.Equal(4, sketch.Partitions.Values.DistinctBy(static p => (p.Replicas[0], p.BytesPerSecond)).Count());
    }

    /// <summary>Topics whose sizes differ by up to thirty times, placed in turn on the old brokers.</summary>
    private static Sketch Grown(Random random, int old, int added, int topics, int partitions, int factor)
    {
        var sketch = new Sketch(old + added);
        for (int topic = 0; topic < topics; topic++)
        {
            double bytes = Math.Pow(30, random.NextDouble()) * GiB / 4;
            for (int index = 0; index < partitions; index++)
            {
                int[] replicas = [.. Enumerable.Range(topic + index, factor).Select(n => n % old)];
                sketch.Add($"t{topic}", index, (long)(bytes * (0.5 + random.NextDouble())), replicas);
            }
        }

        return sketch;
    }

    /// <summary>With enough room the partitions are independent, so trying every set of brokers for each is exhaustive.</summary>
    private static void CompareWithSearch(int seed)
    {
        var random = new Random(seed);
        int[] ids = [.. Enumerable.Range(0, random.Next(2, 8))];
        int rackCount = random.Next(5);
        string?[] racks = Array.ConvertAll(ids, _ => rackCount == 0 ? null : $"r{random.Next(rackCount)}");
        var sketch = new Sketch(racks);
        Array.ForEach(ids, id => sketch.Capacities[id] *= random.Next(1, 3));
        for (int index = random.Next(1, 14); index > 0; index--)
        {
            sketch.Add($"t{random.Next(3)}", index, random.Next(40) * GiB / 4, [.. ids.OrderBy(_ => random.Next()).Take(random.Next(1, 5))]);
        }

        sketch.Change(p => p with { BytesPerSecond = random.Next(3) << 21 }).Down.UnionWith(ids.Where(_ => random.Next(8) == 0));
        var goals = new Goals
        {
            DrainedBroker = random.Next(2) == 0 ? random.Next(ids.Length) : null,
            Lost = [.. sketch.Down],
            Factors = new Dictionary<string, int> { ["t0"] = random.Next(1, 5) },
        };
        ClusterSnapshot before = sketch.Snapshot();
        BalancePlan plan = sketch.Follow(goals);
        int[][] sets = [.. Enumerable.Range(0, 1 << ids.Length).Select(bits => Array.FindAll(ids, id => ((bits >> id) & 1) == 1))];
        foreach (PartitionSnapshot partition in before.Partitions.Values)
        {
            int factor = goals.Factors.GetValueOrDefault(partition.Topic.Name, partition.Replicas.Length);
            int[][] valid = Array.FindAll(sets, set => partition.Leader >= 0 && set.Length == factor
                && !set.Any(id => id == goals.DrainedBroker || sketch.Down.Contains(id)));
            Assert.Equal(valid.Length == 0, plan.Refusals.Any(refusal => refusal.Partition == partition.Name));
            if (valid.Length > 0)
            {
                int[] chosen = sketch.Partitions[partition.Name].Replicas;
                Assert.Contains(valid, set => set.SequenceEqual(chosen.Order()));
                Assert.Equal(valid.Max(RacksOf), RacksOf(chosen));
            }
        }

        Assert.Empty(sketch.Follow(goals).Moves);

        int RacksOf(int[] set) => set.DistinctBy(id => racks[id]).Count();
    }
}
