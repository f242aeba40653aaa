using Barnabas.Storage.Disk.Watching;

namespace Barnabas.Storage.Tests;

public sealed class SyncSpeedTests
{
    private readonly SyncSpeed _speed = new();

    [Fact]
    public void A_quick_disk_stays_quick_if_every_third_sync_is_held_up()
    {
        Sync(times: 100, ms: 0.2);
        for (int i = 0; i < 100; i++)
        {
            Sync(times: 2, ms: 0.2);
            Sync(times: 1, ms: 500);

            Assert.True(_speed.IsQuick);
        }
    }

    [Fact]
    public void A_long_history_does_not_hide_a_change()
    {
        Sync(times: 10_000, ms: 0.2);
        Sync(times: 20, ms: 2);
        Assert.False(_speed.IsQuick);

        Sync(times: 10_000, ms: 2);
        Sync(times: 20, ms: 0.2);
        Assert.True(_speed.IsQuick);
    }

    [Fact]
    public void Large_syncs_make_no_disk_slow()
    {
        Sync(times: 1, ms: 0.2);

        Sync(times: 100, ms: 5, bytes: 1 << 20);

        Assert.True(_speed.IsQuick);
    }

    private void Sync(int times, double ms, int bytes = 4096)
    {
        for (int i = 0; i < times; i++)
        {
            _speed.OnSync(TimeSpan.FromMilliseconds(ms), bytes);
        }
    }
}
