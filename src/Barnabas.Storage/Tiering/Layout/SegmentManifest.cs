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

    /// <summary>The size of the log object.</summary>
    public long StoredLogBytes => Compression?.StoredRange(0, LogBytes).Length ?? LogBytes;

    /// <summary>The size of the indexes object.</summary>
    public long StoredIndexBytes =>
        new[] { OffsetIndex, TimeIndex, ProducerSnapshot, LeaderEpochs, TransactionIndex }.Max(static index => index.Position + index.Size);
}

/// <summary>Where an index lies in the indexes object.</summary>
internal readonly record struct IndexRange(int Position, int Size);
