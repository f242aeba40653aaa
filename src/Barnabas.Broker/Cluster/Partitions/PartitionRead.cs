using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Records;
using Barnabas.Storage.Logs;
using Barnabas.Storage.Segments;

namespace Barnabas.Broker.Partitions;

/// <summary>The result of a read from either tier. The caller disposes <see cref="Records"/>. Immutable.</summary>
internal readonly record struct PartitionRead
{
    /// <summary>The records are in the object store, and are being downloaded or throttled.</summary>
    public static PartitionRead Delayed => new() { AwaitsStore = true };

    /// <summary>The records are in the object store, and the last attempt to read them failed. Clients retry this error.</summary>
    public static PartitionRead Unavailable => Delayed with { Error = ErrorCode.ReplicaNotAvailable };

    public ErrorCode Error { get; init; }

    public FileRegionSource? Records { get; init; }

    /// <summary>The aborted transactions among remote records. Null for local ones: see <see cref="RecordReader.ReadAborted"/>.</summary>
    public IReadOnlyList<AbortedTransaction>? Aborted { get; init; }

    /// <inheritdoc cref="LogReadResult.FirstEntryIncomplete"/>
    public bool FirstEntryIncomplete { get; init; }

    /// <inheritdoc cref="LogReadResult.IsInClosedSegment"/>
    public bool IsInClosedSegment { get; init; }

    /// <summary>
    /// Whether there are records, but not yet. The reader should wait, also after an error, for
    /// <see cref="Partition.RemoteReadEnded"/> or <see cref="RemoteReads.MaxWaitMs"/>, and then read again.
    /// </summary>
    public bool AwaitsStore { get; init; }

    /// <summary>Set instead of <see cref="Records"/> if compaction has left no remote record below this offset.</summary>
    public long SkippedTo { get; init; }

    public static PartitionRead Of(in LogReadResult local) => new()
    {
        Error = local.ErrorCode,
        Records = local.Records,
        FirstEntryIncomplete = local.FirstEntryIncomplete,
        IsInClosedSegment = local.IsInClosedSegment,
    };
}
