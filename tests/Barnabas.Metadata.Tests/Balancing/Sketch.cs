using Barnabas.Metadata.Balancing;

namespace Barnabas.Metadata.Tests.Balancing;

/// <summary>Builds snapshots of clusters whose brokers have the ids 0, 1, 2 and so on, and one disk each.</summary>
internal sealed class Sketch(params string?[] racks)
{
    public const long GiB = 1 << 30;

    public Sketch(int brokers)
        : this(new string?[brokers])
    {
    }

    public long[] Capacities { get; } = [.. racks.Select(static _ => 100_000 * GiB)];

    public HashSet<int> Down { get; } = [];

    public Dictionary<PartitionName, PartitionSnapshot> Partitions { get; } = [];

    public Sketch Add(string topic, int index, long bytes, params int[] replicas)
    {
        var partition = new PartitionSnapshot(new TopicSnapshot(topic), index, replicas, replicas, replicas[0]) { Bytes = bytes };
        Partitions[partition.Name] = partition;
        return this;
    }

    public Sketch Change(Func<PartitionSnapshot, PartitionSnapshot> change)
    {
        Partitions.Values.ToList().ForEach(partition => Partitions[partition.Name] = change(partition));
        return this;
    }

    public ClusterSnapshot Snapshot()
    {
        long[] free = [.. Capacities];
        foreach (PartitionSnapshot partition in Partitions.Values)
        {
            Array.ForEach(partition.Replicas, id => free[id] -= partition.Bytes);
        }

        DiskSnapshot[] disks = [.. Capacities.Select((total, id) => new DiskSnapshot(id, "/data", total, free[id]))];
        var brokers = racks.Select((rack, id) => new BrokerSnapshot(id, rack, !Down.Contains(id), Down.Contains(id) ? [] : [disks[id]]));
        var partitions = Partitions.Values.Select(p => p with
        {
            Isr = [.. p.Isr.Except(Down)],
            Offline = [.. p.Replicas.Intersect(Down)],
            Leader = p.Isr.Except(Down).FirstOrDefault(-1),
            Logs = [.. p.Replicas.Except(Down).Select(id => new LogSnapshot(disks[id], p.Bytes))],
        });
        return new ClusterSnapshot(brokers.ToDictionary(static broker => broker.Id), partitions.ToDictionary(static p => p.Name));
    }

    /// <summary>Makes a plan, and changes the sketch as if it had been carried out.</summary>
    public BalancePlan Follow(Goals goals)
    {
        BalancePlan plan = Planner.Plan(Snapshot(), goals);
        foreach (PlannedMove move in plan.Moves)
        {
            Move(move.Partition.Name, move.Target);
        }

        return plan;
    }

    /// <summary>New replicas are in sync at once, and those that lag go on lagging.</summary>
    public void Move(PartitionName name, int[] target)
    {
        PartitionSnapshot old = Partitions[name];
        Partitions[name] = old with { Replicas = target, Isr = [.. target.Except(old.Replicas.Except(old.Isr))] };
    }
}
