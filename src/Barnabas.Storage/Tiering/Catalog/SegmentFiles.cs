using Barnabas.Storage.Tiering.Stores;

namespace Barnabas.Storage.Tiering.Catalog;

/// <summary>A closed segment with everything that is uploaded with it, each in the format of Apache Kafka's file.</summary>
internal sealed record SegmentFiles
{
    public required ObjectContent Log { get; init; }

    public required ReadOnlyMemory<byte> OffsetIndex { get; init; }

    public required ReadOnlyMemory<byte> TimeIndex { get; init; }

    /// <summary>Empty if the segment has no abort markers.</summary>
    public required ReadOnlyMemory<byte> TransactionIndex { get; init; }

    public required SegmentEndState EndState { get; init; }
}

/// <summary>What a replica needs to continue after a segment: the bytes of a producer snapshot and of an epoch checkpoint.</summary>
internal sealed record SegmentEndState(ReadOnlyMemory<byte> ProducerSnapshot, ReadOnlyMemory<byte> LeaderEpochs);
