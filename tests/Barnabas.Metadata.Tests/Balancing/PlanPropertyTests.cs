using Barnabas.Metadata.Balancing;

namespace Barnabas.Metadata.Tests.Balancing;

/// <summary>What holds for every plan, on generated clusters with unequal racks, tight disks and brokers that are down.</summary>
public sealed class PlanPropertyTests
{
    private static IEnumerable<int> Seeds => Enumerable.Range(0, Tier.Choose(1500, 5000, 50_000));

    [Fact]
    public void Spread_over_racks_gets_worse_only_if_an_order_needs_it_and_with_a_warning() => ForEachPlan(static trial =>
    {
        foreach (PartitionSnapshot old in trial.Before.Partitions.Values.Where(p => !trial.IsLowered(p)))
        {
            bool isWarned = trial.Goals.DrainedBroker is not null && trial.Plan.Notes.Any(note => note.Partition == old.Name);
            bool isNeeded = isWarned && !trial.CouldTake(old).Any(broker => broker.Rack == trial.DrainedRack);
            Assert.True(isNeeded || KeepsSpread(trial.Before, trial.After, old.Name), $"{old.Name} is spread worse.");
        }
    });

    [Fact]
    public void Live_copies_fall_only_to_a_factor_that_was_asked_for() => ForEachPlan(static trial =>
    {
        foreach (PartitionSnapshot old in trial.Before.Partitions.Values)
        {
            PartitionSnapshot now = trial.After.Partitions[old.Name];
            int factor = trial.Goals.Factors.GetValueOrDefault(old.Topic.Name, old.Replicas.Length);
            Assert.InRange(now.Isr.Length, Math.Min(old.Isr.Length, factor), int.MaxValue);
            Assert.Contains(now.Replicas.Length, (int[])[old.Replicas.Length, factor]);
            Assert.Distinct(now.Replicas);
        }
    });

    [Fact]
    public void Disk_passes_the_limit_only_by_an_order_and_with_a_warning() => ForEachPlan(static trial =>
    {
        foreach (int id in Overfilled(trial.Before, trial.After))
        {
            Assert.True(trial.IsOrder, $"Broker {id} is filled beyond the limit.");
            Assert.Contains(trial.Plan.Notes, note => note.Text.Contains($"of broker {id} becomes"));
            DiskSnapshot disk = trial.After.Brokers[id].Disks[0];
            Assert.InRange(disk.FreeBytes, Math.Min(disk.TotalBytes / 20, Sketch.GiB), long.MaxValue);
        }
    });

    [Fact]
    public void Drain_leaves_no_partition_behind_that_has_a_leader_and_a_place() => ForEachPlan(static trial =>
    {
        var left = trial.After.Partitions.Values.Where(p => p.Leader >= 0 && p.Replicas.Any(id => id == trial.Goals.DrainedBroker));
        Assert.All(left, partition => Assert.Empty(trial.CouldTake(partition)));
    });

    [Fact]
    public void Second_plan_is_empty() =>
        ForEachPlan(static trial => Assert.Empty(Planner.Plan(trial.After, trial.Goals).Moves));

    [Fact]
    public void Partition_is_moved_as_asked_or_reported() => ForEachPlan(static trial =>
    {
        foreach (PartitionSnapshot now in trial.After.Partitions.Values)
        {
            bool isLeft = now.Replicas.Any(id => id == trial.Goals.DrainedBroker || trial.Goals.Lost.Contains(id))
                || now.Replicas.Length != trial.Goals.Factors.GetValueOrDefault(now.Topic.Name, now.Replicas.Length);
            Assert.Equal(isLeft, trial.Plan.Refusals.Any(refusal => refusal.Partition == now.Name));
        }
    });

    [Fact]
    public void No_follower_leads_two_partitions_of_a_topic_fewer_than_the_leader() => ForEachPlan(static trial =>
    {
        if (trial.Goals.UpTo < Goal.Leaders || trial.After.MissingBrokers().Length > 0 || trial.IsWritten)
        {
            return;
        }

        foreach (var topic in trial.After.Partitions.Values.GroupBy(static p => p.Topic.Name))
        {
            int Led(int id) => topic.Count(p => p.Replicas[0] == id);
            Assert.All(topic, p => Assert.InRange(Led(p.Replicas[0]) - p.Isr.Min(Led), int.MinValue, 1));
        }
    });

    /// <summary>The work may be interrupted after any step, and a rack may fail during it.</summary>
    [Fact]
    [Slow]
    public void No_step_on_the_way_makes_things_worse() => Assert.All(Seeds, static seed =>
    {
        var (sketch, goals) = Generate(seed);
        ClusterSnapshot first = sketch.Snapshot();
        var executor = new Executor();
        Round round;
        int rounds = 0;
        do
        {
            round = executor.Decide(sketch.Snapshot(), goals, ++rounds);
            round.Ended.ForEach(executor.Moves.OnCleanedUp);
            round.Starts.ForEach(step => sketch.Move(step.Partition, step.To));
            ClusterSnapshot now = sketch.Snapshot();
            Assert.InRange(rounds, 1, 200);
            if (goals.UpTo > Goal.Factor)
            {
                Assert.Empty(Overfilled(first, now));
                Assert.All(round.Starts, step => Assert.True(KeepsSpread(first, now, step.Partition), step.Route));
            }
        }
        while (round.IsBusy);
    });

