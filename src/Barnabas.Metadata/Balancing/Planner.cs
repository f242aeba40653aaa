namespace Barnabas.Metadata.Balancing;

/// <summary>
/// Turns a snapshot into a plan. Pure: the same snapshot gives the same plan. No move worsens an earlier
/// <see cref="Goal"/>, and the goals are repeated until none gains, so a second plan is empty.
/// </summary>
internal static class Planner
{
    public static BalancePlan Plan(ClusterSnapshot cluster, Goals goals)
    {
        // If room is scarce, it goes to the partitions with the fewest copies.
        BalancePlan plan = Plan(cluster, goals, static p => p.Partition.Isr.Length);
        if (plan.Refusals.Count == 0 || goals.UpTo > Goal.Factor)
        {
            return plan;
        }

        // Going by size alone packs better, and may find room for all of an order.
        BalancePlan packed = Plan(cluster, goals, static _ => 0);
        return packed.Refusals.Count == 0 ? packed : plan;
    }

    /// <summary>Partitions with a lower rank get room first, and among equals the larger ones.</summary>
    private static BalancePlan Plan(ClusterSnapshot cluster, Goals goals, Func<Placement, int> rank)
    {
        var layout = new Layout(cluster, goals);
        BrokerLoad[] before = Loads(layout);
        Remark[] obstacles = CheckRacks(layout);

        // A further copy helps in any rack, and nobody has asked for it who could correct the racks first.
        goals = obstacles is [] ? goals : new Goals(Goal.Factor) { Growth = goals.Growth };
        var replacements = new Replacements(cluster, goals, layout, rank);
        List<Remark> notes = Pursue(cluster, goals, layout, replacements);
        BrokerLoad[] after = Loads(layout);
        PlannedMove[] moves =
        [
            .. layout.Partitions.Where(static p => p.Reason is not null).Select(MoveOf).Where(ChangesAnything)
                .OrderBy(static move => move.Goal).ThenBy(static move => move.Partition.Isr.Length),
        ];
        var brokers = layout.Hosts.Select(host => new BrokerChange(host.Broker, before[host.Index], after[host.Index]));
        return new BalancePlan(moves, [.. brokers])
        {
            Refusals = [.. obstacles, .. replacements.Refusals],
            Deferred = replacements.Deferred,
            Notes = notes,
            BusiestBytes = Busiest(moves),
        };
    }

    private static Remark[] CheckRacks(Layout layout)
    {
        var open = layout.Hosts.Where(static host => host.IsOpen).ToLookup(static host => host.Broker.Rack is null);
        return open.Count < 2
            ? []
            : [new Remark(null, $"Broker {open[true].First().Id} has no rack, but others have. Set broker.rack on all or on none")];
    }

    /// <summary>Changes the layout, and returns the notes.</summary>
    private static List<Remark> Pursue(ClusterSnapshot cluster, Goals goals, Layout layout, Replacements replacements)
    {
        replacements.FindNeeds();
        Repairs? repairs = goals.UpTo >= Goal.Room ? new Repairs(cluster, layout) : null;
        Evening? evening = null;
        Remark? pause = null;
        bool hasGained = true;
        while (hasGained)
        {
            hasGained = replacements.Place() || repairs?.SpreadOverRacks() == true || repairs?.MakeRoom() == true || EvenOut();
        }

        if (evening is not null)
        {
            new LeaderSpread(layout, goals).Run();
        }

        bool isOrder = goals.DrainedBroker is not null || goals.Factors.Count > 0;
        List<Remark> notes = [.. layout.Open.Where(volume => isOrder && volume.IsOverfilled).Select(Overfilled)];
        notes.AddRange(replacements.Warnings);
        notes.AddRange(pause is null ? [] : [pause]);
        notes.AddRange(repairs?.Notes() ?? []);
        notes.AddRange(evening?.Notes() ?? []);
        return notes;

        bool EvenOut()
        {
            if (goals.UpTo > Goal.Room && evening is null)
            {
                pause = ReasonToPause(layout);
                evening = pause is null ? new Evening(layout, goals) : null;
            }

            return evening?.Improve() == true;
        }
    }

    private static Remark Overfilled(Volume volume) => new(
        null,
        $"{volume.Path} of broker {volume.Host.Id} becomes {volume.Percent} % full: "
        + $"the disks that stay below {Volume.MaxPercent} % lack room, or are in the wrong rack");

    /// <summary>A broker that is away may only be restarting, and the means would be wrong without it.</summary>
    private static Remark? ReasonToPause(Layout layout) =>
        Array.Find(layout.Hosts, static h => h.Broker.Disks.Count == 0 && (h.Broker.IsUp || h.Replicas > 0)) is { } host
            ? new Remark(null, $"Nothing is evened out while broker {host.Id} is down or does not respond")
            : null;

    private static PlannedMove MoveOf(Placement placement)
    {
        PartitionSnapshot partition = placement.Partition;
        var copies = placement.Sites.Where(s => s.Disk is not null && s.Disk.Path != partition.LogOn(s.Host.Id)?.Disk.Path);
        int[] target = [.. placement.Sites.Select(static site => site.Host.Id)];
        return new PlannedMove(partition, target, [.. copies.Select(static site => site.Disk!)], placement.Reason!.Value);
    }

    private static bool ChangesAnything(PlannedMove move) =>
        move.Copies.Length > 0
        || !move.Target.SequenceEqual(move.Partition.Replicas)
        || (move.Goal > Goal.Room && move.Target[0] != move.Partition.Leader);

    private static long Busiest(PlannedMove[] moves)
    {
        Dictionary<int, long> sent = [];
        Dictionary<int, long> received = [];
        foreach (var (partition, _, copies, _) in moves)
        {
            foreach (DiskSnapshot disk in copies)
            {
                int source = partition.Replicas.Contains(disk.Broker) ? disk.Broker : partition.Leader;
                sent[source] = sent.GetValueOrDefault(source) + partition.Bytes;
                received[disk.Broker] = received.GetValueOrDefault(disk.Broker) + partition.Bytes;
            }
        }

        return sent.Values.Concat(received.Values).DefaultIfEmpty().Max();
    }

    private static BrokerLoad[] Loads(Layout layout)
    {
        var leaders = layout.Partitions.CountBy(static p => p.Reason is null ? p.Partition.Leader : p.Sites[0].Host.Id)
            .ToDictionary();
        return Array.ConvertAll(layout.Hosts, host => new BrokerLoad(
            host.Replicas, leaders.GetValueOrDefault(host.Id), host.Bytes, host.Volumes.Max(static v => v.Percent)));
    }
}
