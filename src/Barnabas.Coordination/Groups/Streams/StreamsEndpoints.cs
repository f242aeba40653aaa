using System.IO.Hashing;
using System.Text;
using Barnabas.Coordination.Catalog;
using Barnabas.Coordination.Groups.Streams.Tasks;
using Barnabas.Coordination.Groups.Streams.Topologies;
using static Barnabas.Protocol.Messages.StreamsGroupHeartbeatResponse;

namespace Barnabas.Coordination.Groups.Streams;

/// <summary>
/// The map from members' endpoints to their partitions, which interactive queries use. A member gets it again whenever its endpoint epoch differs from the
/// group's. That epoch is a hash of the map's sources instead of a counter, so it stays valid when the coordinator moves.
/// </summary>
internal static class StreamsEndpoints
{
    /// <summary>A member's share of the endpoint epoch, or 0 if it has no endpoint.</summary>
    public static int FingerprintOf(StreamsMember? member)
    {
        if (member?.Endpoint is not var (host, port))
        {
            return 0;
        }

        ulong seed = XxHash3.HashToUInt64(Encoding.UTF8.GetBytes(host), port);
        ulong sum = seed;
        foreach (var (task, role) in member.Assigned.All)
        {
            sum = unchecked(sum + XxHash3.HashToUInt64(Encoding.UTF8.GetBytes($"{role} {task}"), (long)seed));
        }

        return unchecked((int)sum);
    }

    /// <summary>
    /// The group's endpoint epoch once <paramref name="member"/> has taken the place of <paramref name="recorded"/>. It is 0 without endpoints.
    /// </summary>
    public static int EpochWith(StreamsGroup group, StreamsMember? recorded, StreamsMember member, long metadataHash)
    {
        bool isSame = recorded?.Endpoint == member.Endpoint && recorded?.Assigned == member.Assigned;
        int sum = isSame ? group.EndpointFingerprint : unchecked(group.EndpointFingerprint - FingerprintOf(recorded) + FingerprintOf(member));
        return sum == 0 ? 0 : Math.Max(1, unchecked(sum + (int)metadataHash) & int.MaxValue);
    }

    public static List<EndpointToPartitions> Map(IEnumerable<StreamsMember> members, StreamsTopology topology, ITopicCatalog topics)
    {
        ILookup<string, CatalogTopic> inputs = topology.Subtopologies
            .SelectMany(
                part => StreamsTopology.InputsOf(part).Distinct().Select(topics.Find).OfType<CatalogTopic>().Select(topic => (part.SubtopologyId, topic)))
            .ToLookup(static input => input.SubtopologyId, static input => input.topic, StringComparer.Ordinal);
        return
        [
            .. members.Where(static member => member.Endpoint is not null).Select(member => new EndpointToPartitions
            {
                UserEndpoint = new() { Host = member.Endpoint!.Value.Host, Port = member.Endpoint.Value.Port },
                ActivePartitions = [.. PartitionsOf(member, TaskRole.Active)],
                StandbyPartitions = [.. PartitionsOf(member, TaskRole.Standby), .. PartitionsOf(member, TaskRole.Warmup)],
            }),
        ];

        // A source topic with fewer partitions than the subtopology has tasks has none for the last tasks.
        IEnumerable<TopicPartition> PartitionsOf(StreamsMember member, TaskRole role) =>
            from tasks in member.Assigned.ToList(role, static (subtopology, partitions) => (subtopology, partitions))
            from topic in inputs[tasks.subtopology]
            where tasks.partitions[0] < topic.PartitionCount
            select new TopicPartition { Topic = topic.Name, Partitions = [.. tasks.partitions.TakeWhile(partition => partition < topic.PartitionCount)] };
    }
}
