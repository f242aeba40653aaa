namespace Barnabas.Metadata.Balancing;

/// <summary>Plans the goals that protect records: up to <see cref="Goal.Room"/>. Owned by one run of the planner.</summary>
internal sealed class Repairs(ClusterSnapshot cluster, Goals goals, Layout layout)
{
    public List<Remark> Refusals { get; } = [];

    public List<Remark> Deferred { get; } = [];

    public bool CheckRacks()
    {
        var open = layout.Hosts.Where(static host => host.IsOpen).ToLookup(static host => host.Broker.Rack is null);
        if (open.Count == 2)
        {
            string text = $"Broker {open[true].First().Id} has no rack, but others have. Set broker.rack on all or on none";
            Refusals.Add(new Remark(null, text));
        }

        return open.Count < 2;
    }

    public void PlaceRequired()
    {
        if (goals is { DrainedBroker: null, Lost: [], Factors.Count: 0 })
        {
            return;
        }

        if (goals is { DrainedBroker: { } id, DrainedDirectory: { } path } && cluster.Brokers.GetValueOrDefault(id) is null or { Disks: [] })
        {
            Refusals.Add(new Remark(null, $"What is left in {path} is unknown, because broker {id} does not respond"));
        }

        // A broker that is down lists no logs, so any hidden partition may have a replica there.
        bool isBlind = goals.Lost.Length > 0
            || (goals.DrainedBroker is { } drained && cluster.Brokers.GetValueOrDefault(drained) is null or { Disks: [] });
        Refusals.AddRange(cluster.HiddenOn(disk => isBlind || goals.Drains(disk)));
        foreach (Placement placement in layout.Partitions)
        {
            if (PlaceRequired(placement) is { } reason)
            {
                Refusals.Add(new Remark(placement.Partition.Name, reason));
            }
        }
    }

    public bool SpreadOverRacks() => MoveEach(
        Goal.Racks,
        static (p, slot) => p.SharesRack(p.Sites[slot].Host, slot),
        static (p, slot, to) => !p.SharesRack(to.Host, slot));

    public bool MakeRoom() => MoveEach(
        Goal.Room,
        static (p, slot) => p.Bytes > 0 && !p.Sites[slot].Volume!.IsRoomyWith(0),
        static (p, slot, to) => to.IsRoomyWith(p.Needed) && p.KeepsRacks(to.Host, slot));

    public IEnumerable<Remark> Notes()
    {
        foreach (var disk in layout.Hosts.SelectMany(static host => host.Broker.Disks).Where(static disk => disk.IsCordoned))
        {
            yield return new Remark(null, $"{disk.Path} of broker {disk.Broker} gets no replicas, because it is in cordoned.log.dirs");
        }

        foreach (Remark hidden in cluster.HiddenOn(static _ => true))
        {
            yield return hidden;
        }

        foreach (Volume full in layout.Hosts.SelectMany(static host => host.Volumes).Where(static v => !v.IsRoomyWith(0)))
        {
            yield return new Remark(
                null, $"{full.Path} of broker {full.Host.Id} stays {full.Percent} % full: no other disk can take its replicas");
        }

        foreach (Placement p in layout.Partitions.Where(CouldUseMoreRacks))
        {
            string reason = p switch
            {
                { Topic.IsExcluded: true } => "its topic is excluded",
                { IsMovable: false } => "it is moving, or a replica is offline",
                _ => "the other racks have no room",
            };
            yield return new Remark(p.Partition.Name, $"keeps two replicas in one rack, because {reason}");
        }
    }

    private bool CouldUseMoreRacks(Placement p) =>
        p.Sites.Where((site, slot) => p.SharesRack(site.Host, slot)).Any()
        && Array.Exists(layout.Open, volume => !p.SharesRack(volume.Host, -1));

    private bool MoveEach(Goal goal, Func<Placement, int, bool> isWrong, Func<Placement, int, Volume, bool> helps)
    {
        bool hasMoved = false;
        foreach (Placement p in layout.Partitions.Where(static p => p.IsMovable))
        {
            for (int slot = p.Sites.Count - 1; slot >= 0; slot--)
            {
                if (isWrong(p, slot) && Best(p, slot, helps) is { } target)
                {
                    p.Move(slot, target, goal);
                    hasMoved = true;
                }
            }
        }

        return hasMoved;
    }

