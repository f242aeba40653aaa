using Barnabas.Coordination.Catalog;
using Barnabas.Protocol.Messages;
using static Barnabas.Protocol.GroupRecords.StreamsGroupTopologyValue;

namespace Barnabas.Coordination.Groups.Streams.Topologies;

/// <summary>
/// Decides the partition counts of a topology's internal topics: first repartition topics, then co-partitioning, then changelogs. The results must equal
/// Kafka's, because each broker stops an application whose existing topics differ from its own results. Lives for one computation.
/// </summary>
internal sealed class TopologyPartitioning
{
    /// <summary>Bounds the passes over a long chain of repartition topics, which take quadratic time at worst.</summary>
    private const int MaxSteps = 5_000_000;

    private const int MaxNamed = 3;

    private readonly StreamsTopology _topology;
    private readonly ITopicCatalog _topics;

    /// <summary>A repartition topic takes its count from those inputs of its writer that are known by then, so the order matters.</summary>
    private readonly List<Subtopology> _parts;

    private readonly Dictionary<string, int> _decided = new(StringComparer.Ordinal);

    /// <summary>The repartition topics whose partition count the application has chosen.</summary>
    private readonly Dictionary<string, int> _fixed = new(StringComparer.Ordinal);

    private TopologyPartitioning(StreamsTopology topology, ITopicCatalog topics) =>
        (_topology, _topics, _parts) = (topology, topics, StreamsTopology.InKafkasOrder(topology.Record.Subtopologies));

    private IEnumerable<TopicInfo> RepartitionTopics => _parts.SelectMany(static part => part.RepartitionSourceTopics);

    public static ConfiguredTopology Of(StreamsTopology topology, ITopicCatalog topics)
    {
        TopologyPartitioning partitioning = new(topology, topics);
        return partitioning.CheckSources() ?? partitioning.DecideRepartitions() ?? partitioning.Copartition() ?? partitioning.Finish();
    }

    private static string Summarize(IEnumerable<string> names)
    {
        string[] all = [.. names.Order(StringComparer.Ordinal)];
        return string.Join(", ", all.Take(MaxNamed)) + (all.Length > MaxNamed ? $" and {all.Length - MaxNamed} additional topics" : "");
    }

    private static ConfiguredTopology Incorrect(string detail) => new() { NotReadyReason = (StreamsStatus.IncorrectlyPartitionedTopics, detail) };

    private static CreateTopicsRequest.CreatableTopic Creatable(TopicInfo topic, int partitions) => new()
    {
        Name = topic.Name,
        NumPartitions = partitions,
        ReplicationFactor = topic.ReplicationFactor == 0 ? (short)-1 : topic.ReplicationFactor,
        Configs = topic.TopicConfigs.ConvertAll(static config => new CreateTopicsRequest.CreatableTopicConfig { Name = config.Key, Value = config.Value }),
    };

    private int CountOf(string topic) => _topics.Find(topic)?.PartitionCount ?? _decided[topic];

    private ConfiguredTopology? CheckSources()
    {
        if (_parts.Find(static part => !StreamsTopology.InputsOf(part).Any()) is { } idle)
        {
            return new() { Error = $"Subtopology {idle.SubtopologyId} has no source topic." };
        }

        string[] missing = [.. _parts.SelectMany(static part => part.SourceTopics).Distinct().Where(topic => _topics.Find(topic) is null)];
        return missing.Length == 0 ? null : new() { NotReadyReason = (StreamsStatus.MissingSourceTopics, $"Source topics {Summarize(missing)} are missing.") };
    }

    private ConfiguredTopology? DecideRepartitions()
    {
        foreach (TopicInfo topic in RepartitionTopics.Where(static topic => topic.Partitions > 0))
        {
            _decided[topic.Name] = _fixed[topic.Name] = topic.Partitions;
        }

        long steps = 0;
        for (List<Subtopology> left = _parts; left.Count > 0;)
        {
            steps += left.Sum(static part => (long)part.SourceTopics.Count + part.RepartitionSourceTopics.Count + part.RepartitionSinkTopics.Count);
            if (steps > MaxSteps)
            {
                return new() { Error = "The topology's chain of repartition topics is too long. Give some of them a number of partitions." };
            }

            List<Subtopology> undecided = left.FindAll(part => !TryDecideSinks(part));
            if (undecided.Count == left.Count)
            {
                return new() { Error = $"The partitions of {Summarize(left[0].RepartitionSinkTopics)} cannot be determined: no source topic leads to them." };
            }

            left = undecided;
        }

        return RepartitionTopics.FirstOrDefault(topic => !_decided.ContainsKey(topic.Name)) is { } unwritten
            ? new() { Error = $"The partitions of repartition topic {unwritten.Name} cannot be determined: no subtopology writes to it." }
            : null;
    }

