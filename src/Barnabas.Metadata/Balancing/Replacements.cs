using Barnabas.Protocol.Diagnostics;

namespace Barnabas.Metadata.Balancing;

/// <summary>
/// Plans the goals up to <see cref="Goal.Factor"/>: what has to move, and what cannot. A partition that is refused
/// does not affect the others. Owned by one run of the planner.
/// </summary>
internal sealed class Replacements(ClusterSnapshot cluster, Goals goals, Layout layout, Func<Placement, int> rank)
{
    private readonly List<Remark> _refusals = [];
    private readonly List<Need> _unplaced = [];

    public IEnumerable<Remark> Refusals =>
        _refusals.Concat(_unplaced.Select(need => new Remark(need.Placement.Partition.Name, NoTarget(need))));

    public List<Remark> Deferred { get; } = [];

    /// <summary>What gets worse, because an operator's order leaves no choice.</summary>
    public List<Remark> Warnings { get; } = [];

    public void FindNeeds()
    {
        if (goals is { DrainedBroker: null, Lost: [], Factors.Count: 0, Growth.Count: 0 })
        {
            return;
        }

        if (goals is { DrainedBroker: { } id, DrainedDirectory: { } path } && cluster.Brokers.GetValueOrDefault(id) is null or { Disks: [] })
        {
            _refusals.Add(new Remark(null, $"What is left in {path} is unknown, because broker {id} does not respond"));
        }

        // A broker that is down lists no logs, so any hidden partition may have a replica there.
        bool isBlind = goals.Lost.Length > 0
            || (goals.DrainedBroker is { } drained && cluster.Brokers.GetValueOrDefault(drained) is null or { Disks: [] });
        _refusals.AddRange(cluster.HiddenOn(disk => isBlind || goals.Drains(disk)));

        foreach (Placement placement in layout.Partitions.OrderBy(rank))
        {
            if (Examine(placement) is { } reason)
            {
                _refusals.Add(new Remark(placement.Partition.Name, reason));
            }
        }
    }

    /// <summary>Places what fits, and returns whether anything did. Other goals may make room for the rest.</summary>
    public bool Place()
    {
        bool hasGained = false;
        _unplaced.RemoveAll(need =>
        {
            Placement p = need.Placement;
            Site[] before = [.. p.Sites];
            Goal? reason = p.Reason;
            bool isComplete = TryPlace(need);

            // A further copy always helps a partition that has lost some. An order is followed in full or not at all.
            if (!isComplete && (need.Goal != Goal.Heal || p.Sites.SequenceEqual(before)))
            {
                p.Restore(before, reason);
                return false;
            }

            hasGained = true;
            return isComplete;
        });
        return hasGained;
    }

    /// <returns>Why the partition cannot be as it must, wherever there is room, or null.</returns>
    private string? Examine(Placement p)
    {
        PartitionSnapshot partition = p.Partition;
        bool isAsked = goals.Factors.TryGetValue(partition.Topic.Name, out int asked);
        int factor = isAsked ? asked : FittingFactorOf(p);
        int[] drained = Array.FindAll(partition.Replicas, id => goals.Drains(cluster, partition, id));
        int[] lost = Array.FindAll(partition.Replicas, id => goals.GivesUp(cluster, partition, id));
        bool isConcerned = drained.Length + lost.Length > 0 || (partition.IsMoving
            ? isAsked || p.Sites.Exists(s => s.Disk is { } d && goals.Drains(d))
            : factor != p.Sites.Count);
        if (!isConcerned)
        {
            return null;
        }

        // This comes first, because a move without a leader never ends.
        if (partition.Leader < 0)
        {
            return BalanceText.NoLeader(cluster, partition);
        }

        if (partition.IsMoving)
        {
            Deferred.Add(new Remark(partition.Name, "waits for the end of a move in progress"));
            return null;
        }

        if (!Array.Exists(partition.Isr, id => partition.LogOn(id) is not null))
        {
            return $"has an unknown size, because broker {partition.Leader} has not reported it. Try again";
        }

        if (p.Topic.IsExcluded && drained.Length == 0 && factor == p.Sites.Count)
        {
            return "is not healed, because its topic is excluded";
        }

        if (factor < p.Sites.Count && !partition.Topic.Allows(factor))
        {
            return $"would have fewer replicas than its min.insync.replicas of {partition.Topic.MinIsr}. Lower that first";
        }

        List<Site> leaving = p.Sites.FindAll(site => drained.Contains(site.Host.Id) || lost.Contains(site.Host.Id));
        Goal goal = (lost, drained) switch
        {
            ([_, ..], _) => Goal.Heal,
            (_, [_, ..]) => Goal.Drain,
            _ => isAsked ? Goal.Factor : Goal.Heal,
        };
        if (!isAsked && factor < p.Sites.Count)
        {
            string text = $"keeps only {Wording.Count(factor, "replica")} until the cluster grows, because no further broker is left";
            Warnings.Add(new Remark(partition.Name, text));
        }

        _unplaced.Add(new Need(p, leaving, factor, goal));
        return null;
    }

