namespace Barnabas.Coordination.Groups.Streams.Tasks;

/// <summary>The unit of work of Kafka Streams: one partition number of all source topics of a subtopology.</summary>
internal readonly record struct TaskId(string Subtopology, int Partition)
{
    public override string ToString() => $"{Subtopology}_{Partition}";
}