    private bool TryDecideSinks(Subtopology part)
    {
        if (part.RepartitionSinkTopics.TrueForAll(_decided.ContainsKey))
        {
            return true;
        }

        int largest = part.SourceTopics.Select(CountOf).Concat(part.RepartitionSourceTopics.Select(topic => _decided.GetValueOrDefault(topic.Name))).Max();
        if (largest > 0)
        {
            part.RepartitionSinkTopics.ForEach(sink => _decided.TryAdd(sink, largest));
        }

        return largest > 0;
    }

    /// <summary>Topics that are joined need equal counts. Repartition topics adapt to the others, unless the application has fixed their count.</summary>
    private ConfiguredTopology? Copartition()
    {
        HashSet<string> repartitions = new(RepartitionTopics.Select(static topic => topic.Name), StringComparer.Ordinal);
        int? onlyFixed = _fixed.Values.Distinct().ToArray() is [int only] ? only : null;
        foreach (Subtopology part in _parts)
        {
            foreach (CopartitionGroup group in part.CopartitionGroups)
            {
                string[] joined =
                [
                    .. group.SourceTopics.Select(index => part.SourceTopics[index])
                        .Union(group.RepartitionSourceTopics.Select(index => part.RepartitionSourceTopics[index].Name)),
                ];
                string[] given = [.. joined.Where(topic => !repartitions.Contains(topic) || _fixed.ContainsKey(topic))];
                if (given.Any(topic => CountOf(topic) != CountOf(given[0])))
                {
                    string counts = Summarize(given.Select(topic => $"{topic} has {CountOf(topic)}"));
                    return Incorrect($"Topics that are joined must have the same number of partitions: {counts}.");
                }

                int count = given.Length > 0 ? CountOf(given[0]) : FreeCount(joined, onlyFixed);
                foreach (string topic in joined.Where(repartitions.Contains))
                {
                    _decided[topic] = count;
                }
            }
        }

        return null;
    }

    /// <summary>
    /// The count of joined repartition topics if none of them has a fixed one. Kafka's brokers use a fixed count from anywhere in the topology, and its classic
    /// clients use the largest count. Topics that either of them has created are accepted.
    /// </summary>
    private int FreeCount(string[] joined, int? onlyFixed) =>
        onlyFixed is { } count && joined.All(topic => (_topics.Find(topic)?.PartitionCount ?? count) == count)
            ? count
            : joined.Select(CountOf).DefaultIfEmpty().Max();

    private ConfiguredTopology Finish()
    {
        long inputs = _parts.SelectMany(StreamsTopology.InputsOf).Sum(topic => (long)CountOf(topic));
        if (inputs > TopologyRules.MaxInputPartitions)
        {
            return Incorrect($"The subtopologies read {inputs} partitions together, but the limit is {TopologyRules.MaxInputPartitions}.");
        }

        Dictionary<string, int> tasks =
            _parts.ToDictionary(static part => part.SubtopologyId, part => StreamsTopology.InputsOf(part).Max(CountOf), StringComparer.Ordinal);
        Dictionary<string, int> partitions = new(_decided, StringComparer.Ordinal);
        foreach (var (topic, count) in _fixed.Select(static topic => (topic.Key, topic.Value))
            .Concat(_parts.SelectMany(part => part.StateChangelogTopics.Select(changelog => (changelog.Name, tasks[part.SubtopologyId])))))
        {
            partitions[topic] = count;
        }

        List<CreateTopicsRequest.CreatableTopic> missing = [];
        foreach (TopicInfo topic in _topology.Subtopologies
            .SelectMany(static part => part.RepartitionSourceTopics.Concat(part.StateChangelogTopics))
            .DistinctBy(static topic => topic.Name))
        {
            if (_topics.Find(topic.Name) is not { } existing)
            {
                missing.Add(Creatable(topic, partitions[topic.Name]));
            }
            else if (existing.PartitionCount != partitions[topic.Name])
            {
                return Incorrect(
                    $"Internal topic {topic.Name} has {existing.PartitionCount} partitions, but needs {partitions[topic.Name]}. "
                    + "Reset the application with kafka-streams-application-reset.");
            }
        }

        return new()
        {
            Tasks = tasks,
            Partitions = partitions,
            MissingTopics = missing,
            NotReadyReason = missing.Count == 0
                ? null
                : (StreamsStatus.MissingInternalTopics, $"Internal topics are missing: {Summarize(missing.Select(static topic => topic.Name))}"),
        };
    }
}
