namespace Shop;

/// <summary>Relies on a namespace that no file imports, and has a property with the name of a type that is imported elsewhere.</summary>
internal sealed record Implicit(TopicPartition Partition, int Acks);
