using Barnabas.Network.Frames;

namespace Barnabas.Network.Tests.Frames;

public sealed class FramePoolsTests
{
    private const int MaxIdleBytes = 4 << 20;

    private readonly FramePools _pools = new(MaxIdleBytes, count: 4);

    [Theory]
    [InlineData(1000, false)]
    [InlineData(100_000, true)]
    public void Only_large_buffers_pass_between_pools(int size, bool passes)
    {
        byte[] buffer = _pools.For(0).Rent(size);
        _pools.For(0).Return(buffer);

        Assert.Equal(passes, ReferenceEquals(buffer, _pools.For(1).Rent(size)));
    }

    [Fact]
    public void All_pools_together_keep_the_limit_and_are_trimmed()
    {
        byte[][] buffers = [.. Enumerable.Range(0, 1000).Select(i => _pools.For(i).Rent(16 * 1024))];
        for (int i = 0; i < buffers.Length; i++)
        {
            _pools.For(i).Return(buffers[i]);
        }

        Assert.Equal(MaxIdleBytes, _pools.IdleBytes);
        _pools.Trim();
        _pools.Trim();
        Assert.Equal(0, _pools.IdleBytes);
    }
}
