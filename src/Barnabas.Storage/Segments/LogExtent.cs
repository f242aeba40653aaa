namespace Barnabas.Storage.Segments;

/// <summary>The offsets of a log at one moment.</summary>
/// <param name="Start">The log start offset. Below <paramref name="LocalStart"/> if the earlier segments are only in the remote store.</param>
/// <param name="LocalStart">The first offset that can be read from this log.</param>
/// <param name="Sealed">The segments that begin below this offset are durable, with their indexes, producer snapshots and epochs.</param>
/// <param name="Flushed">The records below this offset are durable.</param>
/// <param name="End">The offset of the next record.</param>
/// <param name="CleanedUpTo">The records below this offset have been compacted.</param>
internal readonly record struct LogExtent(long Start, long LocalStart, long Sealed, long Flushed, long End, long CleanedUpTo)
{
    /// <summary>Returns the rule that these offsets break in a log whose segments begin as given, or null.</summary>
    public string? BrokenRule(long firstSegment, long activeSegment) => this switch
    {
        _ when Start > LocalStart => "the local start is below the start",
        _ when LocalStart < firstSegment => "the start is below the first segment",
        _ when LocalStart > End => "the start is beyond the end",
        _ when Flushed > End => "records beyond the end count as flushed",
        _ when Sealed > activeSegment => "the active segment counts as sealed",
        _ when CleanedUpTo > End => "records beyond the end count as compacted",
        _ => null,
    };
}
