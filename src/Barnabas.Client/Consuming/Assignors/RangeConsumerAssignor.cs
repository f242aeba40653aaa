namespace Barnabas.Client.Consuming.Assignors;

/// <summary>
/// Assigns each topic separately: every subscriber gets a contiguous range, and the first ones get one partition more if the division leaves a remainder. If
/// racks are known, members first get partitions with a nearby replica, as far as their shares allow (KIP-881). Stateless.
/// </summary>
public sealed class RangeConsumerAssignor : IConsumerAssignor
{
    public string Name => "range";

    public IReadOnlyDictionary<string, IReadOnlyList<TopicPartition>> Assign(IReadOnlyList<GroupMember> members, IReadOnlyList<SubscribedTopic> topics)
    {
        TopicShares[] shares = [.. topics.Where(static topic => topic.PartitionCount > 0).Select(topic => new TopicShares(topic, members))];
        if (shares.Any(static topic => topic.MatchesRacks))
        {
            AssignNearby(shares);
        }

        foreach (TopicShares topic in shares)
        {
            topic.AssignRanges(nearbyOnly: false);
        }

        return members.ToDictionary(static member => member.MemberId, IReadOnlyList<TopicPartition> (member) => [.. shares.SelectMany(topic => topic.Of(member.MemberId))], StringComparer.Ordinal);
    }

    private static void AssignNearby(TopicShares[] shares)
    {
        // If topics have the same subscribers and the same number of partitions, partitions with the same number go to the same member: applications that join
        // such topics rely on it.
        foreach (var alike in shares.GroupBy(static topic => (topic.SubscribersKey, topic.PartitionCount)))
        {
            TopicShares[] topics = [.. alike];
            if (topics.Length > 1)
            {
                AssignNearbyTogether(topics);
            }
            else if (topics[0].MatchesRacks)
            {
                topics[0].AssignRanges(nearbyOnly: true);
            }
        }
    }

    private static void AssignNearbyTogether(TopicShares[] topics)
    {
        List<GroupMember> open = [.. topics[0].Subscribers];
        for (int partition = 0; partition < topics[0].PartitionCount && open.Count > 0; partition++)
        {
            if (open.Find(member => topics.All(topic => topic.IsNearby(member, partition) && topic.RoomOf(member) > 0)) is { } found)
            {
                foreach (TopicShares topic in topics)
                {
                    topic.Assign(found, partition);
                }

                if (topics.All(topic => topic.RoomOf(found) == 0))
                {
                    open.Remove(found);
                }
            }
        }
    }
}
