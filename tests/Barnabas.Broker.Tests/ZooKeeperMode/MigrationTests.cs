using System.Collections.Immutable;
using Barnabas.Broker.Lifecycle;
using Barnabas.Client;
using Barnabas.Client.Administration.Clusters;
using Barnabas.Metadata.Features;
using Barnabas.Protocol.Messages;
using Barnabas.Storage.Directories;
using Barnabas.Storage.Disk;

namespace Barnabas.Broker.Tests.ZooKeeperMode;

/// <summary>The states of a migration, and the way back. The interop tests do the same with Apache Kafka's nodes, under load.</summary>
[Slow]
public sealed class MigrationTests
{
    private const int ControllerId = 100;
    private const string OneBatch = "replica.fetch.max.bytes=1";
    private const string Migrating = "zookeeper.metadata.migration.enable=true";

    private readonly int _port = Ports.Next();

    private string[] Quorum => [$"controller.quorum.voters={ControllerId}@127.0.0.1:{_port}", "controller.listener.names=CONTROLLER"];

    [Fact]
    public async Task A_migration_is_final_only_when_no_broker_needs_zookeeper()
    {
        await using var site = await MigrateAsync();
        await site.DeleteAllAsync("/controller");
        await Wait.UntilAsync(async () => await site.GetAsync("/controller") is not null);
        Assert.Contains("has taken over this cluster", (await Assert.ThrowsAsync<BrokerStartException>(() => site.StartBrokerAsync(3))).Message);

        await StartControllerAsync(site, "zookeeper.connect=");
        await site.CreateTopicAsync("later", 1);
        Assert.Equal(MigrationState.DualWrite, site[ControllerId].Image.Features.Migration);

        await site.StartBrokerAsync(1, ["process.roles=broker", .. Quorum]);
        await ZooKeeperSite.UntilAsync(() => site[1].Image.Features.Migration == MigrationState.Final);
        Assert.Equal(1, await site.ProduceAsync(1, "orders"));
        await using var admin = ZooKeeperSite.AdminOf(site[1]);
        (await admin.UpdateFeaturesAsync(new Dictionary<string, FeatureUpdate> { ["metadata.version"] = new(30) })).EnsureSuccess();
    }

    [Fact]
    public async Task A_cluster_goes_back_with_what_it_did_in_kraft_mode()
    {
        await using var site = await MigrateAsync();
        await site.StartBrokerAsync(1, ["process.roles=broker", .. Quorum]);
        await site.CreateTopicAsync("later", 1);
        await site.ProduceAsync(1, "later");
        long producer = await NewProducerAsync(site);

        await site.StartBrokerAsync(1, [Migrating, .. Quorum]);
        await Wait.UntilAsync(async () => (await site.GetAsync("/migration"))!.Contains($"offset\":{site[ControllerId].Image.Provenance.LastOffset},"));
        await site[ControllerId].StopAsync();
        await site.DeleteAllAsync("/migration");
        await site.DeleteAllAsync("/controller");
        await ZooKeeperSite.UntilAsync(() => site[1].Image.Cluster.ControllingBroker == 1);
        await site.CreateTopicAsync("last", 1);

        // Somebody starts the old quorum again, which knows nothing of the last topic.
        await StartControllerAsync(site, Migrating);
        await site.StartBrokerAsync(1);
        Assert.Equal((1, 1, 0), (await site.ProduceAsync(1, "orders"), await site.ProduceAsync(1, "later"), await site.ProduceAsync(1, "last")));
        Assert.True(await NewProducerAsync(site) > producer);
        Assert.Null(await site.GetAsync("/migration"));
    }

    [Fact]
    public async Task Quotas_and_producer_ids_are_copied_to_the_quorum()
    {
        long producer = -1;
        await using var site = await MigrateAsync(async before =>
        {
            producer = await NewProducerAsync(before);
            await before.SetAsync("/config/users/<default>", """{"version":1,"config":{"producer_byte_rate":"1000000"}}""");
            await before.SetAsync("/config/users/CN%3Dann", """{"version":1,"config":{"producer_byte_rate":"2000000"}}""");
        });

        var quotas = site[ControllerId].Image.ClientQuotas.Entities;
        Assert.Equal(1_000_000, quotas[new([new("user", null)])]["producer_byte_rate"]);
        Assert.Equal(2_000_000, quotas[new([new("user", "CN=ann")])]["producer_byte_rate"]);
        await site.StartBrokerAsync(1, ["process.roles=broker", .. Quorum]);
        Assert.True(await NewProducerAsync(site) > producer);
    }

