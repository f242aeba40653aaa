using Barnabas.Broker.History;
using Barnabas.Broker.Requests;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Copying;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Wire;
using static Barnabas.Broker.Changes.Change;

namespace Barnabas.Broker.Changes;

/// <summary>Describes changes of topics and their records. Stateless.</summary>
internal static class TopicChanges
{
    /// <summary>The log is an audit trail, so it still names each deletion and creation.</summary>
    private const string AsRestore = " during its restore";

    public static IEnumerable<Change> Of(CreateTopicsRequest request, CreateTopicsResponse response)
    {
        var outcomes = new Outcomes<string>(response.Topics.Select(static topic => (topic.Name, topic.ErrorCode)));
        foreach (var topic in request.Topics.Where(topic => !request.ValidateOnly && !IsRefusal(outcomes[topic.Name])))
        {
            string size = topic.Assignments is [var first, ..]
                ? Size(topic.Assignments.Count, first.BrokerIds.Count)
                : Size(topic.NumPartitions, topic.ReplicationFactor);
            var restore = topic.Configs.Find(static config => config.Name == MirrorSetting.Key && TopicEvents.RestoreOf(config.Value) is not null);
            bool replaces = ExtensionField.Has(ExtensionTags.TopicCondition, topic.UnknownTaggedFields);
            string action = $"{(replaces ? "replaced" : "created")} topic {Quote(topic.Name)}{(restore is null ? "" : AsRestore)}";
            var settings = topic.Configs.Where(config => config != restore).Select(
                static config => $", {SettingChanges.Pair(ConfigResourceType.Topic, config.Name, config.Value)}");
            yield return new Change(outcomes[topic.Name], $"{action}: {size}{string.Concat(settings)}")
                .Needs(topic.Configs.Count == 0 ? Right.DescribeTopic : Right.DescribeTopicConfigs, topic.Name);
        }
    }

    public static IEnumerable<Change> Of(DeleteTopicsResponse response, MetadataImage before) =>
        from topic in response.Responses
        let name = topic.Name ?? KafkaUuid.ToText(topic.TopicId)
        let occasion = TopicEvents.RestoreOf(before, name) is null ? "" : AsRestore
        select new Change(topic.ErrorCode, $"deleted topic {Quote(name)}{occasion}").Needs(Right.DescribeTopic, name);

    public static IEnumerable<Change> Of(
        CreatePartitionsRequest request, CreatePartitionsResponse response, MetadataImage before)
    {
        var outcomes = new Outcomes<string>(response.Results.Select(static topic => (topic.Name, topic.ErrorCode)));
        return from topic in request.Topics
               where !request.ValidateOnly
               let old = Was(before.Topics.Find(topic.Name)?.Partitions.Length)
               select new Change(outcomes[topic.Name], $"raised the partitions of topic {Quote(topic.Name)} to {topic.Count}{old}")
                   .Needs(Right.DescribeTopic, topic.Name);
    }

    public static IEnumerable<Change> Of(DeleteRecordsRequest request, DeleteRecordsResponse response) =>
        request.Topics.Zip(response.Topics).SelectMany(static topic => OfPartitions(
            "deleted records of",
            topic.First.Name,
            topic.First.Partitions.Zip(topic.Second.Partitions, static (asked, result) => new Change(
                result.ErrorCode, $"{asked.PartitionIndex} before {NewStart(asked.Offset, result.LowWatermark)}"))));

    public static IEnumerable<Change> Of(WriteTxnMarkersRequest request, WriteTxnMarkersResponse response) =>
        request.Markers.Zip(response.Markers).SelectMany(static marker => marker.Second.Topics.SelectMany(topic => OfPartitions(
            $"{(marker.First.TransactionResult ? "committed" : "aborted")} the transaction of producer {marker.First.ProducerId} in",
            topic.Name,
            topic.Partitions.Select(static partition => new Change(partition.ErrorCode, $"{partition.PartitionIndex}")))));

    private static string NewStart(long asked, long lowWatermark) => (asked, lowWatermark) switch
    {
        { asked: >= 0 } => $"{asked}",
        { lowWatermark: >= 0 } => $"{lowWatermark} (its end)",
        _ => "its end",
    };

    private static string Size(int partitions, int replicas) =>
        $"partitions {(partitions < 0 ? "default" : partitions)}, replicas {(replicas < 0 ? "default" : replicas)}";
}
