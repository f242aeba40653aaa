using Barnabas.Broker.Configuration;
using Barnabas.Broker.Metadata;
using Barnabas.Broker.RemoteLogs;
using Barnabas.Broker.Tests.ZooKeeperMode;
using Barnabas.Client.Errors;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Storage.Tiering.Catalog;
using Barnabas.Storage.Tiering.Claims;
using static Barnabas.Broker.Tests.Embedding.QuorumSite;

namespace Barnabas.Broker.Tests.Tiering;

/// <summary>Nodes that disagree about the settings of tiered storage.</summary>
[Slow]
public sealed class MisconfiguredTieringTests
{
    private const string Topic = "orders";
    private const string PartitionsKey = "rlmm.config.remote.log.metadata.topic.num.partitions";

    [Fact]
    public void Controller_without_a_store_needs_consent_to_switch_tiering_off()
    {
        ControllerConfigValidator validator = new(BrokerConfiguration.Parse(new Dictionary<string, string> { ["node.id"] = "1" }));
        Dictionary<string, string> tiered = new() { ["remote.storage.enable"] = "true" };
        Dictionary<string, string> replaced = new() { ["retention.ms"] = "-1" };

        Assert.Equal(ErrorCode.InvalidConfig, validator.Validate(ConfigResource.Topic(Topic), replaced, tiered).Code);

        replaced["remote.log.delete.on.disable"] = "true";
        Assert.False(validator.Validate(ConfigResource.Topic(Topic), replaced, tiered).IsFailure);
    }

    [Fact]
    public async Task Broker_with_another_store_writes_nothing_until_the_operator_moves_the_cluster_there()
    {
        await using var site = await TieredSite.StartAsync();
        await UntilAsync(() => site.Store[StoreClaims.Key] is not null);
        var other = new SimulatedStore();
        await site.StopBrokerAsync(1);
        await site.StartBrokerAsync(1, adjust: options => options with { ObjectStore = other });
        await site.CreateTopicAsync(Topic);
        await site.ProduceAsync(Topic, 4);

        await UntilAsync(() => site.Broker.Monitor.Impairment?.Contains("uploading fails (not the cluster's store)") == true);
        Assert.Empty(other.Keys);
        Assert.Equal(0, site.LogOf(Topic)!.LocalLogStartOffset);

        other[StoreIdentity.Key] = [.. site.Store[StoreIdentity.Key]!, (byte)'\n'];
        await site.UntilLocalStartAsync(Topic, 3);
    }

    [Fact]
    public async Task Cluster_that_has_recorded_no_store_adopts_only_the_one_with_its_segments()
    {
        await using var site = await TieredSite.StartAsync(settings: $"{PartitionsKey}=1");
        await UntilAsync(() => site.Store[StoreClaims.Key] is not null);
        long afterMark = site.LogOf(RemoteMetadataRecords.Topic)!.HighWatermark;
        await site.CreateTopicAsync(Topic);
        await site.ProduceAsync(Topic, 4);
        await site.UntilLocalStartAsync(Topic, 3);
        site.LogOf(RemoteMetadataRecords.Topic)!.DeleteRecords(afterMark);
        await site.StopBrokerAsync(1);
        site.Store[StoreClaims.Key] = null;
        site.Store[StoreIdentity.Key] = null;

        await site.StartBrokerAsync(1, adjust: static options => options with { ObjectStore = new SimulatedStore() });
        await UntilAsync(() => site.Broker.Monitor.Impairment?.Contains("not the cluster's store") == true);
        await site.StopBrokerAsync(1);
        await site.StartBrokerAsync(1);

        await UntilAsync(() => site.Store[StoreClaims.Key] is not null);
    }

    [Fact]
    public async Task No_tiered_replica_gets_onto_a_broker_without_a_store()
    {
        const string Refusal = "cannot have replicas on broker 2,";
        await using var site = await TieredSite.StartAsync();
        await site.CreateTopicAsync(Topic);
        await site.StartBrokerAsync(2, settings: "barnabas.remote.storage.url=");
        await CreateTopicAsync(site.Broker, "local", 2);
        var grow = new CreatePartitionsRequest
        {
            TimeoutMs = 60_000,
            Topics = [new() { Name = Topic, Count = 2, Assignments = [new() { BrokerIds = [2] }] }],
        };
        var move = new AlterPartitionReassignmentsRequest { Topics = [new() { Name = Topic, Partitions = [new() { Replicas = [2] }] }] };

        Assert.Contains(Refusal, await site.AlterAsync("local", "remote.storage.enable=true"));
        Assert.Contains(Refusal, (await Assert.ThrowsAnyAsync<KafkaException>(() => site.CreateTopicAsync("new"))).Message);
        Assert.Contains(Refusal, (await ZooKeeperSite.CallAsync(site.Broker, grow, 3)).Results[0].ErrorMessage);
        Assert.Contains(Refusal, (await ZooKeeperSite.CallAsync(site.Broker, move, 0)).Responses[0].Partitions[0].ErrorMessage);

        await site.StopBrokerAsync(2);
        await site.StartBrokerAsync(2);
        Assert.Null(await site.AlterAsync("local", "remote.storage.enable=true"));
    }

    [Fact]
    public async Task Metadata_topic_cannot_be_destroyed()
    {
        const string Name = RemoteMetadataRecords.Topic;
        await using var site = await TieredSite.StartAsync();
        await UntilAsync(() => site.Store[StoreClaims.Key] is not null);
        var delete = new DeleteTopicsRequest { TimeoutMs = 60_000, Topics = [new() { Name = Name }] };
        var empty = new DeleteRecordsRequest { Topics = [new() { Name = Name, Partitions = [new() { Offset = -1 }] }] };

        Assert.Equal(ErrorCode.PolicyViolation, (await ZooKeeperSite.CallAsync(site.Broker, delete, 6)).Responses[0].ErrorCode);
        Assert.Equal(ErrorCode.InvalidTopicException, (await ZooKeeperSite.CallAsync(site.Broker, empty, 2)).Topics[0].Partitions[0].ErrorCode);
        foreach (string setting in (string[])["retention.ms=86400000", "retention.bytes=1000000", "cleanup.policy=compact"])
        {
            Assert.Contains("lists what is in the remote store", await site.AlterAsync(Name, setting));
        }

        Assert.Null(await site.AlterAsync(Name, "segment.ms=86400000"));
    }

    /// <summary>It would miss segments, and write records where no other broker expects them.</summary>
    [Fact]
    public async Task Broker_that_expects_fewer_metadata_partitions_uploads_nothing()
    {
        await using var site = await TieredSite.StartAsync();
        await UntilAsync(() => site.Broker.Image.Topics.Find(RemoteMetadataRecords.Topic) is not null);
        await site.StopBrokerAsync(1);

        await site.StartBrokerAsync(1, settings: $"{PartitionsKey}=1");

        await site.UntilLoggedAsync("was not created with 1 partitions. It has 2");
    }

    [Fact]
    public async Task Metadata_topic_gets_no_further_partitions()
    {
        await using var site = await TieredSite.StartAsync();
        await UntilAsync(() => site.Broker.Image.Topics.Find(RemoteMetadataRecords.Topic) is not null);
        var request = new CreatePartitionsRequest
        {
            TimeoutMs = 60_000,
            Topics = [new() { Name = RemoteMetadataRecords.Topic, Count = 3, Assignments = null }],
        };

        var response = await ZooKeeperSite.CallAsync(site.Broker, request, 3);

        Assert.Equal(ErrorCode.InvalidPartitions, response.Results[0].ErrorCode);
    }
}