    [Fact]
    public async Task Topic_whose_deletion_waits_for_a_reassignment_is_not_copied()
    {
        await using var site = await MigrateAsync(secondBroker: OneBatch, prepare: static async before =>
        {
            // The new replica gets one batch in ten seconds, so the reassignment outlasts the test.
            await before.SetAsync("/config/brokers/<default>", """{"version":1,"config":{"leader.replication.throttled.rate":"1"}}""");
            await before.SetAsync("/config/topics/moving", """{"version":1,"config":{"leader.replication.throttled.replicas":"*"}}""");
            await before.SetAsync("/brokers/topics/moving", """{"partitions":{"0":[1]}}""");
            await before.StartBrokerAsync(2, OneBatch);
            for (int i = 0; i < 30; i++)
            {
                await before.ProduceAsync(1, "moving");
            }

            await before.SetAsync("/admin/reassign_partitions", """{"version":1,"partitions":[{"topic":"moving","partition":0,"replicas":[1,2]}]}""");
            await ZooKeeperSite.UntilAsync(() => before[1].Image.Topics.Partition("moving", 0)!.AddingReplicas is [2]);
            await before.SetAsync("/admin/delete_topics/moving", "");
        });

        Assert.Equal(["orders"], site[ControllerId].Image.Topics.ByName.Keys);
        await site.UntilGoneAsync("/brokers/topics/moving");
        await site.UntilGoneAsync("/admin/delete_topics/moving");
    }

    [Fact]
    public async Task Move_ends_when_its_only_target_is_elected_uncleanly()
    {
        await using var site = await MigrateAsync(secondBroker: OneBatch, prepare: static before => before.SetAsync(
            "/config/topics/orders", """{"version":1,"config":{"min.insync.replicas":"2","unclean.leader.election.enable":"true"}}"""));
        await site[2].StopAsync();
        await using (var admin = ZooKeeperSite.AdminOf(site[1]))
        {
            var move = new Dictionary<TopicPartition, ImmutableArray<int>?> { [new("orders", 0)] = [2] };
            (await admin.AlterPartitionReassignmentsAsync(move)).EnsureSuccess();
        }

        await site[1].StopAsync();
        await site.StartBrokerAsync(2, [Migrating, .. Quorum]);
        await ZooKeeperSite.UntilAsync(() => site[2].Image.Topics.Partition("orders", 0) is { Leader: 2 });
        await site.StartBrokerAsync(1, [Migrating, .. Quorum]);

        await ZooKeeperSite.UntilAsync(() => site[2].Image.Topics.Partition("orders", 0) is { Replicas: [2] });
        Assert.Equal(0, await site.ProduceAsync(2, "orders"));
    }

    [Fact]
    public async Task New_partitions_and_settings_are_written_back_to_zookeeper()
    {
        await using var site = await MigrateAsync();
        await site.StartBrokerAsync(1, ["process.roles=broker", .. Quorum]);

        await ZooKeeperSite.CallAsync(site[1], new CreatePartitionsRequest { Topics = [new() { Name = "orders", Count = 2, Assignments = null }], TimeoutMs = 60_000 }, 3);
        await ZooKeeperSite.CallAsync(
            site[1], new AlterConfigsRequest { Resources = [new() { ResourceType = 2, ResourceName = "orders", Configs = [new() { Name = "retention.ms", Value = "-1" }] }] }, 2);

        await Wait.UntilAsync(async () => (await site.GetAsync("/config/topics/orders"))!.Contains("retention.ms"));
        Assert.Contains("\"1\":[1]", await site.GetAsync("/brokers/topics/orders"));
        Assert.Contains("\"leader\":1", await site.GetAsync("/brokers/topics/orders/partitions/1/state"));
    }

    private static async Task<long> NewProducerAsync(ZooKeeperSite site) => (await ZooKeeperSite.CallAsync(site[1], new InitProducerIdRequest { TransactionalId = null }, 4)).ProducerId;

    private Task<KafkaBroker> StartControllerAsync(ZooKeeperSite site, string setting) =>
        site.StartBrokerAsync(ControllerId, ["process.roles=controller", $"listeners=CONTROLLER://127.0.0.1:{_port}", setting, .. Quorum]);

    private async Task<ZooKeeperSite> MigrateAsync(Func<ZooKeeperSite, Task>? prepare = null, string? secondBroker = null)
    {
        var site = await ZooKeeperSite.StartAsync(brokers: 1);
        await site.CreateTopicAsync("orders", 1);
        await site.ProduceAsync(1, "orders");
        await (prepare?.Invoke(site) ?? Task.CompletedTask);
        new MetaProperties(site[1].ClusterId, ControllerId, null).Write(FileDisk.Instance, Directory.CreateDirectory(site.DirectoryOf($"{ControllerId}")).FullName);
        Assert.Equal(MigrationState.Waiting, (await StartControllerAsync(site, Migrating)).Image.Features.Migration);

        await site.StartBrokerAsync(1, [Migrating, .. Quorum]);
        if (secondBroker is not null)
        {
            await site.StartBrokerAsync(2, [Migrating, .. Quorum, secondBroker]);
        }

        // Each node replays the metadata log by itself, so a broker may be ahead of the controller's own image.
        int[] nodes = secondBroker is null ? [ControllerId, 1] : [ControllerId, 1, 2];
        await ZooKeeperSite.UntilAsync(() => nodes.All(node => site[node].Image.Features.Migration == MigrationState.DualWrite));
        return site;
    }
}
