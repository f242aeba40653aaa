using System.Text.Json.Serialization;
using Barnabas.Protocol.Records;
using Barnabas.Storage.Segments;

namespace Barnabas.Broker.Backups;

/// <summary>Says what some packs contain. Immutable.</summary>
internal sealed record PackIndex : BackupDocument
{
    public required IReadOnlyList<Pack> Packs { get; init; }
}

/// <summary>An object with record batches of any partitions, as they are in the logs.</summary>
internal sealed record Pack(string Name, int Size, IReadOnlyList<PackRange> Ranges);

/// <summary>Names a <see cref="LogCopy"/>.</summary>
internal readonly record struct CopyId(Guid TopicId, int Partition, long Generation);

/// <summary>The batches of a <see cref="LogCopy"/> from one offset to another, which is exclusive.</summary>
internal sealed record PackRange(Guid TopicId, int Partition, long Generation, long Start, long End)
{
    public int Position { get; init; }

    public int Length { get; init; }

    /// <summary>Also covers the offsets and epochs, which a batch's own checksum does not.</summary>
    public uint Checksum { get; init; }

    [JsonIgnore]
    public (Guid TopicId, int Partition) Key => (TopicId, Partition);

    [JsonIgnore]
    public CopyId Copy => new(TopicId, Partition, Generation);

    public static uint ChecksumOf(ReadOnlySpan<byte> bytes) => Crc32C.Compute(bytes);

    /// <summary>Returns the batches that end at or after one offset, and before another.</summary>
    public static ReadOnlyMemory<byte> Within(ReadOnlyMemory<byte> batches, long from, long to)
    {
        int start = 0;
        int end = 0;
        while (BatchFrame.TryParse(batches.Span[end..], out BatchFrame frame) && frame.LastOffset < to)
        {
            end += (int)frame.Size;
            start = frame.LastOffset < from ? end : start;
        }

        return batches[start..end];
    }
}
