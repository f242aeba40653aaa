namespace Barnabas.Metadata.Control;

/// <summary>
/// What a decision may depend on besides state and request. <paramref name="NextOffset"/> is the offset at which its first record will be written.
/// </summary>
internal readonly record struct ControllerContext(long NowMs, long NextOffset)
{
    /// <summary>The time for sessions and intervals, which must not be affected by a jump of the wall clock, <see cref="NowMs"/>.</summary>
    internal long MonotonicMs { get; init; } = NowMs;

    /// <summary>Whether the response waits until all records so far are committed, which the owner reports with <see cref="Controller.OnCommitted"/>.</summary>
    internal bool AwaitsCommit { get; init; }
}
