namespace Barnabas.Broker.Tests.ZooKeeperMode;

public sealed class RollingRestartTests
{
    [Fact]
    public async Task Topic_is_created_while_a_broker_is_stopped_and_the_broker_catches_up()
    {
        await using var site = await ZooKeeperSite.StartAsync(brokers: 2);
        await site.CreateTopicAsync("before", 2, 1);
        await site[2].StopAsync();
        await ZooKeeperSite.UntilAsync(() => site[1].Image.Cluster.Broker(2) is null);

        await using var admin = ZooKeeperSite.AdminOf(site[1]);
        (await admin.CreateTopicsAsync([new("meanwhile", 1, 2)])).EnsureSuccess();

        Assert.Equal(0, await site.ProduceAsync(1, "meanwhile"));
        await site.StartBrokerAsync(2);
        await ZooKeeperSite.UntilAsync(() => site[1].Image.Topics.Partition("meanwhile", 0)!.Isr.Length == 2);
    }
}
