using Barnabas.Broker.Configuration;
using Barnabas.Broker.Metadata;
using Barnabas.Broker.Tests.ZooKeeperMode;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Storage.Tiering.Catalog;
using static Barnabas.Broker.Tests.Embedding.QuorumSite;

namespace Barnabas.Broker.Tests.Tiering;

/// <summary>Nodes that disagree about the settings of tiered storage.</summary>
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
    public async Task Broker_with_a_store_of_its_own_says_so_after_the_first_upload()
    {
        await using var site = await TieredSite.StartAsync();
        await site.StartBrokerAsync(2, adjust: static options => options with { ObjectStore = new SimulatedStore() });
        await site.CreateTopicAsync(Topic);

        await site.ProduceAsync(Topic, 4);

        await site.UntilLoggedAsync("which broker 1 has uploaded. All brokers must share one store");
        Assert.Equal("in tiered storage, using the store fails (missing data)", site[2].Monitor.Impairment);
        Assert.Null(site[1].Monitor.Impairment);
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
