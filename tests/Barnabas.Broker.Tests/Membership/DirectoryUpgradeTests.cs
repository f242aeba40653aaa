using Barnabas.Broker.Tests.Embedding;
using Barnabas.Broker.Tests.ZooKeeperMode;
using Barnabas.Metadata.Features;
using Barnabas.Metadata.Records;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Raft.Formatting;

namespace Barnabas.Broker.Tests.Membership;

public sealed class DirectoryUpgradeTests
{
    [Fact]
    public async Task Running_broker_registers_its_directories_once_the_metadata_can_hold_them()
    {
        await using var site = await QuorumSite.StartAsync(static options =>
        {
            new StorageFormatter(new(TimeProvider.System, new Random(1)) { Disk = options.Disk }, new Random(1)).Format(new()
            {
                LogDirectories = [Path.GetFullPath(QuorumSite.MetadataDirectory)],
                ClusterId = options.ClusterId!,
                NodeId = 9,
                BootstrapRecords =
                    [.. BootstrapRecords.Create(MetadataVersion.FromName("3.6-IV2")!).Select(static record => (ReadOnlyMemory<byte>)MetadataRecordCodec.Encode(record))],
            });
            return options;
        });
        KafkaBroker broker = await site.StartBrokerAsync(1, settings: ["log.dirs=/a,/b", "broker.heartbeat.interval.ms=100"]);
        await QuorumSite.CreateTopicAsync(broker, "orders", 1);
        var before = site.Controller.Image.Cluster.Broker(1)!;
        Assert.Empty(before.Directories);

        var upgrade = new UpdateFeaturesRequest
        {
            FeatureUpdates = [new() { Feature = FeatureName.MetadataVersion, MaxVersionLevel = MetadataVersion.FromName("3.7-IV2")!.Level, UpgradeType = 1 }],
        };
        Assert.Equal(ErrorCode.None, (await ZooKeeperSite.CallAsync(broker, upgrade, 1)).ErrorCode);

        await QuorumSite.UntilAsync(() => site.Controller.Image.Cluster.Broker(1)!.Directories.Contains(site.PartitionOf("orders").DirectoryOf(1)));
        var after = site.Controller.Image.Cluster.Broker(1)!;
        Assert.Equal((before.Epoch, false, 2), (after.Epoch, after.Fenced, after.Directories.Length));
        Assert.Equal((1, 0), (site.PartitionOf("orders").Leader, site.PartitionOf("orders").LeaderEpoch));
    }
}
