namespace Barnabas.Metadata.Balancing;

/// <summary>Plans <see cref="Goal.Racks"/> and <see cref="Goal.Room"/>. Owned by one run of the planner.</summary>
internal sealed class Repairs(ClusterSnapshot cluster, Layout layout)
{
    public bool SpreadOverRacks() => MoveEach(
        Goal.Racks,
        HasEmptierRack,
        static (p, slot, to) => p.RackGain(to.Host, slot) > 0);

    public bool MakeRoom() => MoveEach(
        Goal.Room,
        static (p, slot) => p.Bytes > 0 && !p.Sites[slot].Volume!.IsRoomyWith(0),
        static (p, slot, to) => p.RackGain(to.Host, slot) >= 0);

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

        foreach (Placement p in layout.Partitions.Where(CouldBeSpreadBetter))
        {
            string reason = p switch
            {
                { Topic.IsExcluded: true } => "its topic is excluded",
                { IsMovable: false } => "it is moving, or a replica is offline",
                _ => "the other racks have no room",
            };
            yield return new Remark(p.Partition.Name, $"keeps {p.MostInOneRack} replicas in one rack, because {reason}");
        }
    }

    private bool CouldBeSpreadBetter(Placement p)
    {
        for (int slot = 0; slot < p.Sites.Count; slot++)
        {
            if (HasEmptierRack(p, slot))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Whether a broker in a rack with fewer of the partition's replicas could take this one, given room.</summary>
    private bool HasEmptierRack(Placement p, int slot)
    {
        int others = p.InRackOf(p.Sites[slot].Host, slot);
        foreach (Host[] rack in others == 0 ? [] : layout.OpenRacks)
        {
            foreach (Host host in p.InRackOf(rack[0], slot) < others ? rack : [])
            {
                if (p.Allows(host, slot))
                {
                    return true;
                }
            }
        }

        return false;
    }

    private bool MoveEach(Goal goal, Func<Placement, int, bool> isWrong, Func<Placement, int, Volume, bool> helps)
    {
        bool hasMoved = false;
        foreach (Placement p in layout.Partitions.Where(static p => p.IsMovable))
        {
            for (int slot = p.Sites.Count - 1; slot >= 0; slot--)
            {
                if (isWrong(p, slot) && layout.BestFor(p, slot, goal, helps) is { } target)
                {
                    p.Move(slot, target, goal);
                    hasMoved = true;
                }
            }
        }

        return hasMoved;
    }
}
