using System.Collections.Immutable;
using Barnabas.Storage.Checkpoints;

namespace Barnabas.Storage.Tiering.Catalog;

/// <summary>One attempt to upload a segment, as <c>__remote_log_metadata</c> describes it. Immutable.</summary>
internal sealed record RemoteSegment
{
    public required RemotePartition Partition { get; init; }

    /// <summary>New for each attempt.</summary>
    public required Guid Id { get; init; }

    public required long StartOffset { get; init; }

    /// <summary>The last offset, inclusive.</summary>
    public required long EndOffset { get; init; }

    /// <summary>The leader epochs of its records, in ascending order.</summary>
    public required ImmutableArray<EpochEntry> Epochs { get; init; }

    public required int SizeInBytes { get; init; }

    public required long MaxTimestampMs { get; init; }

    /// <summary>When it reached its <see cref="State"/>.</summary>
    public long EventTimestampMs { get; init; }

    public int BrokerId { get; init; }

    public RemoteSegmentState State { get; init; }

    /// <summary>True if it is known to have no abort markers.</summary>
    public bool TxnIndexEmpty { get; init; }

    /// <summary>What Apache Kafka's plug-in has noted about the objects, such as their key.</summary>
    public byte[]? CustomMetadata { get; init; }

    /// <summary>
    /// Whether it needs a new upload, because the log may have been compacted or the store has lost an object. Until then,
    /// readers still try it.
    /// </summary>
    public bool IsOutdated { get; init; }

    public int LastEpoch => Epochs[^1].Epoch;
}

/// <summary>The numbers are Apache Kafka's. Only a segment in <see cref="CopyFinished"/> is read.</summary>
internal enum RemoteSegmentState : byte
{
    CopyStarted,
    CopyFinished,
    DeleteStarted,
    DeleteFinished,
}
