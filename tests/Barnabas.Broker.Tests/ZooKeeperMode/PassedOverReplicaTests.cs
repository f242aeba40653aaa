using Barnabas.Metadata.Images;

namespace Barnabas.Broker.Tests.ZooKeeperMode;

/// <summary>A partition's state tells the replicas that were away whether an election may have lost their records.</summary>
[Slow]
public sealed class PassedOverReplicaTests
{
    private const string State = "/brokers/topics/orders/partitions/0/state";

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Replica_that_returns_after_the_leader_has_recovered_marks_its_records(bool isMovedAway)
    {
        await using var site = await ZooKeeperSite.StartAsync(brokers: 3, settings: ["min.insync.replicas=1"]);
        await site.CreateTopicAsync("orders", 2, 1, 3);
        await site.ProduceAsync(2, "orders");
        await site[1].StopAsync();
        await site[3].StopAsync();
        await ZooKeeperSite.UntilAsync(() => site[2].Image.Topics.Partition("orders", 0) is { Isr: [2] });
        await site.ProduceAsync(2, "orders");
        await site[2].KillAsync();
        await site.ExpireAsync(2);
        File.Delete(site.DirectoryOf("2/replication-offset-checkpoint"));
        await site.StartBrokerAsync(1);
        await site.SetAsync("/config/topics/orders", """{"version":1,"config":{"unclean.leader.election.enable":"true"}}""");
        await ZooKeeperSite.UntilAsync(() => Orders() is { Leader: 1 });
        await site.StartBrokerAsync(3);
        await ZooKeeperSite.UntilAsync(() => Orders() is { LeaderRecoveryState: PartitionRegistration.Recovered });
        if (isMovedAway)
        {
            await site.SetAsync("/admin/reassign_partitions", """{"version":1,"partitions":[{"topic":"orders","partition":0,"replicas":[1,3]}]}""");
            await ZooKeeperSite.UntilAsync(() => Orders() is { Replicas: [1, 3] });
        }

        await site.StartBrokerAsync(2);

        await ZooKeeperSite.UntilAsync(() => isMovedAway ? Strays().Length > 0 : Orders() is { Isr.Length: 3 });
        Assert.True(File.Exists(Path.Combine(Assert.Single(Strays()), "unclean")));
        await site[3].StopAsync();
        await ZooKeeperSite.UntilAsync(() => Orders()?.Isr.Contains(3) == false);
        Assert.Equal(isMovedAway, (await site.GetAsync(State))!.Contains("barnabas_unclean_election", StringComparison.Ordinal));

        PartitionRegistration? Orders() => site[1].Image.Topics.Partition("orders", 0);

        string[] Strays() => Directory.GetDirectories(site.DirectoryOf("2"), "orders-0.*-stray");
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public async Task Last_leader_passes_over_an_absent_replica_only_after_an_unclean_stop(bool isUnclean, bool returnsAlone)
    {
        await using var site = await ZooKeeperSite.StartAsync(brokers: 3, settings: ["min.insync.replicas=1"]);
        await site.CreateTopicAsync("orders", 1, 2, 3);
        await site.ProduceAsync(1, "orders");
        await site[3].StopAsync();
        await site[2].StopAsync();
        await site[1].StopAsync();
        if (isUnclean)
        {
            File.Delete(site.DirectoryOf("1/.kafka_cleanshutdown"));
        }

        await site.StartBrokerAsync(returnsAlone ? 1 : 2);
        await (returnsAlone ? site.ProduceAsync(1, "orders") : Task.CompletedTask);
        await site.StartBrokerAsync(returnsAlone ? 2 : 1);

        await ZooKeeperSite.UntilAsync(() => site[2].Image.Topics.Partition("orders", 0) is { Isr.Length: 2 });
        Assert.Equal(isUnclean ? [3] : (int[])[], site[2].Image.Topics.Partition("orders", 0)!.Unclean.PassedOver);
    }

    [Fact]
    public async Task Unclean_stop_still_counts_if_the_session_expires_before_the_election()
    {
        await using var site = await ZooKeeperSite.StartAsync(brokers: 2);
        await site.CreateTopicAsync("orders", 1, 2);
        await site.ProduceAsync(1, "orders");
        await site[2].StopAsync();
        await site[1].StopAsync();
        File.Delete(site.DirectoryOf("1/.kafka_cleanshutdown"));
        await site.UntilGoneAsync("/controller");
        await site.SetAsync("/controller", """{"version":1,"brokerid":9,"timestamp":"0"}""");
        Task<KafkaBroker> starting = site.StartBrokerAsync(1);
        await Wait.UntilAsync(async () => await site.GetAsync("/brokers/ids/1") is not null);

        await RegisterAgainAsync();
        await site.DeleteAllAsync("/controller");
        await starting;
        await site.ProduceAsync(1, "orders");

        Assert.Equal([2], site[1].Image.Topics.Partition("orders", 0)!.Unclean.PassedOver);
        await RegisterAgainAsync();
        Assert.DoesNotContain("barnabas_unclean_start", await site.GetAsync("/brokers/ids/1"), StringComparison.Ordinal);

        async Task RegisterAgainAsync()
        {
            await site.ExpireAsync(1);
            await Wait.UntilAsync(async () => await site.GetAsync("/brokers/ids/1") is not null);
        }
    }
}
