using Barnabas.Broker.Fetching;
using Microsoft.Extensions.Time.Testing;

namespace Barnabas.Broker.Tests.Fetching;

public sealed class FetchSessionCacheTests
{
    [Fact]
    public void Session_keeps_its_slot_for_two_minutes_whatever_the_wall_clock_does()
    {
        FakeTimeProvider time = new();
        SteppedWallClock clock = new(time);
        FetchSessionCache cache = new(slots: 1, clock, new Random(1));
        Assert.NotNull(cache.TryCreate([], usesTopicIds: true, isFromFollower: true));

        clock.Step(TimeSpan.FromHours(1));
        Assert.Null(cache.TryCreate([], usesTopicIds: true, isFromFollower: false));

        clock.Step(TimeSpan.FromHours(-2));
        time.Advance(TimeSpan.FromMilliseconds(FetchSessionCache.EvictionMs + 1));
        Assert.NotNull(cache.TryCreate([], usesTopicIds: true, isFromFollower: false));
    }
}
