using Barnabas.Protocol.Errors;

namespace Barnabas.Storage.Records;

/// <summary>The result of an append. Immutable.</summary>
internal readonly record struct AppendResult
{
    private const long None = -1;

    public AppendResult()
    {
    }

    /// <summary>None if the records are in the log.</summary>
    public ErrorCode ErrorCode { get; init; } = ErrorCode.None;

    /// <summary>The offset of the first record. A duplicate has the offset of the original.</summary>
    public long BaseOffset { get; init; } = None;

    public long LastOffset { get; init; } = None;

    /// <summary>The append time in milliseconds since the epoch if the topic uses LogAppendTime, otherwise -1.</summary>
    public long LogAppendTime { get; init; } = None;

    public long LogStartOffset { get; init; } = None;

    /// <summary>Whether the batch was a duplicate, in which case nothing was written.</summary>
    public bool IsDuplicate { get; init; }

    /// <summary>Whether the records must be flushed before they are acknowledged (<c>flush.messages</c>).</summary>
    internal bool IsFlushDue { get; init; }

    /// <summary>The epoch in which a leader made the append.</summary>
    internal int LeaderEpoch { get; init; }

    /// <summary>Bytes appended.</summary>
    public int SizeInBytes { get; init; }

    /// <summary>The error message for the client, or null.</summary>
    public string? ErrorMessage { get; init; }

    /// <summary>The rejected records, if the fault lies in individual records.</summary>
    public IReadOnlyList<RecordError>? RecordErrors { get; init; }

    public static AppendResult Failed(ErrorCode error, string message, IReadOnlyList<RecordError>? records = null) =>
        new() { ErrorCode = error, ErrorMessage = message, RecordErrors = records };
}
