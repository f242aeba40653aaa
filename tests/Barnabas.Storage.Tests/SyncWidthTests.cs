using Barnabas.Storage.Disk;
using Microsoft.Extensions.Time.Testing;

namespace Barnabas.Storage.Tests;

/// <summary>A long queue of flushes meets volumes that serve only so many syncs at once.</summary>
public sealed class SyncWidthTests
{
    private readonly FakeTimeProvider _clock = new();

    [Theory]
    [InlineData(0.2)]
    [InlineData(15)]
    [InlineData(400)]
    public void A_volume_that_queues_nothing_gets_all_threads(double syncMs)
    {
        var width = new SyncWidth(_clock, max: 64);

        Saturate(width, TimeSpan.FromMilliseconds(syncMs), atOnce: 256);

        Assert.Equal(64, width.ForFlushes);
    }

    [Theory]
    [InlineData(19, 1)]
    [InlineData(8.3, 1)]
    [InlineData(10, 2)]
    public void A_round_waits_little_on_a_volume_with_few_operations(double syncMs, int atOnce)
    {
        var width = new SyncWidth(_clock, max: 64);

        TimeSpan longestWait = Saturate(width, TimeSpan.FromMilliseconds(syncMs), atOnce);

        Assert.InRange(longestWait.TotalMilliseconds, syncMs, 200);
    }

    /// <summary>Runs as many syncs as the width allows, first come, first served. Returns the longest of the later ones.</summary>
    private TimeSpan Saturate(SyncWidth width, TimeSpan syncTime, int atOnce)
    {
        DateTimeOffset[] freeAt = [.. Enumerable.Repeat(_clock.GetUtcNow(), atOnce)];
        Queue<(SyncWidth.Sync Sync, DateTimeOffset End)> running = [];
        TimeSpan longest = TimeSpan.Zero;
        for (int ended = 0; ended < 1000; ended++)
        {
            // Like a start, this begins with a few lone syncs.
            while (running.Count < (ended < 4 ? 1 : width.ForFlushes))
            {
                DateTimeOffset now = _clock.GetUtcNow();
                int slot = Array.IndexOf(freeAt, freeAt.Min());
                freeAt[slot] = (freeAt[slot] > now ? freeAt[slot] : now) + syncTime;
                running.Enqueue((width.Begin(), freeAt[slot]));
            }

            (SyncWidth.Sync sync, DateTimeOffset end) = running.Dequeue();
            _clock.SetUtcNow(end);
            width.End(sync);
            if (ended > 100 && _clock.GetElapsedTime(sync.Began) > longest)
            {
                longest = _clock.GetElapsedTime(sync.Began);
            }
        }

        return longest;
    }
}
