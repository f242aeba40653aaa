using Barnabas.Threading;

namespace Barnabas.Protocol.Tests.Threading;

public sealed class ExponentialBackoffTests
{
    [Theory]
    [InlineData(0, 10, 1000, 10)]
    [InlineData(1, 10, 1000, 10)]
    [InlineData(2, 10, 1000, 20)]
    [InlineData(7, 10, 1000, 640)]
    [InlineData(8, 10, 1000, 1000)]
    [InlineData(1, 10, 5, 5)]
    [InlineData(int.MaxValue, 0, 1000, 0)]
    [InlineData(65, 1, 1000, 1000)]
    [InlineData(63, 3, long.MaxValue, long.MaxValue)]
    public void Backoff_doubles_up_to_its_maximum_and_never_overflows(int failures, long first, long max, long expected) =>
        Assert.Equal(expected, ExponentialBackoff.After(failures, first, max));
}