    /// <returns>Why the partition cannot be as it must, or null.</returns>
    private string? PlaceRequired(Placement p)
    {
        PartitionSnapshot partition = p.Partition;
        int factor = goals.Factors.GetValueOrDefault(partition.Topic.Name, p.Sites.Count);
        int[] drained = Array.FindAll(partition.Replicas, id => goals.Drains(cluster, partition, id));
        int[] lost = Array.FindAll(partition.Replicas, id => IsLost(partition, id));
        if (partition.IsMoving)
        {
            if (drained.Length + lost.Length > 0 || goals.Factors.ContainsKey(partition.Topic.Name)
                || p.Sites.Exists(site => site.Disk is { } disk && goals.Drains(disk)))
            {
                Deferred.Add(new Remark(partition.Name, "waits for the end of a move in progress"));
            }

            return null;
        }

        if (drained.Length + lost.Length == 0 && factor == p.Sites.Count)
        {
            return null;
        }

        if (partition.Leader < 0)
        {
            return "has no leader to copy from. Bring one of its replicas back first";
        }

        if (!Array.Exists(partition.Isr, id => partition.LogOn(id) is not null))
        {
            return $"has an unknown size, because broker {partition.Leader} has not reported it. Try again";
        }

        if (p.Topic.IsExcluded && drained.Length == 0 && factor == p.Sites.Count)
        {
            return "is not healed, because its topic is excluded";
        }

        if (factor < p.Sites.Count && factor < partition.Topic.MinIsr)
        {
            return $"would have fewer replicas than its min.insync.replicas of {partition.Topic.MinIsr}. Lower that first";
        }

        int[] leaving = [.. drained, .. lost];
        while (p.Sites.Count > factor)
        {
            p.Remove(LeastUseful(p, leaving), Goal.Factor);
        }

        return Replace(p, leaving, lost.Length > 0 ? Goal.Heal : Goal.Drain) && Grow(p, factor) ? null : NoTarget(p, factor);
    }

    private bool IsLost(PartitionSnapshot partition, int broker) =>
        goals.Lost.Contains(broker) && (!cluster.IsUp(broker) || partition.Offline.Contains(broker));

    private static int LeastUseful(Placement p, int[] leaving) => p.Sites.Select(static site => site.Host).Index().MaxBy(
        slot => (
            leaving.Contains(slot.Item.Id),
            !p.Partition.Isr.Contains(slot.Item.Id),
            p.SharesRack(slot.Item, slot.Index),
            slot.Item.Id != p.Partition.Leader,
            p.Topic.On[slot.Item.Index],
            slot.Item.Replicas)).Index;

    /// <summary>All that leave are taken out first, so that their racks count as unused.</summary>
    private bool Replace(Placement p, int[] leaving, Goal goal)
    {
        var slots = p.Sites.Index().Where(slot => leaving.Contains(slot.Item.Host.Id)).ToArray();
        foreach (var (slot, _) in Enumerable.Reverse(slots))
        {
            p.Remove(slot, goal);
        }

        bool isComplete = true;
        foreach (var (slot, old) in slots)
        {
            Volume? target = Best(p, -1, (_, _, to) => to.Host == old.Host)
                ?? Best(p, -1, (_, _, to) => !leaving.Contains(to.Host.Id));
            p.Insert(slot, target?.NextSite() ?? old, goal);
            isComplete &= target is not null;
        }

        return isComplete;
    }

    private bool Grow(Placement p, int factor)
    {
        while (p.Sites.Count < factor && Best(p, -1, static (_, _, _) => true) is { } target)
        {
            p.Insert(p.Sites.Count, target.NextSite(), Goal.Factor);
        }

        return p.Sites.Count == factor;
    }

    private string NoTarget(Placement p, int factor) => Array.Exists(layout.Open, volume => p.Allows(volume.Host, -1))
        ? $"needs {BalanceText.Size(p.Needed)}, and no broker that could take it has that much room"
        : $"needs {BalanceText.Count(factor, "broker")}, and no further one is running"
            + $"{(p.Partition.Topic.IsTiered ? " with tiered storage" : "")} and not cordoned";

    /// <summary>The volume with room that suits the goals best, in their order.</summary>
    private Volume? Best(Placement p, int slot, Func<Placement, int, Volume, bool> helps)
    {
        Volume? best = null;
        (bool, bool, double, int, int, double) bestRank = default;
        foreach (Volume to in layout.Open)
        {
            if (!helps(p, slot, to) || !p.Allows(to.Host, slot) || !Volume.Fits(to.Total, to.Free, p.Needed))
            {
                continue;
            }

            // A replica that is too small to matter to a disk goes where the counts are lowest.
            double load = p.Bytes < Evening.NoiseBytes / 100 ? 0 : to.Bytes / Evening.NoiseBytes / to.Weight;
            var rank = (
                p.SharesRack(to.Host, slot), !to.IsRoomyWith(p.Needed), load, p.Topic.On[to.Host.Index], to.Host.Replicas, to.Load);
            if (best is null || rank.CompareTo(bestRank) < 0)
            {
                best = to;
                bestRank = rank;
            }
        }

        return best;
    }
}
