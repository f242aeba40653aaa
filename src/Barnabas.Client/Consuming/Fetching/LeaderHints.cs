using Barnabas.Client.Clusters;
using Barnabas.Protocol.Messages;

namespace Barnabas.Client.Consuming.Fetching;

/// <summary>The current leaders that a fetch response names for partitions requested from the wrong broker (KIP-951). Stateless.</summary>
internal static class LeaderHints
{
    public static List<LeaderHint> In(FetchResponse response, ClusterView view)
    {
        List<LeaderHint> hints = [];
        foreach (var topic in response.Responses)
        {
            string? name = topic.Topic.Length > 0 ? topic.Topic : view.NameOf(topic.TopicId);
            foreach (var partition in topic.Partitions)
            {
                if (name is not null && partition.CurrentLeader is { LeaderId: >= 0, LeaderEpoch: >= 0 } leader)
                {
                    hints.Add(new(new(name, partition.PartitionIndex), leader.LeaderId, leader.LeaderEpoch));
                }
            }
        }

        return hints;
    }
}
