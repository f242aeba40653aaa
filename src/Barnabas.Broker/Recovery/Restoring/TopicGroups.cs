namespace Barnabas.Broker.Restoring;

/// <summary>The offsets of consumer groups and share groups in one topic. With <paramref name="Damage"/>, some may be old or missing.</summary>
internal sealed record TopicGroups(IReadOnlyList<OffsetOfGroup> Consumers, IReadOnlyList<OffsetOfGroup> Queues, IReadOnlyList<string> Damage);

/// <summary>The offset lies within the restored records.</summary>
internal sealed record OffsetOfGroup(string Group, int Partition, long Offset, string Metadata);
