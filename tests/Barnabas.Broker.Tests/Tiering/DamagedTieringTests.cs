using Barnabas.Protocol.Records;
using Barnabas.Storage;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Tiering.Catalog;
using Barnabas.Storage.Tiering.Claims;
using static Barnabas.Broker.Tests.Embedding.QuorumSite;

namespace Barnabas.Broker.Tests.Tiering;

/// <summary>Tiered partitions after damage to a disk, a loss of their metadata, or an unclean election.</summary>
[Slow]
public sealed class DamagedTieringTests
{
    private const string Topic = "orders";
    private const string Metadata = RemoteMetadataRecords.Topic;
    private const string OneMetadataPartition = "rlmm.config.remote.log.metadata.topic.num.partitions=1";

    private int _sizeOfStoreMark;

    [Fact]
    public async Task Segment_that_is_damaged_on_the_leader_does_not_replace_the_intact_copies()
    {
        await using var site = await TieredSite.StartAsync(brokers: 2);
        await site.CreateTopicAsync(Topic, "remote.storage.enable=false");
        await site.ProduceAsync(Topic, 4);
        await UntilAsync(() => site.LogOf(Topic, 2)?.LogEndOffset == 4);
        FlipByte(site, Topic, position: 400);

        Assert.Null(await site.AlterAsync(Topic, "remote.storage.enable=true"));

        await site.UntilLoggedAsync("The segment that ends at offset 2 is damaged on this broker's disk, at byte 270");
        Assert.Equal(0, site.LogOf(Topic, 2)!.LocalLogStartOffset);
        await site.StopBrokerAsync(1);
        await site.UntilLocalStartAsync(Topic, 3, id: 2);
        Assert.Equal(2, site.LogOf(Topic, 2)!.Tiering.Remote!.Finished.Min!.BrokerId);
    }

    [Fact]
    public async Task Segments_that_the_metadata_topic_has_lost_return_unless_they_are_incomplete()
    {
        await using var site = await StartWithThreeRemoteSegmentsAsync();
        site.Store[site.SegmentKeys.Last(static key => key.EndsWith(".log", StringComparison.Ordinal))] = [1];
        PartitionLog metadata = site.LogOf(Metadata)!;
        metadata.DeleteRecords(metadata.HighWatermark);

        await site.StopBrokerAsync(1);
        await site.StartBrokerAsync(1);

        await site.UntilLoggedAsync("offsets 6 to 8 are neither on this broker nor");
        Assert.Equal([0, 3], site.LogOf(Topic)!.Tiering.Remote!.Finished.Select(static segment => segment.StartOffset));
    }

    [Theory]
    [InlineData("retention.ms=1000")]
    [InlineData("retention.bytes=1")]
    public async Task Hole_expires_with_the_segment_after_it(string retention)
    {
        await using var site = await StartWithThreeRemoteSegmentsAsync();
        site.Store[site.SegmentKeys[3]] = null;
        PartitionLog metadata = site.LogOf(Metadata)!;
        metadata.DeleteRecords(metadata.HighWatermark);
        await site.StopBrokerAsync(1);
        await site.StartBrokerAsync(1);
        await site.UntilLoggedAsync("offsets 3 to 5 are neither on this broker nor");
        Assert.Equal(0, site.LogOf(Topic)!.LogStartOffset);

        Assert.Null(await site.AlterAsync(Topic, retention));

        await UntilAsync(() => site.LogOf(Topic)!.LogStartOffset >= 9 && site.Broker.Monitor.Impairment is null);
    }

    /// <summary>The record could still be decoded, with a wrong end of the segment or at a wrong offset.</summary>
    [Theory]
    [InlineData(RecordBatchHeader.Size + 69)]
    [InlineData(sizeof(long) - 2)]
    [InlineData(RecordBatchHeader.LastOffsetDeltaOffset + 2)]
    public async Task Damaged_metadata_record_is_replaced_from_the_manifest(int position)
    {
        await using var site = await StartWithThreeRemoteSegmentsAsync();
        FlipByte(site, Metadata, _sizeOfStoreMark + position);

        await site.StopBrokerAsync(1);
        await site.StartBrokerAsync(1);

        await site.UntilLoggedAsync("found 1 segments in the store");
        Assert.Equal([2, 5, 8], site.LogOf(Topic)!.Tiering.Remote!.Finished.Select(static segment => segment.EndOffset));
    }

