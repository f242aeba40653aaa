using System.Collections.Immutable;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Clusters;
using Barnabas.Client.Administration.Configs;
using Barnabas.Client.Administration.Offsets;
using Barnabas.Client.Administration.Topics;
using Barnabas.Client.Errors;
using Barnabas.Client.Integration.Tests.Targets;
using Barnabas.Client.Records;
using Barnabas.Protocol.Errors;

namespace Barnabas.Client.Integration.Tests.Administration;

/// <summary>The admin client but for its groups.</summary>
public abstract class AdminSuite(TargetCluster target) : ClusterSuite(target)
{
    [Fact]
    public async Task Cluster_is_described()
    {
        var cluster = await Admin.DescribeClusterAsync(new() { IncludeAuthorizedOperations = true }, Token);
        Assert.NotEmpty(cluster.ClusterId!);
        Assert.Single(cluster.Nodes);
        Assert.Equal(cluster.Nodes[0], cluster.Controller);
        Assert.Contains(AclOperation.Alter, cluster.AuthorizedOperations!.Value);
        Assert.Null((await Admin.DescribeClusterAsync(cancellation: Token)).AuthorizedOperations);
    }

    [Fact]
    public async Task Topic_lives()
    {
        string name = NewName("life");
        var created = (await Admin.CreateTopicsAsync([new(name, 3, 1) { Configs = ImmutableDictionary<string, string>.Empty.Add("retention.ms", "12345") }], cancellation: Token))[name].Value;
        Assert.Equal((3, (short)1), (created.Partitions!.Value, created.ReplicationFactor!.Value));
        Assert.Equal("12345", created.Configs!.Value.Single(static config => config.Name == "retention.ms").Value);
        await EventuallyAsync(async () => Assert.Contains(await Admin.ListTopicsAsync(cancellation: Token), topic => topic == new TopicListing(name, created.Id, false)));

        var described = (await Admin.DescribeTopicsAsync([name], cancellation: Token))[name].Value;
        Assert.Equal((name, created.Id, 3), (described.Name, described.Id, described.Partitions.Length));
        Assert.Equal(described.Partitions[2].Replicas, described.Partitions[2].InSyncReplicas);
        Assert.Equal((await Admin.DescribeClusterAsync(cancellation: Token)).Nodes[0], described.Partitions[0].Leader);
        Assert.Equal(3, (await Admin.DescribeTopicsAsync([created.Id], cancellation: Token))[created.Id].Value.Partitions.Length);

        (await Admin.CreatePartitionsAsync(new Dictionary<string, NewPartitions> { [name] = new(5) }, cancellation: Token)).EnsureSuccess();
        await EventuallyAsync(async () => Assert.Equal(5, (await Admin.DescribeTopicsAsync([name], new() { PartitionsPerAnswer = 2 }, Token))[name].Value.Partitions.Length));

        (await Admin.DeleteTopicsAsync([created.Id], cancellation: Token)).EnsureSuccess();
        await EventuallyAsync(async () => Assert.Equal(ErrorCode.UnknownTopicOrPartition, (await Admin.DescribeTopicsAsync([name], cancellation: Token))[name].Error?.Code));
        Assert.Equal(ErrorCode.UnknownTopicId, (await Admin.DescribeTopicsAsync([created.Id], cancellation: Token))[created.Id].Error!.Code);
    }

    [Fact]
    public async Task Each_topic_has_its_own_outcome()
    {
        string good = NewName("good");
        var outcomes = await Admin.CreateTopicsAsync([new(good), new("bad/name"), new($"{good}-wide", 1, 9), new($"{good}-config", 1, 1) { Configs = ImmutableDictionary<string, string>.Empty.Add("no.such.key", "1") }], cancellation: Token);
        Assert.True(outcomes[good].IsSuccess);
        Assert.Equal(ErrorCode.InvalidTopicException, outcomes["bad/name"].Error!.Code);
        Assert.Equal(ErrorCode.InvalidReplicationFactor, outcomes[$"{good}-wide"].Error!.Code);
        Assert.Equal(ErrorCode.InvalidConfig, outcomes[$"{good}-config"].Error!.Code);
        Assert.Equal(ErrorCode.TopicAlreadyExists, (await Admin.CreateTopicsAsync([new(good)], cancellation: Token))[good].Error!.Code);
        Assert.Equal(ErrorCode.InvalidPartitions, (await Admin.CreatePartitionsAsync(new Dictionary<string, NewPartitions> { [good] = new(1) }, cancellation: Token))[good].Error!.Code);
        var deleted = await Admin.DeleteTopicsAsync([good, "nobody-made-this"], cancellation: Token);
        Assert.True(deleted[good].IsSuccess);
        Assert.Equal(ErrorCode.UnknownTopicOrPartition, deleted["nobody-made-this"].Error!.Code);
    }

