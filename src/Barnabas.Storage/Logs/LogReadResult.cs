using Barnabas.Protocol.Errors;

namespace Barnabas.Storage.Logs;

/// <summary>The result of a read. Immutable. The caller disposes <see cref="Records"/>.</summary>
internal readonly record struct LogReadResult
{
    /// <summary>None, OffsetOutOfRange, KafkaStorageError, or CorruptMessage if the batches at the offset are damaged.</summary>
    public ErrorCode ErrorCode { get; init; }

    /// <summary>Null if there is nothing to read yet.</summary>
    public FileRecords? Records { get; init; }

    /// <summary>
    /// Whether <see cref="Records"/> contains only part of the first batch, because that batch is larger than the limit. Always false with minOneMessage.
    /// </summary>
    public bool FirstEntryIncomplete { get; init; }

    /// <summary>Whether <see cref="Records"/> is in a closed segment. A read ends with its segment, so waiting would add nothing to it.</summary>
    internal bool IsInClosedSegment { get; init; }

    public long LogStartOffset { get; init; }

    public long LogEndOffset { get; init; }

    /// <summary>Size of <see cref="Records"/> in bytes.</summary>
    public int Length => Records?.Length ?? 0;
}
