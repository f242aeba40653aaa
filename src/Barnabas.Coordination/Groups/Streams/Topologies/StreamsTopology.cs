using Barnabas.Protocol.GroupRecords;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Wire;
using Subtopology = Barnabas.Protocol.GroupRecords.StreamsGroupTopologyValue.Subtopology;

namespace Barnabas.Coordination.Groups.Streams.Topologies;

/// <summary>The topology that a group's first member sent: which topics each subtopology reads and writes. Immutable, including its record.</summary>
internal sealed class StreamsTopology(StreamsGroupTopologyValue record)
{
    public StreamsGroupTopologyValue Record { get; } = record;

    public int Epoch => Record.Epoch;

    /// <summary>Sorted by id.</summary>
    public IReadOnlyList<Subtopology> Subtopologies { get; } = [.. record.Subtopologies.OrderBy(static part => part.SubtopologyId, StringComparer.Ordinal)];

    /// <summary>The ids of the subtopologies that read each topic.</summary>
    public ILookup<string, string> Readers { get; } = record.Subtopologies
        .SelectMany(static part => InputsOf(part).Select(topic => (Topic: topic, Id: part.SubtopologyId)))
        .ToLookup(static input => input.Topic, static input => input.Id, StringComparer.Ordinal);

    /// <summary>The topics that must exist. Kafka's metadata hash covers the same ones.</summary>
    public IEnumerable<string> RequiredTopics =>
        Subtopologies.SelectMany(static part => InputsOf(part).Concat(part.StateChangelogTopics.Select(static topic => topic.Name)));

    public static IEnumerable<string> InputsOf(Subtopology part) => part.SourceTopics.Concat(part.RepartitionSourceTopics.Select(static topic => topic.Name));

    public static StreamsTopology Of(StreamsGroupHeartbeatRequest.TopologyData topology) => new(new()
    {
        Epoch = topology.Epoch,
        Subtopologies = topology.Subtopologies.ConvertAll(static part => new Subtopology
        {
            SubtopologyId = part.SubtopologyId,
            SourceTopics = part.SourceTopics,
            SourceTopicRegex = part.SourceTopicRegex,
            StateChangelogTopics = part.StateChangelogTopics.ConvertAll(ToRecord),
            RepartitionSinkTopics = part.RepartitionSinkTopics,
            RepartitionSourceTopics = part.RepartitionSourceTopics.ConvertAll(ToRecord),
            CopartitionGroups = part.CopartitionGroups.ConvertAll(static group => new StreamsGroupTopologyValue.CopartitionGroup
            {
                SourceTopics = group.SourceTopics,
                SourceTopicRegex = group.SourceTopicRegex,
                RepartitionSourceTopics = group.RepartitionSourceTopics,
            }),
        }),
    });

    /// <summary>Compares everything except the order of the subtopologies.</summary>
    public bool IsSameAs(StreamsTopology other) => Encode().AsSpan().SequenceEqual(other.Encode());

    private static StreamsGroupTopologyValue.TopicInfo ToRecord(StreamsGroupHeartbeatRequest.TopicInfo topic) => new()
    {
        Name = topic.Name,
        Partitions = topic.Partitions,
        ReplicationFactor = topic.ReplicationFactor,
        TopicConfigs = topic.TopicConfigs.ConvertAll(static config => new StreamsGroupTopologyValue.TopicConfig { Key = config.Key, Value = config.Value }),
    };

    private byte[] Encode()
    {
        using MessageWriter writer = new();
        new StreamsGroupTopologyValue { Epoch = Epoch, Subtopologies = [.. Subtopologies] }.Encode(writer, 0);
        return writer.WrittenSpan.ToArray();
    }
}