    [Fact]
    public async Task Check_alone_creates_nothing()
    {
        string name = NewName("check");
        (await Admin.CreateTopicsAsync([new(name, 2, 1)], new() { ValidateOnly = true }, Token)).EnsureSuccess();
        Assert.DoesNotContain(await Admin.ListTopicsAsync(cancellation: Token), topic => topic.Name == name);
    }

    [Fact]
    public async Task Configuration_is_described_and_changed()
    {
        string name = NewName("config");
        (await Admin.CreateTopicsAsync([new(name, 1, 1)], cancellation: Token)).EnsureSuccess();
        var resource = ConfigResource.Topic(name);
        await AlterAsync(ConfigAlteration.Set("cleanup.policy", "compact"), ConfigAlteration.Set("segment.ms", "1000"));
        await AlterAsync(ConfigAlteration.Append("cleanup.policy", "delete"), ConfigAlteration.Delete("segment.ms"));
        await EventuallyAsync(async () => Assert.Equal("compact,delete", (await Admin.DescribeConfigsAsync([resource], cancellation: Token))[resource].Value.Find("cleanup.policy")!.Value));
        var config = (await Admin.DescribeConfigsAsync([resource], new() { IncludeSynonyms = true, IncludeDocumentation = true }, Token))[resource].Value;
        Assert.Equal(ConfigSource.DynamicTopic, config.Find("cleanup.policy")!.Source);
        Assert.Equal(ConfigType.List, config.Find("cleanup.policy")!.Type);
        Assert.Equal("log.cleanup.policy", config.Find("cleanup.policy")!.Synonyms[^1].Name);
        Assert.NotEmpty(config.Find("cleanup.policy")!.Documentation!);
        Assert.True(config.Find("segment.ms")!.IsDefault);

        (await Admin.AlterConfigsAsync(new Dictionary<ConfigResource, IReadOnlyDictionary<string, string>> { [resource] = new Dictionary<string, string> { ["segment.bytes"] = "1048576" } }, cancellation: Token)).EnsureSuccess();
        await EventuallyAsync(async () => Assert.Equal(
            ["segment.bytes"],
            (await Admin.DescribeConfigsAsync([resource], cancellation: Token))[resource].Value.Entries.Values.Where(static entry => entry.Source == ConfigSource.DynamicTopic).Select(static entry => entry.Name)));

        var refused = await Admin.IncrementalAlterConfigsAsync(Of(resource, ConfigAlteration.Set("segment.bytes", "x")), new() { ValidateOnly = true }, Token);
        Assert.Equal(ErrorCode.InvalidConfig, refused[resource].Error!.Code);

        Task AlterAsync(params ConfigAlteration[] changes) => EnsureAsync(Admin.IncrementalAlterConfigsAsync(Of(resource, changes), cancellation: Token));

        static Dictionary<ConfigResource, IReadOnlyCollection<ConfigAlteration>> Of(ConfigResource resource, params ConfigAlteration[] changes) => new() { [resource] = changes };
    }

    [Fact]
    public async Task Configuration_of_a_broker_is_described()
    {
        int id = (await Admin.DescribeClusterAsync(cancellation: Token)).Nodes[0].Id;
        var resource = ConfigResource.Broker(id);
        var config = (await Admin.DescribeConfigsAsync([resource], cancellation: Token))[resource].Value;
        Assert.Equal("1", config.Find("num.partitions")!.Value);
    }

    [Fact]
    public async Task Resources_with_a_configuration_are_listed()
    {
        int id = (await Admin.DescribeClusterAsync(cancellation: Token)).Nodes[0].Id;
        var listing = Admin.ListConfigResourcesAsync([ConfigResourceType.Broker], cancellation: Token);
        if (IsApache39)
        {
            await AssertUnsupportedAsync(listing);
            return;
        }

        Assert.Contains(ConfigResource.Broker(id), await listing);
    }

