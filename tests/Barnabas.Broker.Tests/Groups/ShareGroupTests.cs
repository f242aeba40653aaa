using Barnabas.Broker.Tests.Embedding;
using Barnabas.Broker.Tests.ZooKeeperMode;
using Barnabas.Metadata.Features;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Tests.Groups;

public sealed class ShareGroupTests
{
    private static AlterShareGroupOffsetsRequest Alter =>
        new() { GroupId = "g", Topics = [new() { TopicName = "t", Partitions = [new() { StartOffset = 1 }] }] };

    [Fact]
    public async Task Members_and_offsets_survive_a_restart_and_end_with_the_group()
    {
        await using var broker = await EmbeddedBroker.StartAsync();
        await broker.CreateTopicAsync("t");
        await broker.ProduceAsync("t", "a", "b", "c");
        await broker.PrepareAsync("g");
        Assert.Equal(ErrorCode.None, (await broker.CallAsync(Alter, 0)).Responses[0].Partitions[0].ErrorCode);
        var joined = await HeartbeatAsync(broker, 0);
        Assert.Equal([0], joined.Assignment!.TopicPartitions.Single().Partitions);

        await broker.RestartAsync();
        await broker.PrepareAsync("g");

        Assert.Equal(joined.MemberEpoch, (await HeartbeatAsync(broker, joined.MemberEpoch)).MemberEpoch);
        Assert.Equal((1, 2), await ProgressAsync(broker));
        await HeartbeatAsync(broker, -1);
        Assert.Equal(ErrorCode.None, (await broker.CallAsync(new DeleteGroupsRequest { GroupsNames = ["g"] }, 2)).Results[0].ErrorCode);
        Assert.Equal((-1, -1), await ProgressAsync(broker));
    }

    [Fact]
    public async Task A_group_has_settings_of_its_own_within_the_bounds_of_the_broker()
    {
        await using var broker = await EmbeddedBroker.StartAsync(("group.share.heartbeat.interval.ms", "6000"));
        await broker.PrepareAsync("g");
        Assert.Equal(6000, (await HeartbeatAsync(broker, 0)).HeartbeatIntervalMs);

        Assert.Equal((ErrorCode.InvalidConfig, ErrorCode.None), (await SetAsync("15001"), await SetAsync("7000")));

        Assert.Equal(7000, (await HeartbeatAsync(broker, 0)).HeartbeatIntervalMs);

        async Task<ErrorCode> SetAsync(string value) => (await broker.CallAsync(
            new IncrementalAlterConfigsRequest
            {
                Resources = [new() { ResourceType = 32, ResourceName = "g", Configs = [new() { Name = "share.heartbeat.interval.ms", Value = value }] }],
            },
            1)).Responses[0].ErrorCode;
    }

    [Fact]
    public async Task At_share_version_0_every_request_is_refused_with_advice()
    {
        await using var broker = await EmbeddedBroker.StartAsync();
        UpdateFeaturesRequest downgrade = new() { FeatureUpdates = [new() { Feature = FeatureName.ShareVersion, MaxVersionLevel = 0, UpgradeType = 2 }] };
        Assert.Equal(ErrorCode.None, (await broker.CallAsync(downgrade, 2)).ErrorCode);
        await broker.PrepareAsync("g");

        var joined = await HeartbeatAsync(broker, 0);
        ErrorCode[] errors =
        [
            joined.ErrorCode,
            (await broker.CallAsync(new ShareGroupDescribeRequest { GroupIds = ["g"] }, 1)).Groups[0].ErrorCode,
            (await broker.CallAsync(new DescribeShareGroupOffsetsRequest { Groups = [new() { GroupId = "g" }] }, 1)).Groups[0].ErrorCode,
            (await broker.CallAsync(Alter, 0)).ErrorCode,
            (await broker.CallAsync(new DeleteShareGroupOffsetsRequest { GroupId = "g" }, 0)).ErrorCode,
        ];

        Assert.All(errors, static error => Assert.Equal(ErrorCode.UnsupportedVersion, error));
        Assert.Contains("share.version=1", joined.ErrorMessage);
    }

    [Fact]
    public async Task ZooKeeper_mode_offers_no_share_API()
    {
        await using var site = await ZooKeeperSite.StartAsync(brokers: 1);

        Assert.DoesNotContain(site[1].Apis.Handlers, static handler => handler.Key.ToString().Contains("Share", StringComparison.Ordinal));
        Assert.NotNull(site[1].Apis.Find(ApiKey.JoinGroup));
    }

    private static Task<ShareGroupHeartbeatResponse> HeartbeatAsync(EmbeddedBroker broker, int epoch) =>
        broker.CallAsync(new ShareGroupHeartbeatRequest { GroupId = "g", MemberId = "member", MemberEpoch = epoch, SubscribedTopicNames = ["t"] }, 1);

    private static async Task<(long StartOffset, long Lag)> ProgressAsync(EmbeddedBroker broker)
    {
        DescribeShareGroupOffsetsRequest request = new() { Groups = [new() { GroupId = "g", Topics = [new() { TopicName = "t", Partitions = [0] }] }] };
        var partition = (await broker.CallAsync(request, 1)).Groups[0].Topics[0].Partitions[0];
        Assert.Equal(ErrorCode.None, partition.ErrorCode);
        return (partition.StartOffset, partition.Lag);
    }
}
