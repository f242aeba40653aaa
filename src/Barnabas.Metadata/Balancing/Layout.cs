namespace Barnabas.Metadata.Balancing;

/// <summary>A cluster as it would be after the moves that were planned so far. Owned by one run of the planner.</summary>
internal sealed class Layout
{
    public Layout(ClusterSnapshot cluster, Goals goals)
    {
        Hosts = [.. cluster.Brokers.Values.OrderBy(static b => b.Id).Select((b, index) => new Host(b, index, goals))];
        foreach (Host host in Hosts.Where(static host => host.Broker.Rack is not null))
        {
            host.Rack = Array.FindIndex(Hosts, first => first.Broker.Rack == host.Broker.Rack);
        }

        OpenRacks = [.. Hosts.Where(static host => host.IsOpen).GroupBy(static host => host.Rack, static (_, all) => all.ToArray())];
        Open = [.. Hosts.SelectMany(static host => host.Volumes).Where(static volume => volume.IsOpen)];
        if (Array.TrueForAll(Open, static volume => volume.Total > 0))
        {
            Array.ForEach(Open, static volume => volume.Weight = volume.Total);
        }

        var hosts = Hosts.ToDictionary(static host => host.Id);
        List<Placement> all = new(cluster.Partitions.Count);
        var topics = cluster.Partitions.Values.GroupBy(static partition => partition.Topic.Name);
        foreach (var topic in topics.OrderBy(static topic => topic.Key, StringComparer.Ordinal))
        {
            var spread = new TopicSpread(Hosts.Length, goals.IsExcluded(topic.Key));
            all.AddRange(topic.OrderBy(static p => p.Index).Select(p => new Placement(p, spread, hosts, goals)));
        }

        foreach (var (disk, bytes) in cluster.Incoming())
        {
            hosts[disk.Broker].SiteOf(disk).Volume?.Expect(bytes);
        }

        Partitions = [.. all.OrderByDescending(static placement => placement.Bytes)];
    }

    public Host[] Hosts { get; }

    /// <summary>The volumes that may get replicas.</summary>
    public Volume[] Open { get; }

    /// <summary>The brokers that may get replicas, by rack.</summary>
    public Host[][] OpenRacks { get; }

    /// <summary>The largest first, since they are the hardest to place, and then by name.</summary>
    public Placement[] Partitions { get; }

    /// <summary>
    /// The volume with room for the replica in the slot, or for a further one if the slot is -1, that suits the goals
    /// best, in their order.
    /// </summary>
    public Volume? BestFor(Placement p, int slot, Goal goal, Func<Placement, int, Volume, bool> helps, Host? preferred = null)
    {
        Volume? best = null;
        (int, int, bool, bool, double, int, int, double) bestRank = default;
        foreach (Volume to in Open)
        {
            if (!to.HasRoomFor(p, goal) || !helps(p, slot, to) || !p.Allows(to.Host, slot))
            {
                continue;
            }

            // A replica that is too small to matter to a disk goes where the counts are lowest.
            double load = p.Bytes < Evening.NoiseBytes / 100 ? 0 : to.Bytes / Evening.NoiseBytes / to.Weight;
            var rank = (
                p.InRackOf(to.Host, slot, onlyLive: true),
                p.InRackOf(to.Host, slot),
                !to.IsRoomyWith(p.Needed),
                to.Host != preferred,
                load,
                p.Topic.On[to.Host.Index],
                to.Host.Replicas,
                to.Load);
            if (best is null || rank.CompareTo(bestRank) < 0)
            {
                best = to;
                bestRank = rank;
            }
        }

        return best;
    }
}

/// <summary>A broker in a <see cref="Layout"/>.</summary>
internal sealed class Host
{
    public Host(BrokerSnapshot broker, int index, Goals goals)
    {
        Broker = broker;
        Index = index;
        Rack = index;
        foreach (DiskSnapshot disk in broker.Disks.Where(static disk => !disk.IsOffline))
        {
            Volume? volume = Volumes.Find(known => known.Holds(disk));
            if (volume is null)
            {
                volume = new Volume(this, disk);
                Volumes.Add(volume);
            }

            var site = new Site(this, volume, disk);
            Sites.Add(site);
            if (broker.IsUp && !disk.IsCordoned && !goals.Drains(disk))
            {
                volume.OpenSites.Add(site);
            }
        }

        Unknown = new Site(this, null, null);
        IsOpen = Volumes.Exists(static volume => volume.IsOpen);
    }

    public BrokerSnapshot Broker { get; }

    public int Id => Broker.Id;

    public int Index { get; }

