using Barnabas.Broker.Tests.Backups;
using Barnabas.Broker.Tests.ZooKeeperMode;
using Barnabas.Client.Administration.Topics;

namespace Barnabas.Broker.Tests.Cluster;

[Slow]
public sealed class SmallHeapTests
{
    [Fact]
    public async Task Balancer_and_restore_points_say_that_the_heap_cannot_hold_all_partitions()
    {
        await using var site = await SavingSite.StartAsync(settings: "barnabas.remote.storage.backup.shutdown.timeout.ms=0");
        await using (var admin = ZooKeeperSite.AdminOf(site.Broker))
        {
            (await admin.CreateTopicsAsync([new NewTopic("wide", Partitions: 1100)])).EnsureSuccess();
        }

        await site.StopBrokerAsync(1);
        await site.StartBrokerAsync(1, adjust: static options => options with { HeapBytes = 1 << 20 }, settings: "barnabas.balancer.mode=auto");

        await site.Log.LineAsync("The balancer needs a heap of more than 2 MiB for 1,10");
        await site.Log.LineAsync("A restore point needs a heap of more than 1 MiB for 1,10");
    }
}
