namespace Barnabas.Network.Frames;

/// <summary>
/// The buffers of a server. Its connections are spread over several pools, so that small requests do not all take the same
/// locks. One shared pool stands behind them. Thread-safe.
/// </summary>
internal sealed class FramePools
{
    private readonly FramePool _shared;
    private readonly FramePool[] _pools;

    public FramePools(long maxIdleBytes, int count)
    {
        long spread = maxIdleBytes / 4;
        _shared = new FramePool(maxIdleBytes - spread);
        _pools = new FramePool[count];
        for (int i = 0; i < count; i++)
        {
            _pools[i] = new FramePool(spread / count) { Shared = _shared };
        }
    }

    public long IdleBytes => _shared.IdleBytes + _pools.Sum(static pool => pool.IdleBytes);

    public FramePool For(long connection) => _pools[connection % _pools.Length];

    /// <inheritdoc cref="FramePool.Trim"/>
    public void Trim()
    {
        _shared.Trim();
        foreach (FramePool pool in _pools)
        {
            pool.Trim();
        }
    }
}
