using Barnabas.Storage.Tests.Support;

namespace Barnabas.Storage.Tests;

public sealed class TruncationDuringFlushTests
{
    [Fact]
    public void Records_that_replace_truncated_ones_do_not_count_as_flushed()
    {
        var disk = new FaultyDisk();
        using var fixture = new LogFixture(disk: disk);
        fixture.Add(10);
        fixture.Log.Flush();
        fixture.Add(10);
        var follower = new Thread(() =>
        {
            fixture.Log.TruncateTo(10);
            fixture.Add(15);
        });
        disk.Flushing = () =>
        {
            disk.Flushing = null;
            follower.Start();
            SpinWait.SpinUntil(() => follower.ThreadState.HasFlag(ThreadState.WaitSleepJoin) || !follower.IsAlive);
        };

        fixture.Log.Flush();
        follower.Join();

        Assert.Equal((10, 25), (fixture.Log.RecoveryPoint, fixture.Log.LogEndOffset));
    }
}
