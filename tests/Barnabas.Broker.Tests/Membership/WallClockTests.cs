using Barnabas.Broker.Tests.Embedding;

namespace Barnabas.Broker.Tests.Membership;

[Slow]
public sealed class WallClockTests
{
    [Fact]
    public async Task Step_forward_fences_nobody()
    {
        var time = new SteppingClock();
        await using var site = await QuorumSite.StartAsync(options => options with { Time = time }, "broker.session.timeout.ms=600000");
        await site.StartBrokerAsync(1);
        var other = await site.StartBrokerAsync(2);
        site.Network.CutOff("broker-1");

        time.Step = TimeSpan.FromHours(1);

        // The controller looks at the sessions on each tick of its timers, and has done so when it decides on the next request.
        int ticks = time.Ticks;
        await QuorumSite.UntilAsync(() => time.Ticks > ticks + 10);
        await QuorumSite.CreateTopicAsync(other, "orders", 2);
        Assert.False(site.Controller.Image.Cluster.Broker(1)!.Fenced);
    }

    [Fact]
    public async Task Step_back_does_not_keep_a_silent_broker_alive()
    {
        var time = new SteppingClock();
        await using var site = await QuorumSite.StartAsync(options => options with { Time = time }, "broker.session.timeout.ms=4000");
        await site.StartBrokerAsync(1);

        site.Network.CutOff("broker-1");
        time.Step = TimeSpan.FromHours(-1);

        await QuorumSite.UntilAsync(() => site.Controller.Image.Cluster.Broker(1)!.Fenced);
    }

    /// <summary>The real time, whose wall clock the test sets. It counts the ticks of periodic timers.</summary>
    private sealed class SteppingClock : TimeProvider
    {
        private int _ticks;

        public TimeSpan Step { get; set; }

        public int Ticks => Volatile.Read(ref _ticks);

        public override DateTimeOffset GetUtcNow() => base.GetUtcNow() + Step;

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) => base.CreateTimer(
            argument =>
            {
                callback(argument);
                Interlocked.Add(ref _ticks, period > TimeSpan.Zero ? 1 : 0);
            },
            state,
            dueTime,
            period);
    }
}
