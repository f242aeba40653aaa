using Barnabas.Protocol.Errors;

namespace Barnabas.Storage.Records;

/// <summary>The result of a ListOffsets search. Immutable.</summary>
/// <param name="ErrorCode">None, or why the search failed: the disk failed, a batch cannot be read, or the log is closed.</param>
/// <param name="Offset">-1 if there is no such record.</param>
/// <param name="Timestamp">The record's timestamp in milliseconds since the epoch, or -1 if the search was not for a record.</param>
/// <param name="LeaderEpoch">The leader epoch in which the record was written, or -1 if unknown.</param>
internal readonly record struct TimestampOffset(ErrorCode ErrorCode, long Offset, long Timestamp, int LeaderEpoch)
{
    public static TimestampOffset None { get; } = new(ErrorCode.None, -1, -1, -1);
}
