using Barnabas.Broker.RemoteLogs;
using Barnabas.Broker.Tests.Embedding;
using Barnabas.Broker.Tests.ZooKeeperMode;
using Barnabas.Client.Administration.Topics;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Records;
using Barnabas.Storage;
using Barnabas.Storage.Tiering.Catalog;
using Barnabas.Storage.Tiering.Layout;
using Barnabas.Storage.Tiering.Stores;
using static Barnabas.Broker.Tests.Embedding.QuorumSite;

namespace Barnabas.Broker.Tests.Tiering;

/// <summary>Leaders that lack records which the store has.</summary>
[Slow]
public sealed class StoreCatchUpTests
{
    private const string Topic = "orders";
    private const string Metadata = RemoteMetadataRecords.Topic;

    [Fact]
    public async Task Unclean_leader_continues_after_the_uploaded_records()
    {
        await using var site = await TieredSite.StartWithUncleanTopicAsync(Topic);
        await site.ProduceAsync(Topic, 1);
        await site.StopBrokerAsync(2);
        await site.ProduceAsync(Topic, 7);
        await UntilUploadedAsync(site, segments: 2);

        await site.StopBrokerAsync(1);
        await site.StartBrokerAsync(2);

        Assert.Equal(6, (await UntilLedAsync(site)).LogEndOffset);
        await site.ProduceAsync(Topic, 1);
        await site.StartBrokerAsync(1);
        await UntilAsync(() => site.Quorum.PartitionOf(Topic).Isr.Contains(1));
        Assert.Equal(site.LogOf(Topic, 2)!.Tiering.History.Epochs, site.LogOf(Topic, 1)!.Tiering.History.Epochs);
    }

    [Fact]
    public async Task Unclean_leader_keeps_a_copy_of_its_records_that_the_store_lacks()
    {
        await using var site = await TieredSite.StartWithUncleanTopicAsync(Topic);
        await site.ProduceAsync(Topic, 1);
        await site.StopBrokerAsync(2);
        await site.ProduceAsync(Topic, 1);
        await site.StopBrokerAsync(1);
        await site.StartBrokerAsync(2);
        await UntilLedAsync(site);
        await site.ProduceAsync(Topic, 7);
        await UntilUploadedAsync(site, segments: 2);

        await site.StopBrokerAsync(2);
        await site.StartBrokerAsync(1);

        Assert.Equal(6, (await UntilLedAsync(site)).LogEndOffset);
        await site.UntilLoggedAsync("orders-0 gives up the offsets 1 to 1");
    }

    [Fact]
    public async Task Only_replica_gets_its_records_back_although_the_metadata_topic_was_on_the_lost_disk()
    {
        await using var site = await StartAsync();
        await site.ProduceAsync(Topic, 10);
        await UntilUploadedAsync(site, segments: 3);
        StallSegments(site);

        await LoseDiskAsync(site);

        await UntilAsync(() => site.Store.Stalled > 0);
        Assert.Equal(ErrorCode.NotLeaderOrFollower, (await FetchAsync(site, offset: 4)).ErrorCode);
        Assert.Equal(ErrorCode.NotLeaderOrFollower, await ProduceAsync(site.Broker, Topic));
        site.Store.Heal();
        PartitionLog log = await UntilLedAsync(site);
        Assert.Equal((0, 9), (log.LogStartOffset, log.HighWatermark));
        await Wait.UntilAsync(async () => (await FetchAsync(site, offset: 4)).Records.Length > 0);
    }

    [Fact]
    public async Task Unclean_leader_gives_up_on_a_frozen_store_and_says_what_it_lacks()
    {
        await using var site = await TieredSite.StartWithUncleanTopicAsync(Topic);
        await site.ProduceAsync(Topic, 1);
        await site.StopBrokerAsync(2);
        await site.ProduceAsync(Topic, 3);
        await UntilUploadedAsync(site, segments: 1);
        await site.StopBrokerAsync(1);
        StallSegments(site);
        var time = new ShiftedTime();
        await site.StartBrokerAsync(2, adjust: usual => usual with { Time = time });
        await UntilAsync(() => site.Broker.Partitions.FindTopic(Topic, Guid.Empty)?.Find(0)?.Role.AwaitsStore == true);
        Assert.Equal(ErrorCode.NotLeaderOrFollower, await ProduceAsync(site.Broker, Topic));

        time.Skip(seconds: 30);

        Assert.Equal(1, (await UntilLedAsync(site)).LogEndOffset);
        await site.UntilLoggedAsync("up to offset 2 that this leader lacks");
    }

    [Fact]
    public async Task Leader_that_restarts_while_it_waits_still_knows_that_it_has_lost_its_log()
    {
        await using var site = await StartAsync();
        await site.ProduceAsync(Topic, 4);
        await UntilUploadedAsync(site, segments: 1);
        StallSegments(site);
        await LoseDiskAsync(site);
        await UntilAsync(() => site.Store.Stalled > 0);

        await site.StopBrokerAsync(1);
        site.Store.Heal();
        await site.StartBrokerAsync(1);

        Assert.Equal(3, (await UntilLedAsync(site)).LogEndOffset);

        // Once it has led, it needs no store to start.
        await site.StopBrokerAsync(1);
        StallSegments(site);
        await site.StartBrokerAsync(1);
        await UntilLedAsync(site);
    }

