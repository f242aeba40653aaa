using Barnabas.Broker.Tests.Embedding;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Tests.Groups;

public sealed class StreamsGroupTests
{
    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task A_member_gets_its_tasks_once_the_broker_has_created_the_internal_topics(short version)
    {
        await using var broker = await EmbeddedBroker.StartAsync();
        await broker.CreateTopicAsync("t", 3);
        await broker.PrepareAsync("g");
        await SetAsync(broker, ("streams.initial.rebalance.delay.ms", "0"), ("streams.assignment.interval.ms", "0"), ("streams.heartbeat.interval.ms", "7000"));

        var response = await broker.CallAsync(Join(), version);
        Assert.Equal(("Internal topics are missing: g-changelog", 7000), (response.Status!.Single().StatusDetail.Split(';')[0], response.HeartbeatIntervalMs));
        await Wait.UntilAsync(async () =>
        {
            response = await broker.CallAsync(new StreamsGroupHeartbeatRequest { GroupId = "g", MemberId = "m", MemberEpoch = response.MemberEpoch }, version);
            return response.ActiveTasks is [_];
        });

        Assert.Equal([0, 1, 2], response.ActiveTasks![0].Partitions);
        var configs = await broker.CallAsync(
            new DescribeConfigsRequest { Resources = [new() { ResourceType = 2, ResourceName = "g-changelog", ConfigurationKeys = ["cleanup.policy"] }] }, 4);
        Assert.Equal("compact", configs.Results[0].Configs.Single().Value);
        var described = await broker.CallAsync(
            new StreamsGroupDescribeRequest { GroupIds = ["g", "none", "", "g"], IncludeAuthorizedOperations = true, IncludeTopologyDescription = version > 0 },
            version);
        Assert.Equal([ErrorCode.None, ErrorCode.GroupIdNotFound, ErrorCode.InvalidGroupId], described.Groups.Select(static group => group.ErrorCode));
        Assert.Equal(("Stable", version), (described.Groups[0].GroupState, described.Groups[0].TopologyDescriptionStatus));
        Assert.Equal(3, described.Groups[0].Topology!.Subtopologies![0].StateChangelogTopics[0].Partitions);
        Assert.True(described.Groups[0].AuthorizedOperations > 0);
    }

    [Fact]
    public async Task Members_learn_why_a_topology_or_its_topics_are_refused()
    {
        await using var broker = await EmbeddedBroker.StartAsync();
        await broker.CreateTopicAsync("t");
        await broker.PrepareAsync("g");

        Assert.Equal(ErrorCode.StreamsInvalidTopology, (await broker.CallAsync(Join(changelog: "__consumer_offsets"), 1)).ErrorCode);
        Assert.Equal(ErrorCode.StreamsInvalidTopology, (await broker.CallAsync(Join(changelog: "a b"), 1)).ErrorCode);
        await Wait.UntilAsync(async () => (await broker.CallAsync(Join(replicas: 3), 1)).Status!.Exists(
            static status => status.StatusDetail.Contains("; Creation failed: g-changelog (", StringComparison.Ordinal)));
        Assert.Equal(ErrorCode.UnsupportedVersion, (await broker.CallAsync(new StreamsGroupTopologyDescriptionUpdateRequest { GroupId = "g" }, 0)).ErrorCode);
    }

    [Fact]
    public async Task A_broker_whose_configuration_leaves_out_the_protocol_refuses_it()
    {
        await using var broker = await EmbeddedBroker.StartAsync(("group.coordinator.rebalance.protocols", "classic,consumer"));

        Assert.Equal(ErrorCode.UnsupportedVersion, (await broker.CallAsync(Join(), 1)).ErrorCode);
        Assert.Equal(ErrorCode.UnsupportedVersion, (await broker.CallAsync(new StreamsGroupDescribeRequest { GroupIds = ["g"] }, 1)).Groups[0].ErrorCode);
    }

    [Fact]
    public async Task A_cluster_without_the_feature_refuses_the_protocol()
    {
        await using var broker = await EmbeddedBroker.StartAsync();
        var lowered = await broker.CallAsync(
            new UpdateFeaturesRequest { FeatureUpdates = [new() { Feature = "streams.version", MaxVersionLevel = 0, UpgradeType = 2 }] }, 2);
        Assert.Equal(ErrorCode.None, lowered.ErrorCode);

        await Wait.UntilAsync(async () => (await broker.CallAsync(Join(), 1)).ErrorCode == ErrorCode.UnsupportedVersion);
    }

    private static async Task SetAsync(EmbeddedBroker broker, params (string Name, string Value)[] configs)
    {
        var altered = await broker.CallAsync(
            new IncrementalAlterConfigsRequest
            {
                Resources =
                [
                    new()
                    {
                        ResourceType = 32,
                        ResourceName = "g",
                        Configs = [.. configs.Select(static one => new IncrementalAlterConfigsRequest.AlterableConfig { Name = one.Name, Value = one.Value })],
                    },
                ],
            },
            1);
        Assert.Equal(ErrorCode.None, altered.Responses[0].ErrorCode);
    }

    private static StreamsGroupHeartbeatRequest Join(string changelog = "g-changelog", short replicas = 0) => new()
    {
        GroupId = "g",
        MemberId = "m",
        ProcessId = "p",
        RebalanceTimeoutMs = 30_000,
        ActiveTasks = [],
        StandbyTasks = [],
        WarmupTasks = [],
        Topology = new()
        {
            Subtopologies =
            [
                new()
                {
                    SubtopologyId = "0",
                    SourceTopics = ["t"],
                    StateChangelogTopics =
                    [
                        new() { Name = changelog, ReplicationFactor = replicas, TopicConfigs = [new() { Key = "cleanup.policy", Value = "compact" }] },
                    ],
                },
            ],
        },
    };
}
