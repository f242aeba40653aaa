using Barnabas.Protocol.Records;

namespace Barnabas.Operations.Records;

/// <summary>A record as a file has it. Whatever the file does not say is null.</summary>
internal readonly record struct ExportRecord(ExportPart Key, ExportPart Value, (string Key, ExportPart Value)[] Headers)
{
    public string? Topic { get; init; }

    public int? Partition { get; init; }

    /// <summary>Of the source. A record's partition has the same meaning only in a topic with equally many.</summary>
    public int? PartitionCount { get; init; }

    /// <summary>Of the original key. A record whose key was edited belongs into the partition of its new key.</summary>
    public int? KeyHash { get; init; }

    public long? Offset { get; init; }

    public long? Timestamp { get; init; }

    public int? DeliveryCount { get; init; }

    /// <summary>Set if the record's transaction is aborted or undecided.</summary>
    public string? Transaction { get; init; }

    public static int? HashOf(byte[]? key) => key is null ? null : Murmur2.Partition(key, int.MaxValue);

    /// <summary>Adds what an import needs to keep the partition. With a single partition, there is no choice.</summary>
    public ExportRecord From(int? partitionCount, byte[]? key) =>
        partitionCount > 1 ? this with { PartitionCount = partitionCount, KeyHash = HashOf(key) } : this;
}
