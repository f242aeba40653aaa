using Barnabas.Coordination.Runtime;
using Barnabas.Protocol.Errors;
using static Barnabas.Coordination.Tests.Runtime.RuntimeBench;

namespace Barnabas.Coordination.Tests.Runtime;

/// <summary>What a shard's loop does when the shard throws.</summary>
public sealed class ShardFailureTests
{
    [Fact]
    public void A_timer_whose_handler_throws_fires_again()
    {
        var bench = Loaded();
        bench.Decide(decision => decision.SetTimer(new(99), 10));

        bench.Time.Advance(TimeSpan.FromMilliseconds(10));
        bench.Time.Advance(TimeSpan.FromSeconds(1));

        Assert.Equal(["timer 99 ", "timer 99 "], bench.Shard.Events);
    }

    [Fact]
    public void An_event_that_throws_is_taken_back_like_a_failed_append()
    {
        var bench = Loaded();
        var parked = bench.Park();

        var answer = bench.Ask((shard, decision, reply) =>
        {
            decision.Reply(shard.Parked[0], "released");
            shard.Write("a", decision, reply);
            throw new InvalidOperationException("event");
        });

        Assert.Equal(nameof(ErrorCode.UnknownServerError), Answer(answer));
        Assert.Equal(nameof(ErrorCode.UnknownServerError), Answer(parked));
        Assert.Equal(["failed a UnknownServerError"], bench.Shard.Events);
        Assert.Equal("b", Answer(bench.Write("b")));
    }

    [Fact]
    public void A_continuation_that_keeps_throwing_does_not_recurse()
    {
        var bench = Loaded();

        Assert.Equal(nameof(ErrorCode.UnknownServerError), Answer(bench.Ask((_, decision, _) => Throw(decision, ErrorCode.None))));

        static void Throw(Decision decision, ErrorCode error)
        {
            decision.OnFailed(Throw);
            throw new InvalidOperationException(error.ToString());
        }
    }

    [Fact]
    public void A_shard_that_cannot_set_its_timers_serves_no_request()
    {
        var bench = new RuntimeBench();
        bench.Runtime.Load(Partition, 1, bench.Log);
        bench.Shard.FailsWhenLoaded = true;
        var early = bench.WriteLoaded("a");

        bench.RunElsewhere();

        Assert.Equal(nameof(ErrorCode.NotCoordinator), Answer(early));
        Assert.Equal(nameof(ErrorCode.NotCoordinator), Answer(bench.Read()));
    }
}
