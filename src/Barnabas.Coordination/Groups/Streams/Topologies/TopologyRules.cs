using Barnabas.Coordination.Groups.Consumers;
using Barnabas.Protocol.Errors;
using static Barnabas.Protocol.Messages.StreamsGroupHeartbeatRequest;

namespace Barnabas.Coordination.Groups.Streams.Topologies;

/// <summary>Checks a topology on its own, without regard to the cluster's topics, and bounds the work that it can cause.</summary>
internal static class TopologyRules
{
    public const int MaxSubtopologies = 10_000;

    /// <summary>The limit for the topics, topic settings and co-partitioning entries of all subtopologies together.</summary>
    public const int MaxEntries = 100_000;

    /// <summary>The limit for the partitions that all subtopologies read together, and so for the tasks.</summary>
    public const int MaxInputPartitions = 250_000;

    /// <summary>The id of a subtopology is hashed for each of its tasks. Kafka Streams uses numbers.</summary>
    public const int MaxIdLength = 255;

    public static Refusal? Check(TopologyData topology)
    {
        if (topology.Subtopologies.Exists(static part => part.SourceTopicRegex.Count > 0))
        {
            return new(ErrorCode.InvalidRequest, "Streams groups do not support patterns for source topics. Name the topics, or use group.protocol=classic.");
        }

        return Error(topology) is { } error ? new(ErrorCode.StreamsInvalidTopology, error) : null;
    }

    private static string? Error(TopologyData topology)
    {
        if (topology.Epoch < 0)
        {
            return $"The topology's epoch is {topology.Epoch}, but must not be negative.";
        }

        if (topology.Subtopologies.Count > MaxSubtopologies || topology.Subtopologies.Sum(EntriesOf) > MaxEntries)
        {
            return $"The topology has more than {MaxSubtopologies} subtopologies, or more than {MaxEntries} topics and settings. Split the application.";
        }

        HashSet<string> ids = new(StringComparer.Ordinal);
        return topology.Subtopologies
            .Select(part => ids.Add(part.SubtopologyId) ? Error(part) : $"The topology has two subtopologies with the id {part.SubtopologyId}.")
            .FirstOrDefault(static error => error is not null);
    }

    private static string? Error(Subtopology part)
    {
        if (part.SubtopologyId.Length > MaxIdLength)
        {
            return $"The id of a subtopology has more than {MaxIdLength} characters.";
        }

        if (part.StateChangelogTopics.Find(static topic => topic.Partitions != 0) is { } changelog)
        {
            return $"Changelog topic {changelog.Name} asks for {changelog.Partitions} partitions, but must leave their number to the broker.";
        }

        if (part.RepartitionSourceTopics.Find(static topic => topic.Partitions < 0) is { } repartition)
        {
            return $"Repartition topic {repartition.Name} asks for {repartition.Partitions} partitions.";
        }

        bool isWithin = part.CopartitionGroups.TrueForAll(group =>
            AreIndexes(group.SourceTopics, part.SourceTopics.Count) && AreIndexes(group.RepartitionSourceTopics, part.RepartitionSourceTopics.Count));
        return isWithin ? null : $"A co-partition group of subtopology {part.SubtopologyId} refers to a topic that the subtopology does not read.";
    }

    private static bool AreIndexes(List<short> indexes, int count) => indexes.TrueForAll(index => index >= 0 && index < count);

    private static long EntriesOf(Subtopology part) =>
        part.SourceTopics.Count
        + part.RepartitionSinkTopics.Count
        + part.StateChangelogTopics.Concat(part.RepartitionSourceTopics).Sum(static topic => 1L + topic.TopicConfigs.Count)
        + part.CopartitionGroups.Sum(static group => 1L + group.SourceTopics.Count + group.SourceTopicRegex.Count + group.RepartitionSourceTopics.Count);
}
