namespace Barnabas.Client.Consuming.Assignors;

/// <summary>
/// Assigns partitions if members subscribe to different topics. Every member keeps what it had, and each remaining partition goes to the subscriber that has
/// the fewest. Then partitions are passed along chains of members with common topics, until no chain improves the balance. Finally, partitions that moved
/// without need return to their previous owners. Stateless.
/// </summary>
internal sealed class GeneralStickyAssignment
{
    private readonly StickyGroup _group;

    /// <summary>For each topic, a number that is the same for topics with the same subscribers. A search needs to follow only one of those.</summary>
    private readonly Dictionary<string, int> _audiences;

    private GeneralStickyAssignment(StickyGroup group)
    {
        _group = group;
        _audiences = group.Subscribers
            .GroupBy(static topic => string.Join(',', topic.Value.Select(static member => member.Index)), static topic => topic.Key)
            .SelectMany(static (topics, audience) => topics.Select(topic => KeyValuePair.Create(topic, audience)))
            .ToDictionary(StringComparer.Ordinal);
    }

    public static void Assign(StickyGroup group)
    {
        var routing = new GeneralStickyAssignment(group);
        routing.Fill();
        while (routing.Even())
        {
            // One chain may make another possible.
        }

        while (routing.ReturnToPreviousOwners())
        {
            // One return may make another possible.
        }
    }

    private void Fill()
    {
        List<TopicPartition> left = [];
        foreach (TopicPartition partition in _group.Partitions)
        {
            if (_group.PreviousOwnerOf(partition) is { } home)
            {
                _group.Give(partition, home);
            }
            else
            {
                left.Add(partition);
            }
        }

        // Topics with the fewest subscribers first, because they leave the least choice.
        foreach (TopicPartition partition in left.OrderBy(partition => _group.Subscribers[partition.Topic].Count))
        {
            _group.Give(partition, _group.Subscribers[partition.Topic].MinBy(member => (member.Load, _group.IsNearby(member, partition) ? 0 : 1, member.Index))!);
        }
    }

    /// <summary>Passes partitions along chains that start at the most loaded members. False if there was no such chain.</summary>
    private bool Even()
    {
        bool any = false;
        foreach (StickyMember from in _group.Members.OrderByDescending(static member => member.Load).ToArray())
        {
            while (FindChain(from) is { } chain)
            {
                HandOn(chain);
                any = true;
            }
        }

        return any;
    }

    /// <summary>
    /// The shortest chain to a member with at least two fewer partitions; null if there is none. Lists the giver, topic and receiver of each step, last step
    /// first.
    /// </summary>
    private List<(StickyMember From, string Topic, StickyMember To)>? FindChain(StickyMember start)
    {
        Dictionary<StickyMember, (StickyMember From, string Topic)> reachedBy = [];
        HashSet<int> seenAudiences = [];
        HashSet<StickyMember> seen = [start];
        List<StickyMember> reached = [start];
        while (reached.Count > 0)
        {
            List<StickyMember> next = [];
            foreach (StickyMember from in reached)
            {
                foreach (string topic in from.Held.Select(static held => held.Topic).Where(topic => seenAudiences.Add(_audiences[topic])))
                {
                    foreach (StickyMember to in _group.Subscribers[topic].Where(seen.Add))
                    {
                        reachedBy[to] = (from, topic);
                        next.Add(to);
                    }
                }
            }

            if (next.Where(member => member.Load <= start.Load - 2).MinBy(static member => (member.Load, member.Index)) is { } end)
            {
                return WayTo(end, start, reachedBy);
            }

            reached = next;
        }

        return null;
    }

    private static List<(StickyMember From, string Topic, StickyMember To)> WayTo(StickyMember end, StickyMember start, Dictionary<StickyMember, (StickyMember From, string Topic)> reachedBy)
    {
        List<(StickyMember, string, StickyMember)> way = [];
        for (StickyMember at = end; at != start; at = reachedBy[at].From)
        {
            way.Add((reachedBy[at].From, reachedBy[at].Topic, at));
        }

        return way;
    }

    private void HandOn(List<(StickyMember From, string Topic, StickyMember To)> chain)
    {
        foreach (var (from, topic, to) in chain)
        {
            // Prefer a partition that returns to its previous owner, then one that this member did not have before.
            _group.Give(
                from.Held.Where(held => held.Topic == topic).MinBy(held => (_group.PreviousOwnerOf(held) == to ? 0 : _group.PreviousOwnerOf(held) != from ? 1 : 2, _group.IsNearby(to, held) ? 0 : 1, -held.Partition)),
                to);
        }
    }

    /// <summary>
    /// Returns partitions to their previous owners if the loads stay as balanced as they are: without anything in return, or in exchange for a partition that
    /// the previous owner did not have before. False if there was none.
    /// </summary>
    private bool ReturnToPreviousOwners()
    {
        bool any = false;
        foreach (TopicPartition partition in _group.Partitions)
        {
            if (_group.PreviousOwnerOf(partition) is not { } home || _group.HolderOf(partition) is not { } holder || holder == home)
            {
                continue;
            }

            if (home.Load < holder.Load)
            {
                _group.Give(partition, home);
                any = true;
            }
            else if (home.Held.Where(held => _group.PreviousOwnerOf(held) != home && holder.IsSubscribedTo(held.Topic)).OrderBy(held => _group.PreviousOwnerOf(held) == holder ? 0 : 1).Take(1).ToArray() is [var other])
            {
                _group.Give(partition, home);
                _group.Give(other, holder);
                any = true;
            }
        }

        return any;
    }
}
