namespace Barnabas.Storage.Tiering.Layout;

/// <summary>What a reader needs from a segment's manifest. Immutable.</summary>
internal sealed record SegmentManifest
{
    /// <summary>The size of the segment before any compression.</summary>
    public required int LogBytes { get; init; }

    /// <summary>Null if the log object is the segment, byte for byte.</summary>
    public CompressedChunks? Compression { get; init; }

    public required IndexRange OffsetIndex { get; init; }

    public required IndexRange TimeIndex { get; init; }

    public required IndexRange ProducerSnapshot { get; init; }

    public required IndexRange LeaderEpochs { get; init; }

    /// <summary>Empty if the segment has no abort markers.</summary>
    public required IndexRange TransactionIndex { get; init; }
}

/// <summary>Where an index lies in the indexes object.</summary>
internal readonly record struct IndexRange(int Position, int Size);
