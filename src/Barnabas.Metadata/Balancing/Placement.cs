namespace Barnabas.Metadata.Balancing;

/// <summary>A partition in a <see cref="Layout"/>. Its changes keep the sums of brokers, volumes and topics right.</summary>
internal sealed class Placement
{
    public Placement(PartitionSnapshot partition, TopicSpread topic, Dictionary<int, Host> hosts, Goals goals)
    {
        Partition = partition;
        Topic = topic;
        Bytes = partition.Bytes;
        Needed = Bytes + (long)(Bytes * Math.Min(1.0, (double)partition.BytesPerSecond / goals.Throttle));

        // A move in progress counts as done at its target, but has freed nothing at its origin.
        int[] replicas = partition.Target ?? partition.Replicas;
        Sites = new List<Site>(replicas.Length);
        foreach (int broker in replicas)
        {
            LogSnapshot? log = partition.LogOn(broker, isFuture: true) ?? partition.LogOn(broker);
            Site site = hosts[broker].SiteOf(log?.Disk);
            Sites.Add(site);
            Count(site, 1);
            site.Volume?.Free += partition.IsMoving ? log!.Value.Bytes : Bytes;
        }

        IsFree = partition is { IsMoving: false, Leader: >= 0 } && !topic.IsExcluded;
    }

    public PartitionSnapshot Partition { get; }

    public TopicSpread Topic { get; }

    public long Bytes { get; }

    /// <summary>The room that a copy needs, with what is written while it is made.</summary>
    public long Needed { get; }

    /// <summary>The preferred leader first.</summary>
    public List<Site> Sites { get; }

    /// <summary>The most urgent goal that has changed it.</summary>
    public Goal? Reason { get; private set; }

    /// <summary>Whether it may move although nobody has asked for it.</summary>
    public bool IsMovable => IsFree && Sites.TrueForAll(static site => site.Volume is not null);

    private bool IsFree { get; }

    /// <summary>Whether the broker may hold the replica in this slot, or a further one if the slot is -1.</summary>
    public bool Allows(Host host, int slot)
    {
        for (int other = 0; other < Sites.Count; other++)
        {
            if (Sites[other].Host == host)
            {
                return other == slot;
            }
        }

        return (host.Broker.HasTieredStorage || !Partition.Topic.IsTiered) && !Partition.Offline.Contains(host.Id);
    }

    /// <summary>Whether a replica other than that in the slot is in the broker's rack.</summary>
    public bool SharesRack(Host host, int slot)
    {
        for (int other = 0; other < Sites.Count && host.Broker.Rack is not null; other++)
        {
            if (other != slot && Sites[other].Host.Broker.Rack == host.Broker.Rack)
            {
                return true;
            }
        }

        return false;
    }

    public bool KeepsRacks(Host host, int slot) => !SharesRack(host, slot) || SharesRack(Sites[slot].Host, slot);

    public void Move(int slot, Volume target, Goal goal)
    {
        Remove(slot, goal);
        Insert(slot, target.NextSite(), goal);
    }

    public void Insert(int slot, Site site, Goal goal)
    {
        Sites.Insert(slot, site);
        Count(site, 1);
        Mark(goal);
    }

    public void Remove(int slot, Goal goal)
    {
        Count(Sites[slot], -1);
        Sites.RemoveAt(slot);
        Mark(goal);
    }

    public void Mark(Goal goal) => Reason = Reason < goal ? Reason : goal;

    private void Count(Site site, int sign)
    {
        site.Replicas += sign;
        site.Host.Replicas += sign;
        site.Host.Bytes += sign * Bytes;
        site.Volume?.Bytes += sign * Bytes;
        site.Volume?.Free -= sign * Bytes;
        Topic.On[site.Host.Index] += sign;
        Topic.Replicas += sign;
    }
}
