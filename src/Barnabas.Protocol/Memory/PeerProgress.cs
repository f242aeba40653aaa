namespace Barnabas.Memory;

/// <summary>Follows one peer from each shortage that a <see cref="MemoryBudget"/> raises to the next. Used only by those handlers.</summary>
internal struct PeerProgress
{
    /// <summary>Less does not count as progress, or a byte now and then would hold memory for ever.</summary>
    public const int MinBytes = 8 * 1024;

    public static readonly TimeSpan StallTimeout = TimeSpan.FromSeconds(6);

    private long? _checkedAt;
    private long _transferred;

    /// <summary>Adds up the checks instead of reading the clock, so that a pause of the node is not held against the peer.</summary>
    private TimeSpan _stalledFor;

    /// <summary>Whether the peer has made no progress for <see cref="StallTimeout"/>. Reports any progress to the budget.</summary>
    /// <param name="isAwaited">Whether the peer has to send or read something before memory is returned.</param>
    /// <param name="transferred">All bytes that it has sent and read.</param>
    /// <param name="memory">The budget that is short.</param>
    /// <param name="time">The budget's clock.</param>
    public bool HasStalled(bool isAwaited, long transferred, MemoryBudget memory, TimeProvider time)
    {
        bool isStillAwaited = isAwaited && _checkedAt is { } last && time.GetElapsedTime(last) < MemoryBudget.MaxWait;
        _checkedAt = isAwaited ? time.GetTimestamp() : null;
        if (isStillAwaited && transferred - _transferred < MinBytes)
        {
            _stalledFor += MemoryBudget.ShortageInterval;
            return _stalledFor >= StallTimeout;
        }

        if (isStillAwaited)
        {
            memory.NoteProgress();
        }

        _transferred = transferred;
        _stalledFor = TimeSpan.Zero;
        return false;
    }
}
