namespace Barnabas.Storage.Loading;

/// <summary>A segment whose end was truncated, because it held no complete and valid batch. Immutable.</summary>
/// <param name="File">Path of the record file.</param>
/// <param name="Position">How many bytes of the file were kept.</param>
/// <param name="Offset">The first offset that was not kept.</param>
/// <param name="BytesTruncated">How many bytes were truncated, including deleted later segments.</param>
/// <param name="SegmentsDeleted">How many later segments were deleted, because they cannot follow a gap.</param>
/// <param name="Reason">What was wrong at that position.</param>
internal sealed record RecoveryTruncation(string File, long Position, long Offset, long BytesTruncated, int SegmentsDeleted, string Reason);
