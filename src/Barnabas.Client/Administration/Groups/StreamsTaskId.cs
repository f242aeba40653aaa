namespace Barnabas.Client.Administration.Groups;

/// <summary>A task of Kafka Streams: one partition number of all topics that a subtopology reads.</summary>
public readonly record struct StreamsTaskId(string SubtopologyId, int Partition)
{
    /// <summary>The name that Kafka Streams uses in logs and for state directories, such as <c>1_0</c>.</summary>
    public override string ToString() => $"{SubtopologyId}_{Partition}";
}