    /// <summary>The index of the first broker in its rack. A broker without a rack is alone in one.</summary>
    public int Rack { get; set; }

    public bool IsOpen { get; }

    public List<Volume> Volumes { get; } = [];

    public int Replicas { get; set; }

    public long Bytes { get; set; }

    private List<Site> Sites { get; } = [];

    private Site Unknown { get; }

    public Site SiteOf(DiskSnapshot? disk)
    {
        foreach (Site site in Sites)
        {
            if (site.Disk!.Path == disk?.Path)
            {
                return site;
            }
        }

        return Unknown;
    }
}

/// <summary>The log directories of a broker that share their room.</summary>
internal sealed class Volume(Host host, DiskSnapshot first)
{
    public const int MaxPercent = 85;

    /// <summary>A broker measures its directories one after another, while it goes on writing.</summary>
    private const long MaxDrift = 16 << 20;

    /// <summary>Twice the default of <c>log.retention.check.interval.ms</c>, before which nothing may be deleted.</summary>
    private const long ReserveSeconds = 600;

    private long _freeWithoutPlan = first.FreeBytes;

    public Host Host => host;

    public string Path => first.Path;

    public long Total { get; } = first.TotalBytes;

    /// <summary>Its share of the cluster's bytes: its size if all sizes are known.</summary>
    public double Weight { get; set; } = 1;

    public long Free { get; set; } = first.FreeBytes;

    /// <summary>The bytes of its replicas, without whatever else is on the volume.</summary>
    public long Bytes { get; set; }

    /// <summary>How fast its replicas are written.</summary>
    public long BytesPerSecond { get; set; }

    public double Load => Bytes / Weight;

    public List<Site> OpenSites { get; } = [];

    public bool IsOpen => OpenSites.Count > 0;

    public int? Percent => Total > 0 ? (int)Math.Round(100.0 * (Total - Free) / Total) : null;

    /// <summary>Whether the plan adds to it and leaves it above the limit.</summary>
    public bool IsOverfilled => Free < _freeWithoutPlan && !IsRoomyWith(0);

    /// <summary>
    /// Whether a move for this goal may leave only so many bytes free. Only an operator's order may pass
    /// <see cref="MaxPercent"/>, and even that leaves the <see cref="Reserve"/>.
    /// </summary>
    public static bool MayLeave(long total, long free, long bytesPerSecond, Goal goal) => goal is Goal.Drain or Goal.Factor
        ? total <= 0 || free >= Reserve(total, bytesPerSecond)
        : IsRoomy(total, free);

    /// <summary>The room that a disk needs to go on taking writes.</summary>
    public static long Reserve(long total, long bytesPerSecond) =>
        Math.Min(total / 20, (1 << 30) + (ReserveSeconds * bytesPerSecond));

    public bool HasRoomFor(Placement p, Goal goal) =>
        MayLeave(Total, Free - p.Needed, BytesPerSecond + p.Partition.BytesPerSecond, goal);

    /// <summary>Counts bytes that arrive whatever the plan says.</summary>
    public void Expect(long bytes)
    {
        Free -= bytes;
        _freeWithoutPlan -= bytes;
    }

    public bool IsRoomyWith(long bytes) => IsRoomy(Total, Free - bytes);

    public bool Holds(DiskSnapshot disk) =>
        Total > 0 && disk.TotalBytes == Total && Math.Abs(disk.FreeBytes - first.FreeBytes) <= MaxDrift;

    public Site NextSite() => OpenSites.Count == 1 ? OpenSites[0] : OpenSites.MinBy(static site => site.Replicas)!;

    private static bool IsRoomy(long total, long free) => total <= 0 || total - free <= total / 100.0 * MaxPercent;
}

/// <summary>Where a replica is: in a log directory, or somewhere on a broker that has not said where.</summary>
internal sealed class Site(Host host, Volume? volume, DiskSnapshot? disk)
{
    public Host Host => host;

    public Volume? Volume => volume;

    public DiskSnapshot? Disk => disk;

    public int Replicas { get; set; }
}

/// <summary>The number of a topic's replicas and leaders, in all and by <see cref="Host.Index"/>.</summary>
internal sealed class TopicSpread(int hosts, bool isExcluded)
{
    public int[] On { get; } = new int[hosts];

    public int Replicas { get; set; }

    /// <summary>Counted by <see cref="LeaderSpread"/>, like <see cref="Partitions"/>.</summary>
    public int[] Leaders => field ??= new int[On.Length];

    public int Partitions { get; set; }

    public bool IsExcluded => isExcluded;
}