    private static void ForEachPlan(Action<Trial> check) => Assert.All(Seeds, seed =>
    {
        var (sketch, goals) = Generate(seed);
        ClusterSnapshot before = sketch.Snapshot();
        BalancePlan plan = sketch.Follow(goals);
        check(new Trial(goals, before, plan, sketch.Snapshot()));
    });

    /// <summary>Whether as many copies as before survive the loss of the fullest rack, of the two fullest, and so on.</summary>
    private static bool KeepsSpread(ClusterSnapshot before, ClusterSnapshot after, PartitionName name)
    {
        return Enumerable.Range(1, 4).All(racks => Survivors(after, racks) >= Survivors(before, racks));

        int Survivors(ClusterSnapshot cluster, int racks) => cluster.Partitions[name].Replicas.Where(cluster.IsUp)
            .CountBy(id => cluster.Brokers[id].Rack ?? $"{id}").Select(static rack => rack.Value)
            .OrderDescending().Skip(racks).Sum();
    }

    private static IEnumerable<int> Overfilled(ClusterSnapshot before, ClusterSnapshot after) =>
        from broker in after.Brokers.Values
        from disk in broker.Disks
        where disk.FreeBytes < before.Brokers[broker.Id].Disks[0].FreeBytes
        where (disk.TotalBytes - disk.FreeBytes) * 100 > disk.TotalBytes * 85
        select broker.Id;

    private static (Sketch Sketch, Goals Goals) Generate(int seed)
    {
        var random = new Random(seed);
        int[] ids = [.. Enumerable.Range(0, random.Next(3, 10))];
        int racks = random.Next(5);
        var sketch = new Sketch(Array.ConvertAll(ids, _ => racks == 0 ? null : $"r{random.Next(racks)}"));
        int[] old = ids[..^random.Next(3)];
        for (int topic = random.Next(1, 4); topic > 0; topic--)
        {
            int factor = random.Next(1, 6);
            long unit = random.Next(3) == 0 ? 1000 : Sketch.GiB / 2;
            for (int index = random.Next(8); index >= 0; index--)
            {
                sketch.Add($"t{topic}", index, random.Next(20) * unit, [.. old.OrderBy(_ => random.Next()).Take(factor)]);
            }
        }

        foreach (int id in ids)
        {
            long used = sketch.Partitions.Values.Where(p => p.Replicas.Contains(id)).Sum(static p => p.Bytes);
            sketch.Capacities[id] = Math.Max(used * 100 / random.Next(40, 99), random.Next(1, 30) * Sketch.GiB);
        }

        int rate = random.Next(3) == 0 ? 1 << 20 : 0;
        sketch.Change(p => p with
        {
            BytesPerSecond = random.Next(4) * rate,
            Isr = p.Isr.Length > 1 && random.Next(40) == 0 ? p.Isr[..^1] : p.Isr,
        });
        sketch.Down.UnionWith(ids.Where(_ => random.Next(8) == 0));
        Goals goals = random.Next(6) switch
        {
            0 => new Goals(Goal.Factor) { DrainedBroker = random.Next(ids.Length) },
            1 => new Goals(Goal.Factor) { Factors = new Dictionary<string, int> { ["t1"] = random.Next(1, 6) } },
            2 => new Goals(Goal.Room) { Lost = [.. sketch.Down] },
            3 => new Goals(),
            _ => new Goals { Lost = [.. sketch.Down] },
        };
        return (sketch, goals);
    }

    private sealed record Trial(Goals Goals, ClusterSnapshot Before, BalancePlan Plan, ClusterSnapshot After)
    {
        public bool IsOrder => Goals.UpTo == Goal.Factor;

        public bool IsWritten => Before.Partitions.Values.Any(static p => p.BytesPerSecond > 0);

        public string? DrainedRack => Before.Brokers[Goals.DrainedBroker!.Value].Rack;

        /// <summary>The further brokers that would keep a twentieth of their disks free, even after the plan.</summary>
        public IEnumerable<BrokerSnapshot> CouldTake(PartitionSnapshot partition) =>
            from broker in After.Brokers.Values
            where !partition.Replicas.Contains(broker.Id)
            from disk in broker.Disks
            where disk.FreeBytes - (partition.Bytes * (IsWritten ? 1.1 : 1)) >= disk.TotalBytes / 20
            select broker;

        public bool IsLowered(PartitionSnapshot partition) =>
            Goals.Factors.GetValueOrDefault(partition.Topic.Name, int.MaxValue) < partition.Replicas.Length;
    }
}
