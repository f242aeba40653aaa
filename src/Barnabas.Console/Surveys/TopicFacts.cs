using Barnabas.Protocol.Messages;

namespace Barnabas.WebConsole.Surveys;

/// <summary>What the brokers have told about a topic. Null stands for unknown.</summary>
internal sealed class TopicFacts(MetadataResponse.MetadataResponseTopic metadata)
{
    public string Name { get; } = metadata.Name!;

    public Guid Id { get; } = metadata.TopicId;

    public bool IsInternal { get; } = metadata.IsInternal;

    public PartitionFacts[] Partitions { get; } =
        [.. metadata.Partitions.OrderBy(static partition => partition.PartitionIndex).Select(partition => new PartitionFacts(metadata.Name!, partition))];

    /// <summary>The groups that have committed offsets here, each with its lag on this topic.</summary>
    public List<(GroupFacts Group, long? Lag)> Readers { get; } = [];

    /// <summary>Records per second since the previous survey.</summary>
    public double? Rate { get; set; }

    /// <summary>Sums over the partitions; unknown if any part is.</summary>
    public long? Total(Func<PartitionFacts, long?> part)
    {
        long? sum = 0;
        foreach (var partition in Partitions)
        {
            sum += part(partition);
        }

        return sum;
    }
}
