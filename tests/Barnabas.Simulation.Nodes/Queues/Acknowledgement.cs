using Barnabas.Protocol.Messages;

namespace Barnabas.Simulation.Nodes.Queues;

/// <summary>
/// A range of acknowledgements with one type for all offsets, or one for each. ShareFetch and ShareAcknowledge each have classes of their own for it.
/// </summary>
internal sealed record Acknowledgement(Guid TopicId, int Partition, long First, long Last, List<sbyte> Types)
{
    public IEnumerable<(long Offset, AcknowledgeType Type)> Offsets =>
        Enumerable.Range(0, (int)(Last - First + 1)).Select(index => (First + index, (AcknowledgeType)Types[Types.Count == 1 ? 0 : index]));

    public static IEnumerable<Acknowledgement> In(ShareFetchRequest request) =>
        from topic in request.Topics
        from partition in topic.Partitions
        from batch in partition.AcknowledgementBatches
        select new Acknowledgement(topic.TopicId, partition.PartitionIndex, batch.FirstOffset, batch.LastOffset, batch.AcknowledgeTypes);

    public static IEnumerable<Acknowledgement> In(ShareAcknowledgeRequest request) =>
        from topic in request.Topics
        from partition in topic.Partitions
        from batch in partition.AcknowledgementBatches
        select new Acknowledgement(topic.TopicId, partition.PartitionIndex, batch.FirstOffset, batch.LastOffset, batch.AcknowledgeTypes);

    public ShareFetchRequest.AcknowledgementBatch ForFetch() => new() { FirstOffset = First, LastOffset = Last, AcknowledgeTypes = Types };

    public ShareAcknowledgeRequest.AcknowledgementBatch ForAcknowledge() => new() { FirstOffset = First, LastOffset = Last, AcknowledgeTypes = Types };

    public override string ToString() => $"{First}-{Last}:{string.Concat(Types)}";
}
