using Barnabas.Metadata.Images;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Wire;
using static Barnabas.Broker.Changes.Change;

namespace Barnabas.Broker.Changes;

/// <summary>Describes changes of topics and their records. Stateless.</summary>
internal static class TopicChanges
{
    public static IEnumerable<Change> Of(CreateTopicsRequest request, CreateTopicsResponse response)
    {
        var outcomes = new Outcomes<string>(response.Topics.Select(static topic => (topic.Name, topic.ErrorCode)));
        foreach (var topic in request.Topics.Where(topic => !request.ValidateOnly && !IsRefusal(outcomes[topic.Name])))
        {
            string size = topic.Assignments is [var first, ..]
                ? Size(topic.Assignments.Count, first.BrokerIds.Count)
                : Size(topic.NumPartitions, topic.ReplicationFactor);
            var settings = topic.Configs.Select(
                static config => $", {SettingChanges.Pair(ConfigResourceType.Topic, config.Name, config.Value)}");
            yield return new(outcomes[topic.Name], $"created topic {Quote(topic.Name)}: {size}{string.Concat(settings)}");
        }
    }

    public static IEnumerable<Change> Of(DeleteTopicsResponse response) =>
        from topic in response.Responses
        select new Change(topic.ErrorCode, $"deleted topic {Quote(topic.Name ?? KafkaUuid.ToText(topic.TopicId))}");

    public static IEnumerable<Change> Of(CreatePartitionsRequest request, CreatePartitionsResponse response)
    {
        var outcomes = new Outcomes<string>(response.Results.Select(static topic => (topic.Name, topic.ErrorCode)));
        return request.ValidateOnly ? [] : request.Topics.Select(topic =>
            new Change(outcomes[topic.Name], $"raised the partitions of topic {Quote(topic.Name)} to {topic.Count}"));
    }

    public static IEnumerable<Change> Of(DeleteRecordsRequest request, DeleteRecordsResponse response) =>
        request.Topics.Zip(response.Topics).SelectMany(static topic => OfPartitions(
            "deleted records of",
            topic.First.Name,
            topic.First.Partitions.Zip(topic.Second.Partitions, static (asked, result) => new Change(
                result.ErrorCode, $"{asked.PartitionIndex} before {(asked.Offset < 0 ? "its end" : asked.Offset)}"))));

    public static IEnumerable<Change> Of(WriteTxnMarkersRequest request, WriteTxnMarkersResponse response) =>
        request.Markers.Zip(response.Markers).SelectMany(static marker => marker.Second.Topics.SelectMany(topic => OfPartitions(
            $"{(marker.First.TransactionResult ? "committed" : "aborted")} the transaction of producer {marker.First.ProducerId} in",
            topic.Name,
            topic.Partitions.Select(static partition => new Change(partition.ErrorCode, $"{partition.PartitionIndex}")))));

    private static string Size(int partitions, int replicas) =>
        $"partitions {(partitions < 0 ? "default" : partitions)}, replicas {(replicas < 0 ? "default" : replicas)}";
}