    [Fact]
    public async Task Offsets_are_looked_for_and_records_deleted()
    {
        string name = NewName("offsets");
        (await Admin.CreateTopicsAsync([new(name, 1, 1)], cancellation: Token)).EnsureSuccess();
        await ProduceAsync(name, 1000, 3000, 2000);
        var partition = new TopicPartition(name, 0);
        Assert.Equal(3, (await FindAsync(OffsetSpec.Latest)).Offset);
        Assert.Equal(0, (await FindAsync(OffsetSpec.Earliest)).Offset);
        Assert.Equal((1, 3000), ((int)(await FindAsync(OffsetSpec.ForTimestamp(1500))).Offset, (int)(await FindAsync(OffsetSpec.ForTimestamp(1500))).Timestamp));
        Assert.Equal(1, (await FindAsync(OffsetSpec.MaxTimestamp)).Offset);
        Assert.Equal(-1, (await FindAsync(OffsetSpec.ForTimestamp(5000))).Offset);

        Assert.Equal(2, (await Admin.DeleteRecordsAsync(new Dictionary<TopicPartition, long> { [partition] = 2 }, cancellation: Token)).EnsureSuccess()[partition]);
        Assert.Equal(2, (await FindAsync(OffsetSpec.Earliest)).Offset);
        Assert.Equal(ErrorCode.OffsetOutOfRange, (await Admin.DeleteRecordsAsync(new Dictionary<TopicPartition, long> { [partition] = 9 }, cancellation: Token))[partition].Error!.Code);
        Assert.Equal(3, (await Admin.DeleteRecordsAsync(new Dictionary<TopicPartition, long> { [partition] = -1 }, cancellation: Token)).EnsureSuccess()[partition]);

        var producers = (await Admin.DescribeProducersAsync([partition], cancellation: Token))[partition].Value;
        Assert.Equal(2, Assert.Single(producers).LastSequence);
        Assert.Null(producers[0].TransactionStartOffset);

        async Task<ListedOffset> FindAsync(OffsetSpec spec) => (await Admin.ListOffsetsAsync(new Dictionary<TopicPartition, OffsetSpec> { [partition] = spec }, cancellation: Token))[partition].Value;
    }

    [Fact]
    public async Task Partition_that_is_not_there_is_waited_for_and_then_given_up()
    {
        var partition = new TopicPartition("nobody-made-this", 0);
        var outcomes = await Admin.ListOffsetsAsync(new Dictionary<TopicPartition, OffsetSpec> { [partition] = OffsetSpec.Latest }, new() { Timeout = TimeSpan.FromSeconds(1) }, Token);
        Assert.Equal(ErrorCode.UnknownTopicOrPartition, Assert.IsType<KafkaException>(Assert.IsType<KafkaTimeoutException>(outcomes[partition].Error).InnerException).Code);
    }

    [Fact]
    public async Task Log_directories_are_described()
    {
        string name = NewName("logs");
        (await Admin.CreateTopicsAsync([new(name, 1, 1)], cancellation: Token)).EnsureSuccess();
        await ProduceAsync(name, 1000);
        int id = (await Admin.DescribeClusterAsync(cancellation: Token)).Nodes[0].Id;
        var directory = Assert.Single((await Admin.DescribeLogDirsAsync([id], cancellation: Token))[id].Value);
        Assert.Null(directory.Error);
        Assert.True(directory.Replicas[new(name, 0)].Bytes > 0);
        Assert.True(directory.TotalBytes > directory.UsableBytes);
        TopicPartitionReplica there = new(new(name, 0), id), nowhere = new(new(name, 1), id);
        var places = await Admin.DescribeReplicaLogDirsAsync([there, nowhere], cancellation: Token);
        Assert.Equal(new ReplicaLogDirs(directory.Path, 0, null, -1), places[there].Value);
        Assert.Null(places[nowhere].Value.Path);
    }

    [Fact]
    public async Task Quorum_is_described()
    {
        var describing = Admin.DescribeMetadataQuorumAsync(cancellation: Token);
        if (IsApache39)
        {
            await AssertUnsupportedAsync(describing);
            return;
        }

        var quorum = await describing;
        Assert.Contains(quorum.Voters, voter => voter.Id == quorum.LeaderId);
        Assert.True(quorum.HighWatermark > 0);
    }

    [Fact]
    public async Task Features_are_described_and_an_unknown_one_is_refused()
    {
        var features = await Admin.DescribeFeaturesAsync(cancellation: Token);
        if (IsApache39)
        {
            Assert.Empty(features.Finalized);
        }
        else
        {
            Assert.Contains("metadata.version", features.Finalized.Keys);
            Assert.Contains("metadata.version", features.Supported.Keys);
        }

        var refused = await Admin.UpdateFeaturesAsync(new Dictionary<string, FeatureUpdate> { ["no.such.feature"] = new(1) }, new() { ValidateOnly = true }, Token);
        Assert.False(refused["no.such.feature"].IsSuccess);
    }

    private static async Task AssertUnsupportedAsync(Task call) =>
        Assert.Equal(ErrorCode.UnsupportedVersion, (await Assert.ThrowsAnyAsync<KafkaException>(() => call)).Code);

    private static async Task EnsureAsync<TKey, TValue>(Task<Outcomes<TKey, TValue>> call)
        where TKey : notnull => (await call).EnsureSuccess();

    private async Task ProduceAsync(string topic, params long[] timestamps)
    {
        await using var producer = Producer<string, string>();
        foreach (long timestamp in timestamps)
        {
            await producer.SendAsync(new ProducerRecord<string, string>(topic, 0, timestamp, "k", "v"), Token);
        }
    }
}
