using Barnabas.Broker.Maintenance;
using Barnabas.Threading;
using Microsoft.Extensions.Time.Testing;

namespace Barnabas.Broker.Tests.Maintenance;

public sealed class ThrottleTests
{
    [Fact]
    public async Task Who_is_ahead_of_the_rate_waits_until_he_is_not()
    {
        var time = new FakeTimeProvider();
        var started = time.GetUtcNow();
        var throttle = new Throttle(static () => 1000, Threads.System, time);

        var ahead = Task.Run(() => throttle.Add(200_000, CancellationToken.None));
        await Wait.UntilEndAsync(ahead, () => time.Advance(TimeSpan.FromMilliseconds(100)));

        Assert.True(time.GetUtcNow() - started >= TimeSpan.FromSeconds(199.9), $"He went on after {time.GetUtcNow() - started}.");
    }

    [Fact]
    public async Task Higher_limit_ends_a_wait()
    {
        var time = new FakeTimeProvider();
        int reads = 0;
        var throttle = new Throttle(() => ++reads == 1 ? 1 : 1e15, Threads.System, time);

        var ahead = Task.Run(() => throttle.Add(1L << 40, CancellationToken.None));
        await Wait.UntilEndAsync(ahead, () => time.Advance(TimeSpan.FromMilliseconds(100)));

        Assert.Equal(2, reads);
    }

    [Fact]
    public void Long_pause_allows_no_burst()
    {
        var time = new FakeTimeProvider();
        var throttle = new Throttle(static () => 1000, Threads.System, time);

        time.Advance(TimeSpan.FromHours(1));

        Assert.ThrowsAny<OperationCanceledException>(() => throttle.Add(2000, new CancellationToken(canceled: true)));
    }

    [Fact]
    public void Nobody_waits_without_a_bound_or_after_the_end()
    {
        var time = new FakeTimeProvider();
        new Throttle(static () => double.MaxValue, Threads.System, time).Add(long.MaxValue, CancellationToken.None);
        Assert.ThrowsAny<OperationCanceledException>(() => new Throttle(static () => 1000, Threads.System, time).Add(200_000, new CancellationToken(canceled: true)));
    }
}
