using System.Text.Json.Nodes;
using Barnabas.Protocol.Messages;

namespace Barnabas.Metadata.Znodes.Formats;

/// <summary>The znodes under <c>/admin</c> through which tools send commands to the controller, read as the requests that replaced them. Stateless.</summary>
internal static class AdminZnodes
{
    public static ElectLeadersRequest ReadElections(byte[] data) => new()
    {
        TopicPartitions = [.. ByTopic(data).Select(static topic => new ElectLeadersRequest.TopicPartitionsData
        {
            Topic = topic.Key,
            Partitions = [.. topic.Select(static entry => entry.Int("partition"))],
        })],
    };

    public static AlterPartitionReassignmentsRequest ReadReassignments(byte[] data) => new()
    {
        Topics = [.. ByTopic(data).Select(static topic => new AlterPartitionReassignmentsRequest.ReassignableTopic
        {
            Name = topic.Key,
            Partitions = [.. topic.Select(static entry => new AlterPartitionReassignmentsRequest.ReassignablePartition
            {
                PartitionIndex = entry.Int("partition"),
                Replicas = [.. ZnodeJson.Ids(entry.Need("replicas"))],
            })],
        })],
    };

    private static IEnumerable<IGrouping<string, JsonNode?>> ByTopic(byte[] data) => ZnodeJson.Parse(data).Need("partitions").AsArray()
        .DistinctBy(static entry => (entry.Text("topic"), entry.Int("partition"))).GroupBy(static entry => entry.Text("topic"));
}
