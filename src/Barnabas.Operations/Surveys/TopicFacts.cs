using Barnabas.Protocol.Messages;

namespace Barnabas.Operations.Surveys;

/// <summary>What the brokers report about a topic. Null means unknown.</summary>
internal sealed class TopicFacts
{
    private long? _end, _worstLagSoFar = 0;
    private int _groupsSoFar;

    public TopicFacts(MetadataResponse.MetadataResponseTopic metadata)
    {
        (Name, Id, IsInternal) = (metadata.Name!, metadata.TopicId, metadata.IsInternal);
        Update(metadata);
    }

    public string Name { get; }

    public Guid Id { get; }

    public bool IsInternal { get; }

    public PartitionFacts[] Partitions { get; private set; } = [];

    /// <summary>How many groups have committed offsets here.</summary>
    public int? Groups { get; private set; }

    public long? WorstLag { get; private set; }

    /// <summary>Records per second between the last two rounds.</summary>
    public double? Rate { get; private set; }

    /// <summary>The last round of the survey in which the topic was listed.</summary>
    public int Round { get; set; }

    /// <summary>Replaces only the partitions that have changed.</summary>
    public void Update(MetadataResponse.MetadataResponseTopic metadata)
    {
        var partitions = Partitions.Length == metadata.Partitions.Count ? Partitions : new PartitionFacts[metadata.Partitions.Count];

        // The node's own responses share this list, so it must not be sorted in place.
        foreach (var (i, described) in metadata.Partitions.OrderBy(static partition => partition.PartitionIndex).Index())
        {
            if (partitions[i]?.Matches(described) != true)
            {
                partitions[i] = new(Name, described);
            }
        }

        Partitions = partitions;
    }

    /// <summary>Counts a group towards the round in progress.</summary>
    public void AddGroup(long? lag) => (_groupsSoFar, _worstLagSoFar) = (_groupsSoFar + 1, lag is null || lag > _worstLagSoFar ? lag : _worstLagSoFar);

    /// <summary>Publishes the figures of a round that began <paramref name="interval"/> after the previous one.</summary>
    public void EndRound(TimeSpan interval, bool lacksGroups)
    {
        long? end = Total(static partition => partition.End);
        Rate = end - _end is >= 0 and long added && interval > TimeSpan.Zero ? Math.Round(added / interval.TotalSeconds, 1) : null;
        (Groups, WorstLag) = lacksGroups ? (null, null) : ((int?)_groupsSoFar, _worstLagSoFar);
        (_end, _groupsSoFar, _worstLagSoFar) = (end, 0, 0);
    }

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
