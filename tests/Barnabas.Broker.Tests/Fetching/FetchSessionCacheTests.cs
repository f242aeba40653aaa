using Barnabas.Broker.Fetching;
using Barnabas.Memory;
using Microsoft.Extensions.Time.Testing;

namespace Barnabas.Broker.Tests.Fetching;

public sealed class FetchSessionCacheTests
{
    [Fact]
    public void Session_keeps_its_slot_for_two_minutes_whatever_the_wall_clock_does()
    {
        FakeTimeProvider time = new();
        SteppedWallClock clock = new(time);
        FetchSessionCache cache = new(slots: 1, MemoryBudget.Unlimited(), clock, new Random(1));
        Assert.NotNull(cache.TryCreate([], usesTopicIds: true, isFromFollower: false));

        clock.Step(TimeSpan.FromHours(1));
        Assert.Null(cache.TryCreate([], usesTopicIds: true, isFromFollower: false));

        clock.Step(TimeSpan.FromHours(-2));
        time.Advance(TimeSpan.FromMilliseconds(FetchSessionCache.EvictionMs + 1));
        Assert.NotNull(cache.TryCreate([], usesTopicIds: true, isFromFollower: false));
    }

    [Fact]
    public void Followers_have_a_bounded_number_of_slots_and_evict_no_consumer()
    {
        FakeTimeProvider time = new();
        FetchSessionCache cache = new(slots: 2, MemoryBudget.Unlimited(), time, new Random(1));
        FetchSession[] consumers = [Create(cache, isFromFollower: false)!, Create(cache, isFromFollower: false)!];
        time.Advance(TimeSpan.FromMilliseconds(FetchSessionCache.EvictionMs + 1));

        FetchSession[] followers = [.. Enumerable.Range(0, 30).Select(_ => Create(cache, isFromFollower: true)).OfType<FetchSession>()];

        Assert.Equal(2 * FetchSessionCache.FollowerSlotsFactor, followers.Length);
        Assert.All(consumers, session => Assert.Same(session, cache.Find(session.Id)));

        cache.Remove(followers[0].Id);
        Assert.Null(Create(cache, isFromFollower: false));
        Assert.NotNull(Create(cache, isFromFollower: true));
    }

    [Fact]
    public void Abandoned_sessions_of_followers_do_not_pile_up()
    {
        FakeTimeProvider time = new();
        FetchSessionCache cache = new(slots: 2, MemoryBudget.Unlimited(), time, new Random(1));
        for (int restart = 0; restart < 5; restart++)
        {
            Assert.NotNull(Create(cache, isFromFollower: true));
            time.Advance(TimeSpan.FromMilliseconds(FetchSessionCache.EvictionMs + 1));
        }

        Assert.Equal(2, cache.Count);
    }

    [Fact]
    public void Without_slots_a_follower_gets_no_session() =>
        Assert.Null(Create(new FetchSessionCache(slots: 0, MemoryBudget.Unlimited(), new FakeTimeProvider(), new Random(1)), isFromFollower: true));

    private static FetchSession? Create(FetchSessionCache cache, bool isFromFollower) =>
        cache.TryCreate([], usesTopicIds: true, isFromFollower);
}
