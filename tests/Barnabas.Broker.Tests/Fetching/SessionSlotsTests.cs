using Barnabas.Broker.Fetching;
using Barnabas.Broker.Partitions;

namespace Barnabas.Broker.Tests.Fetching;

public sealed class SessionSlotsTests
{
    private const long Old = FetchSessionCache.EvictionMs + 1;

    private readonly SessionSlots _slots = new();

    [Fact]
    public void Searches_in_vain_visit_each_busy_session_once_in_two_minutes()
    {
        FetchSession[] sessions = [.. Enumerable.Range(1, 1000).Select(id => Add(id, partitions: 1))];
        Assert.Null(_slots.FindVictim(smallerThan: 1, nowMs: 1));
        Assert.Equal(0, _slots.Visits);
        Array.ForEach(sessions, static session => session.LastUsedMs = Old);

        for (int search = 0; search < 100; search++)
        {
            Assert.Null(_slots.FindVictim(smallerThan: 1, Old + search));
        }

        Assert.Equal(sessions.Length, _slots.Visits);
    }

    [Fact]
    public void Unused_session_goes_before_the_smallest_and_a_grown_one_stays()
    {
        FetchSession grown = Add(1, partitions: 1), small = Add(2, partitions: 2), unused = Add(3, partitions: 9);
        grown.LastUsedMs = small.LastUsedMs = Old;

        Assert.Same(unused, _slots.FindVictim(smallerThan: 3, Old));
        _slots.Remove(unused.Id);
        Grow(grown, partitions: 5);
        Assert.Same(small, _slots.FindVictim(smallerThan: 3, Old));
        _slots.Remove(small.Id);
        Assert.Null(_slots.FindVictim(smallerThan: 3, Old));
    }

    private static void Grow(FetchSession session, int partitions)
    {
        while (session.Count < partitions)
        {
            session.Put(new FetchedPartition(FetchKey.ByName("t", session.Count)));
        }
    }

    private FetchSession Add(int id, int partitions)
    {
        var session = new FetchSession(id, usesTopicIds: false, isFromFollower: false, createdMs: 0);
        Grow(session, partitions);
        _slots.Add(session);
        return session;
    }
}
