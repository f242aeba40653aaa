namespace Barnabas.Simulation.Nodes.Queues;

/// <summary>A partition that share groups consume, and what its producers know about it.</summary>
internal sealed class SourcePartition(string topic, Guid topicId, int index)
{
    public string Topic => topic;

    public Guid TopicId => topicId;

    public int Index => index;

    /// <summary>The offsets and values of the acknowledged or committed records that compaction keeps.</summary>
    public required Func<IEnumerable<KeyValuePair<long, int>>> Records { get; init; }

    /// <summary>The offset below which retention may have deleted records.</summary>
    public required Func<long> MayStartAt { get; init; }

    public override string ToString() => $"{topic}-{index}";
}