    [Fact]
    public async Task Lost_log_starts_after_the_segments_that_have_expired_since_the_last_upload()
    {
        await using var site = await StartAsync();
        await site.ProduceAsync(Topic, 7);
        await UntilUploadedAsync(site, segments: 2);
        site.LogOf(Topic)!.DeleteRecords(3);
        await UntilAsync(() => site.SegmentKeys.Count == 3);

        await LoseDiskAsync(site);

        Assert.Equal(3, (await UntilLedAsync(site)).LogStartOffset);
    }

    [Fact]
    public async Task Segments_from_before_the_cluster_was_put_back_are_not_recovered()
    {
        await using var site = await StartAsync();
        await site.ProduceAsync(Topic, 4);
        await UntilUploadedAsync(site, segments: 1);
        RemoteSegment recorded = site.LogOf(Topic)!.Tiering.Remote!.Finished[0];
        await UploadAsync(0, 1, recorded.EventTimestampMs - 2);
        await UploadAsync(2, 8, recorded.EventTimestampMs - 1);
        await UploadAsync(3, 5, recorded.EventTimestampMs + 1);
        site.Broker.Partitions.Find(Topic, 0, out var partition);

        await new SegmentRecovery(partition!.Tier!, recorded.Partition, CancellationToken.None).RunAsync(0, long.MaxValue);

        Assert.Equal([2, 5], site.LogOf(Topic)!.Tiering.Remote!.Finished.Select(static segment => segment.EndOffset));

        Task UploadAsync(long start, long end, long time) => new RemoteSegments(site.Store).UploadAsync(
            recorded with { Id = Guid.NewGuid(), StartOffset = start, EndOffset = end, Epochs = [new(0, start)], EventTimestampMs = time },
            new SegmentFiles
            {
                Log = ObjectContent.Of(new byte[recorded.SizeInBytes]),
                OffsetIndex = default,
                TimeIndex = default,
                TransactionIndex = default,
                EndState = new SegmentEndState(new byte[1], new byte[1]),
            },
            CancellationToken.None);
    }

    [Fact]
    public async Task Transaction_whose_marker_was_not_uploaded_is_aborted()
    {
        await using var site = await StartAsync();
        PartitionLog before = await UntilLedAsync(site);
        using var batch = new RecordBatchBuilder(new() { ProducerId = 7, ProducerEpoch = 0, BaseSequence = 0, IsTransactional = true });
        batch.Append(0, key: null, "open"u8.ToArray());
        site.Broker.Partitions.Find(Topic, 0, out var partition);
        Assert.Equal(ErrorCode.None, partition!.AppendAsCoordinator(batch.ToArray(), 0).ErrorCode);
        before.Roll();
        byte[] marker = ControlRecords.EndTransactionBatch(new(ControlRecordType.Abort, 0), 7, 0, 0, 0, 0);
        Assert.Equal(ErrorCode.None, partition.AppendAsCoordinator(marker, 0).ErrorCode);
        await UntilUploadedAsync(site, segments: 1);

        await LoseDiskAsync(site);

        PartitionLog log = await UntilLedAsync(site);
        await UntilAsync(() => log.LastStableOffset == 2);
        await Wait.UntilAsync(async () => (await FetchAsync(site, offset: 0)).AbortedTransactions is [{ ProducerId: 7, FirstOffset: 0 }]);
    }

    [Fact]
    public async Task Switching_tiering_off_ends_the_wait_for_a_store_that_is_gone()
    {
        await using var site = await StartAsync();
        await site.ProduceAsync(Topic, 4);
        await UntilUploadedAsync(site, segments: 1);
        StallSegments(site);
        await LoseDiskAsync(site);
        await UntilAsync(() => site.Store.Stalled > 0);

        Assert.Null(await site.AlterAsync(Topic, "remote.storage.enable=false", "remote.log.delete.on.disable=true"));

        Assert.Equal(0, (await UntilLedAsync(site)).LogEndOffset);
    }

    private static async Task<TieredSite> StartAsync()
    {
        var site = await TieredSite.StartAsync(settings: "rlmm.config.remote.log.metadata.topic.num.partitions=1");
        await site.CreateTopicAsync(Topic);
        return site;
    }

    private static void StallSegments(TieredSite site) => site.Store.Outcome =
        static (_, key) => key.StartsWith(Topic, StringComparison.Ordinal) ? StoreOutcome.Stall : StoreOutcome.Succeed;

    private static async Task LoseDiskAsync(TieredSite site)
    {
        await site.StopBrokerAsync(1);
        await site.StartBrokerAsync(1, losesDisk: true);
        await using var admin = site.NewAdmin();
        (await admin.ElectLeadersAsync(ElectionType.Unclean, [new(Topic, 0), new(Metadata, 0)])).EnsureSuccess();
    }

    private static Task UntilUploadedAsync(TieredSite site, int segments) =>
        UntilAsync(() => site.LogOf(Topic)!.Tiering.Remote?.Finished.Count == segments);

    private static async Task<PartitionLog> UntilLedAsync(TieredSite site)
    {
        await UntilAsync(() => site.Broker.Partitions.Find(Topic, 0, out _) == ErrorCode.None);
        return site.LogOf(Topic)!;
    }

    private static async Task<FetchResponse.PartitionData> FetchAsync(TieredSite site, long offset)
    {
        FetchRequest request = EmbeddedBroker.FetchRequestOf(Topic, offset);
        request.IsolationLevel = 1;
        return (await ZooKeeperSite.CallAsync(site.Broker, request, 12)).Responses[0].Partitions[0];
    }
}
