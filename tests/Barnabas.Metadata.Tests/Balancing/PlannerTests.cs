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

    /// <summary>From the second tier on, these are 100,000 replicas.</summary>
    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    [InlineData(3)]
    public void Hundred_brokers_are_evened_out_by_one_plan(int racks)
    {
        Sketch sketch = Grown(new Random(1), old: 80, added: 20, Tier.Choose(20, 334, 334), partitions: 100, factor: 3, racks);
        ClusterSnapshot cluster = sketch.Snapshot();
        TimeSpan cpu = Enumerable.Range(0, Tier.Choose(1, 1, 5)).Min(_ =>
        {
            TimeSpan before = Environment.CpuUsage.TotalTime;
            Planner.Plan(cluster, new Goals());
            return Environment.CpuUsage.TotalTime - before;
        });
        BalancePlan plan = sketch.Follow(new Goals());
        TestContext.Current.TestOutputHelper!.WriteLine($"{racks} racks: {plan.Moves.Count} moves, {cpu.TotalSeconds:F3} s of CPU.");
        double leaders = plan.Brokers.Average(static broker => broker.After.Leaders);
        Assert.All(plan.Brokers, broker => Assert.InRange(broker.After.Leaders / leaders, 0.75, 1.25));
        Assert.Empty(sketch.Follow(new Goals()).Moves);
    }

    [Fact]
    public void Leaders_of_each_topic_are_spread()
    {
        var sketch = new Sketch(3);
        for (int index = 0; index < 60; index++)
        {
            sketch.Add(index < 48 ? "archive" : "orders", index, 0, 0, 1, 2);
        }

        sketch.Follow(new Goals());
        var leaders = sketch.Partitions.Values.CountBy(static p => (p.Topic.Name, p.Replicas[0]));
        Assert.Equal([4, 4, 4, 16, 16, 16], leaders.Select(static pair => pair.Value).Order());
    }

    [Fact]
    public void Three_of_four_replicas_in_one_rack_become_two()
    {
        var sketch = new Sketch("a", "a", "b", "b", "b").Add("a", 0, GiB, 0, 2, 3, 4);
        Assert.Equal([0, 2, 3, 1], Assert.Single(sketch.Follow(new Goals(Goal.Room)).Moves).Target);
    }

    [Fact]
    public void Scarce_room_heals_the_partition_with_the_fewest_copies()
    {
        var sketch = new Sketch(4) { Down = { 3 }, Capacities = { [1] = 11 * GiB, [2] = 20 * GiB } };
        sketch.Add("large", 0, 9 * GiB, 0, 1, 3).Add("lonely", 0, (8 * GiB) + 1, 0, 3);
        BalancePlan plan = sketch.Follow(new Goals(Goal.Room) { Lost = [3] });
        Assert.Equal("lonely", Assert.Single(plan.Moves).Partition.Topic.Name);
        Assert.Contains("large-0 is not healed", $"{Assert.Single(plan.Refusals)}");
    }

    [Fact]
    public void Drain_passes_the_limit_only_if_no_other_disk_has_room()
    {
        var sketch = new Sketch(3) { Capacities = { [1] = 10 * GiB, [2] = 100 * GiB } };
        sketch.Add("a", 0, 9 * GiB, 0).Add("a", 1, 9 * GiB, 0).Add("b", 0, 70 * GiB, 2);
        BalancePlan plan = sketch.Follow(new Goals(Goal.Factor) { DrainedBroker = 0 });
        Assert.Equal([2, 1], plan.Moves.Select(static move => move.Target[0]));
        Assert.Contains("of broker 1 becomes 90 % full", Assert.Single(plan.Notes).Text);
    }

    /// <summary>The small partition has fewer copies, and would take the only disk that the large one fits into.</summary>
    [Fact]
    public void Drain_that_fits_only_with_the_largest_partition_first_is_planned_in_full()
    {
        var sketch = new Sketch(4) { Capacities = { [1] = 10 * GiB, [2] = 5 * GiB, [3] = 9 * GiB } };
        sketch.Add("large", 0, 8 * GiB, 0, 3).Add("small", 0, 3 * GiB, 0);
        Assert.Empty(sketch.Follow(new Goals(Goal.Factor) { DrainedBroker = 0 }).Refusals);
    }

    [Theory]
    [InlineData(2, 0, true)]
    [InlineData(2, 10, false)]
    [InlineData(7, 10, true)]
    [InlineData(50, 1000, true)]
    public void Order_leaves_a_large_disk_room_for_its_writes(long leftGiB, long mebibytesPerSecond, bool fits)
    {
        ClusterSnapshot cluster = new Sketch(2) { Capacities = { [1] = 1000 * GiB } }
            .Add("a", 0, 100 * GiB, 0).Add("busy", 0, (900 - leftGiB) * GiB, 1)
            .Change(p => p with { BytesPerSecond = p.Topic.Name == "busy" ? mebibytesPerSecond << 20 : 0 }).Snapshot();
        Goals[] orders =
        [
            new Goals(Goal.Factor) { DrainedBroker = 0 },
            new Goals(Goal.Factor) { Factors = new Dictionary<string, int> { ["a"] = 2 } },
        ];
        Assert.All(orders, order => Assert.Equal(fits, !Planner.Plan(cluster, order).IsImpossible));
        PartitionSnapshot moved = cluster.Partitions[new PartitionName("a", 0)];
        Assert.Equal(fits, new DiskRoom(cluster).Fits(cluster.Brokers[1].Disks[0], moved, Goal.Drain));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Drain_crowds_a_rack_with_a_warning_while_its_own_is_full_or_down_and_balancing_repairs_that(bool isDown)
    {
        var sketch = new Sketch("a", "a", "b", "b") { Capacities = { [1] = GiB } }.Add("a", 0, GiB, 0, 2).Add("b", 0, 1, 1, 3);
        sketch.Down.UnionWith(isDown ? [1] : []);
        var drain = new Goals(Goal.Factor) { DrainedBroker = 0 };
        BalancePlan plan = sketch.Follow(drain);
        Assert.Equal([3, 2], Assert.Single(plan.Moves).Target);
        Assert.Matches("a-0 gets a further replica in rack b.*balance --execute", $"{Assert.Single(plan.Notes)}");

        sketch.Down.Clear();
        sketch.Capacities[1] = 10 * GiB;
        Assert.Contains(1, Assert.Single(sketch.Follow(drain with { UpTo = Goal.Room }).Moves).Target);
    }

    [Fact]
    public void Last_broker_of_a_rack_is_drained_with_a_warning()
    {
        BalancePlan plan = new Sketch("a", "b", "b").Add("a", 0, GiB, 0, 1).Follow(new Goals(Goal.Factor) { DrainedBroker = 0 });
        Assert.Equal([2, 1], Assert.Single(plan.Moves).Target);
        Assert.Contains("a further replica in rack b", Assert.Single(plan.Notes).Text);
    }

    /// <summary>Broker 1 has returned with an empty disk, of which it will need 60 %.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Room_that_a_replica_needs_to_catch_up_is_not_given_away(bool hasLog)
    {
        ClusterSnapshot cluster = new Sketch(3) { Down = { 2 }, Capacities = { [1] = 100 * GiB } }
            .Add("refilled", 0, 60 * GiB, 0).Add("lost", 0, 50 * GiB, 0, 2).Snapshot();
        var partitions = cluster.Partitions.ToDictionary();
        PartitionSnapshot refilled = partitions[new PartitionName("refilled", 0)];
        LogSnapshot[] copy = hasLog ? [new LogSnapshot(cluster.Brokers[1].Disks[0], 0)] : [];
        partitions[refilled.Name] = refilled with { Replicas = [0, 1], Logs = [.. refilled.Logs, .. copy] };

        BalancePlan plan = Planner.Plan(cluster with { Partitions = partitions }, new Goals(Goal.Room) { Lost = [2] });

        Assert.Empty(plan.Moves);
        Assert.Contains("lost-0 is not healed", $"{Assert.Single(plan.Refusals)}");
    }

    [Fact]
    public void Drain_of_a_directory_says_that_the_other_one_lacks_room()
    {
        ClusterSnapshot cluster = new Sketch(1).Add("a", 0, 9 * GiB, 0).Snapshot();
        BrokerSnapshot broker = cluster.Brokers[0];
        broker = broker with { Disks = [.. broker.Disks, new DiskSnapshot(0, "/small", 9 * GiB, 9 * GiB)] };
        cluster = cluster with { Brokers = new Dictionary<int, BrokerSnapshot> { [0] = broker } };
        BalancePlan plan = Planner.Plan(cluster, new Goals(Goal.Factor) { DrainedBroker = 0, DrainedDirectory = "/data" });
        Assert.Contains("needs 9 GiB", Assert.Single(plan.Refusals).Text);
    }

    [Fact]
    public void Impossible_goals_name_the_partition_and_the_reason()
    {
        var drain = new Goals(Goal.Factor) { DrainedBroker = 0 };
        var lower = new Goals(Goal.Factor) { Factors = new Dictionary<string, int> { ["a"] = 1 } };
        Refused("a-0 needs 2 brokers", new Sketch(2).Add("a", 0, GiB, 0, 1), drain);
        Refused("a-0 needs 5 GiB", new Sketch(2) { Capacities = { [1] = GiB } }.Add("a", 0, 5 * GiB, 0), drain);
        Refused("a-0 needs 3 brokers", new Sketch(2).Add("a", 0, GiB, 0), lower with { Factors = new Dictionary<string, int> { ["a"] = 3 } });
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
    private static Sketch Grown(Random random, int old, int added, int topics, int partitions, int factor, int racks = 0)
    {
        var sketch = new Sketch([.. Enumerable.Range(0, old + added).Select(id => racks == 0 ? null : $"r{id % racks}")]);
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
                Assert.Equal(valid.Min(CrowdingOf), CrowdingOf(chosen));
            }
        }

        Assert.Empty(sketch.Follow(goals).Moves);

        int CrowdingOf(int[] set) => set.CountBy(id => racks[id] ?? "").Sum(static rack => rack.Value * rack.Value);
    }
}
