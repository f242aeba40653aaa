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
            site.Volume?.Free += Bytes;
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

    public int MostInOneRack => Sites.Max(site => InRackOf(site.Host, -1));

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

    /// <summary>How many replicas other than that in the slot are in the broker's rack.</summary>
    public int InRackOf(Host host, int slot, bool onlyLive = false)
    {
        int count = 0;
        for (int other = 0; other < Sites.Count; other++)
        {
            if (other != slot && Sites[other].Host.Rack == host.Rack && (!onlyLive || Sites[other].Host.Broker.IsUp))
            {
                count++;
            }
        }

        return count;
    }

    /// <summary>Positive if moving the replica to the broker evens out the racks, and negative if it does the opposite.</summary>
    public int RackGain(Host host, int slot) => InRackOf(Sites[slot].Host, slot) - InRackOf(host, slot);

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

    public void Restore(Site[] sites, Goal? reason)
    {
        Sites.ForEach(site => Count(site, -1));
        Sites.Clear();
        Sites.AddRange(sites);
        Sites.ForEach(site => Count(site, 1));
        Reason = reason;
    }

    private void Mark(Goal goal) => Reason = Reason < goal ? Reason : goal;

    private void Count(Site site, int sign)
    {
        site.Replicas += sign;
        site.Host.Replicas += sign;
        site.Host.Bytes += sign * Bytes;
        site.Volume?.Bytes += sign * Bytes;
        site.Volume?.Free -= sign * Bytes;
        site.Volume?.BytesPerSecond += sign * Partition.BytesPerSecond;
        Topic.On[site.Host.Index] += sign;
        Topic.Replicas += sign;
    }
}
