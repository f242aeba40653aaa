namespace Barnabas.Coordination.Groups.Offsets;

/// <summary>The offset that the next record of an empty partition gets.</summary>
internal readonly record struct PartitionStart(string Topic, Guid TopicId, int Partition, long Offset);
