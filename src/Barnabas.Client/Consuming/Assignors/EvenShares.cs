namespace Barnabas.Client.Consuming.Assignors;

/// <summary>
/// Assigns partitions if all members subscribe to the same topics: every member gets the same number, give or take one. Members that had more than the lower
/// number get the extra partitions first, so no partition moves without need. Stateless.
/// </summary>
internal sealed class EvenShares
{
    private readonly StickyGroup _group;
    private readonly int _share;
    private int _extras;

    private EvenShares(StickyGroup group)
    {
        _group = group;
        (_share, _extras) = Math.DivRem(group.Partitions.Count, group.Members.Count);
    }

    public static void Assign(StickyGroup group)
    {
        var shares = new EvenShares(group);
        shares.Keep();
        if (group.MatchesRacks)
        {
            shares.GiveNearby();
            shares.GiveBack();
        }

        shares.GiveRest();
    }

    private IEnumerable<TopicPartition> Left => _group.Partitions.Where(partition => _group.HolderOf(partition) is null);

    /// <summary>
    /// Members keep the partitions that they had, up to their share: those with the lowest numbers, and only those with a nearby replica if racks matter.
    /// </summary>
    private void Keep()
    {
        Dictionary<StickyMember, List<TopicPartition>> had = [];
        foreach (TopicPartition partition in _group.Partitions)
        {
            if (_group.PreviousOwnerOf(partition) is { } home && _group.IsNearby(home, partition))
            {
                (had.TryGetValue(home, out var list) ? list : had[home] = []).Add(partition);
            }
        }

        foreach (var (member, partitions) in had.OrderBy(static pair => pair.Key.Index))
        {
            foreach (TopicPartition partition in partitions.OrderBy(static partition => partition.Partition).TakeWhile(_ => HasRoom(member)))
            {
                Give(partition, member);
            }
        }
    }

    /// <summary>Gives partitions to members near a replica, starting with those that have the fewest such members.</summary>
    private void GiveNearby()
    {
        foreach (TopicPartition partition in Left.OrderBy(partition => _group.Members.Count(member => _group.IsNearby(member, partition))).ToArray())
        {
            if (_group.Members.Where(member => HasRoom(member) && _group.IsNearby(member, partition)).MinBy(static member => (member.Load, member.Index)) is { } member)
            {
                Give(partition, member);
            }
        }
    }

    /// <summary>Returns remaining partitions to their previous owners: if no member near a replica could take them, there is no reason to move them.</summary>
    private void GiveBack()
    {
        foreach (TopicPartition partition in Left.ToArray())
        {
            if (_group.PreviousOwnerOf(partition) is { } home && HasRoom(home))
            {
                Give(partition, home);
            }
        }
    }

    private void GiveRest()
    {
        var open = new PriorityQueue<StickyMember, (int, int)>(_group.Members.Select(static member => (member, (member.Load, member.Index))));
        foreach (TopicPartition partition in Left.ToArray())
        {
            StickyMember member = open.Dequeue();
            Give(partition, member);
            open.Enqueue(member, (member.Load, member.Index));
        }
    }

    private bool HasRoom(StickyMember member) => member.Load < _share || (member.Load == _share && _extras > 0);

    private void Give(TopicPartition partition, StickyMember member)
    {
        _group.Give(partition, member);
        if (member.Load > _share)
        {
            _extras--;
        }
    }
}