    /// <summary>
    /// A default factor follows the number of brokers in both directions, or else growth could block a drain. Brokers that
    /// are down count, so that an outage never lowers it.
    /// </summary>
    private int FittingFactorOf(Placement p)
    {
        if (p.Partition.Topic.HasDefaultFactor && goals is { DrainedBroker: { } drained, DrainedDirectory: null })
        {
            int remaining = layout.Hosts.Count(host =>
                host.Id != drained && (!host.Broker.IsCordoned || p.Partition.Replicas.Contains(host.Id)));
            return Math.Clamp(remaining, 1, p.Sites.Count);
        }

        return Math.Max(p.Sites.Count, goals.Growth.GetValueOrDefault(p.Partition.Topic.Name));
    }

    private bool TryPlace(Need need)
    {
        Placement p = need.Placement;
        Goal goal = goals.Factors.ContainsKey(p.Partition.Topic.Name) ? Goal.Factor : need.Goal;
        while (p.Sites.Count > need.Factor)
        {
            p.Remove(LeastUseful(p, need.Leaving), goal);
        }

        return Replace(need) && Grow(p, need.Factor, goal);
    }

    private static int LeastUseful(Placement p, List<Site> leaving) => p.Sites.Index().MaxBy(slot => (
        leaving.Contains(slot.Item),
        !p.Partition.Isr.Contains(slot.Item.Host.Id),
        p.InRackOf(slot.Item.Host, slot.Index),
        slot.Item.Host.Id != p.Partition.Leader,
        p.Topic.On[slot.Item.Host.Index],
        slot.Item.Host.Replicas)).Index;

    /// <summary>All that leave are taken out first, so that their racks count as unused.</summary>
    private bool Replace(Need need)
    {
        var (p, leaving, _, goal) = need;
        var slots = p.Sites.Index().Where(slot => leaving.Contains(slot.Item)).ToArray();
        foreach (var (slot, _) in Enumerable.Reverse(slots))
        {
            p.Remove(slot, goal);
        }

        bool isComplete = true;
        foreach (var (slot, old) in slots)
        {
            Volume? target = layout.BestFor(p, -1, goal, (_, _, to) => IsFree(to.Host, old), preferred: old.Host);
            bool crowdsRack = goal == Goal.Drain && target is not null && IsMoreCrowded(p, target.Host, old.Host);
            p.Insert(slot, target?.NextSite() ?? old, goal);
            isComplete &= target is not null;
            if (crowdsRack)
            {
                string text = $"gets a further replica in rack {target!.Host.Broker.Rack}, because no emptier rack can take it. "
                    + "When one can, run 'barnabas balance --execute'";
                Warnings.Add(new Remark(p.Partition.Name, text));
            }
        }

        return isComplete;

        bool IsFree(Host host, Site old) => host == old.Host || Array.TrueForAll(slots, slot => slot.Item.Host != host);
    }

    private static bool IsMoreCrowded(Placement p, Host target, Host old) =>
        p.InRackOf(target, -1) > p.InRackOf(old, -1)
        || (old.Broker.IsUp && p.InRackOf(target, -1, onlyLive: true) > p.InRackOf(old, -1, onlyLive: true));

    private bool Grow(Placement p, int factor, Goal goal)
    {
        while (p.Sites.Count < factor && layout.BestFor(p, -1, goal, static (_, _, _) => true) is { } target)
        {
            p.Insert(p.Sites.Count, target.NextSite(), goal);
        }

        return p.Sites.Count == factor;
    }

    private string NoTarget(Need need)
    {
        var (p, leaving, factor, goal) = need;
        int further = layout.Hosts.Count(host => host.IsOpen && (p.Allows(host, -1) || HasOtherDisk(host)));
        if (p.Sites.Except(leaving).Count() + further < factor)
        {
            return $"needs {Wording.Count(factor, "broker")}, and no further one is running"
                + $"{(p.Partition.Topic.IsTiered ? " with tiered storage" : "")} and not cordoned."
                + " Add one, or choose a lower replication factor";
        }

        // The loop logs each new text, so this one leaves out the size, which changes.
        string lack = leaving.Count == 0 ? "gets no further replica" : "is not healed";
        return goal == Goal.Heal
            ? $"{lack}, because that would fill a disk to more than {Volume.MaxPercent} %. Add a broker, or make room"
            : $"needs {Wording.Size(p.Needed)}, and no broker that could take it has that much room. "
                + "Add a broker, or make room";

        bool HasOtherDisk(Host host) => leaving.Exists(site => site.Host == host) && !p.Partition.Offline.Contains(host.Id);
    }

    /// <summary>The replicas that a partition has to give up, and how many it needs in the end.</summary>
    private sealed record Need(Placement Placement, List<Site> Leaving, int Factor, Goal Goal);
}
