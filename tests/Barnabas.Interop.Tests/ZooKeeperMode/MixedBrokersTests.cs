using Barnabas.Interop.Tests.Clusters;

namespace Barnabas.Interop.Tests.ZooKeeperMode;

/// <summary>Our brokers and those of Apache Kafka 3.9 in one cluster on ZooKeeper, each kind as the controller, under a load that must lose nothing.</summary>
public sealed class MixedBrokersTests
{
    [Theory]
    [InlineData(3, true)]
    [InlineData(2, true)]
    [InlineData(1, false)]
    [InlineData(0, false)]
    public async Task A_cluster_is_administered_and_survives_its_controllers(int ours, bool onOriginal)
    {
        Storm.Require(when: ours != 2);
        await using var zooKeeper = await TestZooKeeper.StartAsync(onOriginal);
        // The test waits for sessions to end.
        zooKeeper.SessionTimeoutMs = 6000;
        await using var cluster = await LoadedCluster.StartOnZooKeeperAsync(ours, zooKeeper.Enroll);
        BrokerProcess[] nodes = cluster.Nodes;
        foreach (var (controller, other) in new[] { (1, 3), (3, 1) })
        {
            await zooKeeper.ElectAsync(nodes, controller);
            await new Chores(cluster, zooKeeper).DoAllAsync();

            await cluster.BalanceAsync();
            await nodes[other - 1].FreezeAsync();
            await zooKeeper.UntilGoneAsync($"/brokers/ids/{other}");
            await cluster.GoOnAsync(withGroups: false);
            await nodes[other - 1].WakeAsync();
            await zooKeeper.UntilInSyncAsync(other, "ours", LoadedCluster.Partitions);
            await cluster.AwaitInSyncAsync();
            if (Storm.IsOn || nodes[other - 1].Kind == BrokerKind.Barnabas)
            {
                await cluster.BalanceAsync();
                await nodes[other - 1].StopAsync();
                Assert.DoesNotMatch("unclean shutdown as all|shutdown was not complete", nodes[other - 1].Log);
                await cluster.ReturnAsync(nodes[other - 1]);
            }

            await cluster.KillAsync(nodes[controller - 1], () => zooKeeper.UntilGoneAsync($"/brokers/ids/{controller}"));

            // Ours takes over the files of whichever was there.
            nodes[controller - 1].Kind = ours == 2 ? BrokerKind.Barnabas : nodes[controller - 1].Kind;
            await cluster.ReturnAsync(nodes[controller - 1]);
        }

        await cluster.FinishAsync();
    }
}