    [Fact]
    public async Task Catalog_starts_over_if_the_metadata_topic_was_truncated_and_has_grown_again()
    {
        await using var site = await StartWithThreeRemoteSegmentsAsync();
        await site.StartBrokerAsync(2, settings: "remote.log.manager.task.interval.ms=3600000");
        await CreateTopicAsync(site.Broker, "other", 2);
        await UntilAsync(() => site.LogOf("other", 2) is not null);
        var tier = site[2].Partitions.FindTopic("other", Guid.Empty)!.Find(0)!.Tier!;
        RemotePartition partition = site.LogOf(Topic)!.Tiering.Remote!.Finished.Min!.Partition;
        await tier.RefreshAsync(partition, CancellationToken.None);

        site.LogOf(Metadata)!.TruncateTo(site.LogOf(Metadata)!.LogEndOffset - 2);
        site.Store[site.SegmentKeys.Last(static key => key.EndsWith(".log", StringComparison.Ordinal))] = null;
        await site.StopBrokerAsync(1);
        await site.StartBrokerAsync(1);
        await site.ProduceAsync(Topic, 6);
        await site.UntilLocalStartAsync(Topic, 15);
        await UntilAsync(() => site[2].Image.Topics.Partition(Metadata, 0)!.LeaderEpoch == site.Quorum.PartitionOf(Metadata).LeaderEpoch);
        await tier.RefreshAsync(partition, CancellationToken.None);

        Assert.Equal([0, 3, 9, 12], tier.Catalog.Find(partition.TopicId, 0)!.Finished.Select(static segment => segment.StartOffset));
    }

    [Fact]
    public async Task Recovery_of_segments_goes_on_where_the_store_has_failed()
    {
        await using var site = await StartWithThreeRemoteSegmentsAsync();
        PartitionLog metadata = site.LogOf(Metadata)!;
        metadata.DeleteRecords(metadata.HighWatermark);
        await site.StopBrokerAsync(1);
        string last = site.SegmentKeys.Last(static key => key.EndsWith("manifest", StringComparison.Ordinal));
        site.Store.Outcome = (_, key) => key == last ? StoreOutcome.Fail : StoreOutcome.Succeed;

        await site.StartBrokerAsync(1);

        await UntilAsync(() => site.LogOf(Topic, 1)?.Tiering.Remote?.Finished.Count == 2);
        site.Store.Heal();
        await site.UntilLoggedAsync("found 1 segments in the store");
    }

    [Fact]
    public async Task New_replica_copies_from_a_segment_that_agrees_with_the_leader_only_in_part()
    {
        await using var site = await TieredSite.StartWithUncleanTopicAsync(Topic);
        await site.ProduceAsync(Topic, 4);
        await UntilAsync(() => site.LogOf(Topic, 2)?.LogEndOffset == 4);
        site.LogOf(Topic, 2)!.Roll();
        await site.ProduceAsync(Topic, 3);
        await site.UntilLocalStartAsync(Topic, 4, id: 2);
        await site.StopBrokerAsync(1);
        await UntilAsync(() => site.Quorum.PartitionOf(Topic).Leader == 2);

        // As if it had followed an unclean leader. The store has offsets 3 to 5 in one segment.
        site.LogOf(Topic, 2)!.TruncateTo(5);
        await site.StopBrokerAsync(2);
        await site.StartBrokerAsync(2);
        await site.UntilLoggedAsync("the store has committed records up to offset 5 that this leader lacks");
        await site.StartBrokerAsync(1, losesDisk: true);

        await UntilAsync(() => site.Quorum.PartitionOf(Topic).Isr.Contains(1) && site.LogOf(Topic, 1)?.LogEndOffset == 5);
        Assert.Equal(0, site.LogOf(Topic, 1)!.LogStartOffset);
        Assert.Equal(3, site.LogOf(Topic, 1)!.LocalLogStartOffset);
    }

    private async Task<TieredSite> StartWithThreeRemoteSegmentsAsync()
    {
        var site = await TieredSite.StartAsync(settings: OneMetadataPartition);
        await UntilAsync(() => site.Store[StoreClaims.Key] is not null);
        _sizeOfStoreMark = (int)site.LogOf(Metadata)!.Size;
        await site.CreateTopicAsync(Topic);
        await site.ProduceAsync(Topic, 10);
        await site.UntilLocalStartAsync(Topic, 9);
        return site;
    }

    private static void FlipByte(TieredSite site, string topic, int position)
    {
        using IDiskFile file = site.DiskOf(1).Open(Path.Combine(site.LogOf(topic, 1)!.DirectoryPath, $"{0:D20}.log"), create: false);
        byte[] bytes = new byte[1];
        file.Read(bytes, position);
        bytes[0] ^= 1;
        file.Write(bytes, position);
    }
}
