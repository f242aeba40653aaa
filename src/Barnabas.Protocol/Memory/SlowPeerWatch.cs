namespace Barnabas.Memory;

/// <summary>Judges one peer at each shortage that a <see cref="MemoryBudget"/> raises. Used only by those handlers.</summary>
internal struct SlowPeerWatch
{
    /// <summary>Most clients give up on a request after this time anyway.</summary>
    public static readonly TimeSpan MaxTransferTime = TimeSpan.FromSeconds(30);

    private long _awaited;
    private long _transferred;
    private long _timestamp;

    /// <summary>Whether the peer would need longer than <see cref="MaxTransferTime"/> at its speed since the last call.</summary>
    /// <param name="awaited">The bytes that the peer has to send or read before their memory is returned.</param>
    /// <param name="transferred">All bytes that it has sent and read.</param>
    /// <param name="time">The budget's clock.</param>
    public bool IsTooSlow(long awaited, long transferred, TimeProvider time)
    {
        double expected = Math.Min(awaited, _awaited) * (MemoryBudget.ShortageInterval / MaxTransferTime);
        bool isTooSlow = transferred - _transferred < expected && time.GetElapsedTime(_timestamp) < MaxTransferTime;
        _awaited = awaited;
        _transferred = transferred;
        _timestamp = time.GetTimestamp();
        return isTooSlow;
    }
}
