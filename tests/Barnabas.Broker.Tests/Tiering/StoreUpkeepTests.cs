using Barnabas.Broker.Tests.Embedding;
using Barnabas.Broker.Tests.ZooKeeperMode;
using Barnabas.Protocol.Errors;
using Barnabas.Storage;
using Barnabas.Storage.Tiering.Catalog;
using Barnabas.Storage.Tiering.Stores;
using static Barnabas.Broker.Tests.Embedding.QuorumSite;

namespace Barnabas.Broker.Tests.Tiering;

/// <summary>The store and its catalog over time: objects vanish or are locked, and segments come and go.</summary>
[Slow]
public sealed class StoreUpkeepTests
{
    private const string Topic = "orders";
    private const string Sweeps = "barnabas.remote.storage.sweep.interval.ms=20";

    [Theory]
    [InlineData(".log", new byte[] { 1 })]
    [InlineData(".indexes", null)]
    [InlineData(".rsm-manifest", null)]
    public async Task Lost_object_is_reported_until_it_is_back(string suffix, byte[]? left)
    {
        await using var site = await TieredSite.StartAsync(settings: Sweeps);
        await FillAsync(site, Topic, segments: 2);
        string key = site.SegmentKeys.First(key => key.EndsWith(suffix, StringComparison.Ordinal));
        byte[]? whole = site.Store[key];

        site.Store[key] = left;
        await site.UntilLoggedAsync("such as offsets 0 to 2 of orders-0");
        Assert.Contains("(missing data)", site.Broker.Monitor.Impairment);

        site.Store[key] = whole;
        await UntilAsync(() => site.Broker.Monitor.Impairment is null);
        Assert.Equal((0, 6), (site.LogOf(Topic)!.LogStartOffset, site.SegmentKeys.Count));
    }

    [Fact]
    public async Task Lost_segment_that_is_still_local_is_uploaded_again()
    {
        await using var site = await TieredSite.StartAsync(settings: Sweeps);
        await FillAsync(site, Topic, segments: 2, "local.retention.bytes=-1");
        string[] before = [.. site.SegmentKeys];
        byte[]? records = site.Store[before[1]];

        site.Store[before[1]] = null;

        await UntilAsync(() => !site.SegmentKeys.Intersect(before[..3]).Any() && site.Broker.Monitor.Impairment is null);
        Assert.Equal(records, site.Store[site.SegmentKeys[1]]);
        Assert.Equal(before[3..], site.SegmentKeys.Skip(3));
        Assert.Equal(0, site.LogOf(Topic)!.LogStartOffset);
    }

    [Theory]
    [InlineData(true, 101)]
    [InlineData(false, 2)]
    public async Task Objects_that_cannot_be_deleted_delay_no_others(bool isDenied, int count)
    {
        await using var site = await TieredSite.StartAsync();
        await FillAsync(site, Topic, segments: count + 2);
        site.Store.Fault = isDenied ? StoreFault.AccessDenied : StoreFault.Unavailable;
        Lock(site, [.. site.SegmentKeys.Where(static key => key.EndsWith(".log", StringComparison.Ordinal)).Take(count)]);

        Assert.Null(await site.AlterAsync(Topic, "retention.bytes=1"));

        await UntilAsync(() => site.SegmentKeys.Count == count);
        await site.UntilLoggedAsync($"The deletion of {(isDenied ? count : 1)} segments is stuck");
        site.Store.Heal();
        await UntilAsync(() => site.SegmentKeys.Count == 0 && site.Broker.Monitor.Impairment is null);
    }

    [Fact]
    public async Task Locked_object_of_a_deleted_topic_delays_no_other_topic()
    {
        await using var site = await TieredSite.StartAsync(settings: "barnabas.remote.storage.backup.deleted.retention.ms=0");
        await FillAsync(site, "a", segments: 2);
        await FillAsync(site, "b", segments: 2);
        Lock(site, [site.SegmentKeys[1], site.SegmentKeys[7]]);

        await using var admin = site.NewAdmin();
        (await admin.DeleteTopicsAsync(["a", "b"])).EnsureSuccess();

        await UntilAsync(() => site.SegmentKeys.Count == 2);
        site.Store.Heal();
        await UntilAsync(() => site.SegmentKeys.Count == 0 && site.Broker.Monitor.Impairment is null);
    }

    [Fact]
    public async Task Catalog_shrinks_although_its_oldest_segments_live()
    {
        await using var site = await TieredSite.StartAsync(settings: [Sweeps, "rlmm.config.remote.log.metadata.topic.num.partitions=1"]);
        await FillAsync(site, "kept", segments: 2);
        site.Store[site.SegmentKeys[0]] = null;
        await site.UntilLoggedAsync("1 segments are missing");
        await FillAsync(site, Topic, segments: 20);
        PartitionLog catalog = site.LogOf(RemoteMetadataRecords.Topic)!;

        Assert.Null(await site.AlterAsync(Topic, "retention.bytes=1"));

        // Two marks of three records, two live segments of two, and the last deleted one of four.
        await UntilAsync(() => catalog.LogEndOffset - catalog.LogStartOffset == 14);
        await site.StopBrokerAsync(1);
        site.Store.Outcome = static (_, _) => StoreOutcome.Fail;
        await site.StartBrokerAsync(1);
        await UntilAsync(() => site.LogOf("kept", 1)?.Tiering.Remote is not null && site.LogOf(Topic, 1)?.Tiering.Remote is not null);
        Assert.Equal([(2, true), (5, false)], site.LogOf("kept", 1)!.Tiering.Remote!.Finished.Select(static one => (one.EndOffset, one.IsOutdated)));
        Assert.Equal(60, site.LogOf(Topic, 1)!.Tiering.Remote!.DeletedEnd(new EpochHistory([new(0, 0)], 61)));
    }

    [Fact]
    public async Task Uploads_free_the_full_disks_of_all_replicas_after_a_long_outage()
    {
        await using var site = await TieredSite.StartAsync(
            brokers: 0, settings: ["offsets.topic.replication.factor=2", "rlmm.config.remote.log.metadata.topic.min.isr=2"]);
        foreach (int id in (int[])[1, 2])
        {
            await site.StartBrokerAsync(id, adjust: static options => options with { Disk = SmallDisk.Create(4 << 20) });
        }

        await site.CreateTopicAsync(Topic, "internal.segment.bytes=500000", "barnabas.replicate.before.ack=false");
        await site.ProduceAsync(Topic, 1);
        int probes = 0;
        site.Store.Outcome = (call, key) =>
        {
            Interlocked.Add(ref probes, key == "_barnabas/probe" ? 1 : 0);
            return call == StoreCall.Put ? StoreOutcome.Fail : StoreOutcome.Succeed;
        };
        await Wait.UntilAsync(async () => await WriteAsync() == ErrorCode.KafkaStorageError);
        await UntilAsync(() => probes > 0);

        site.Store.Heal();

        await site.UntilLocalStartAsync(Topic, 10, id: 1);
        await Wait.UntilAsync(async () => await WriteAsync() == ErrorCode.None);

        async Task<ErrorCode> WriteAsync()
        {
            var request = EmbeddedBroker.ProduceRequestOf(Topic, 0, new string('x', 200_000));
            request.Acks = 1;
            return (await ZooKeeperSite.CallAsync(site.LeaderOf(Topic), request, 9)).Responses[0].PartitionResponses[0].ErrorCode;
        }
    }

    private static void Lock(TieredSite site, HashSet<string> keys) =>
        site.Store.Outcome = (call, key) => call == StoreCall.Delete && keys.Contains(key) ? StoreOutcome.Fail : StoreOutcome.Succeed;

    private static async Task FillAsync(TieredSite site, string topic, int segments, params string[] settings)
    {
        await site.CreateTopicAsync(topic, settings);
        await site.ProduceAsync(topic, (3 * segments) + 1);
        await UntilAsync(() => site.LogOf(topic)!.Tiering.Remote?.Finished.Count == segments);
        await site.UntilLocalStartAsync(topic, settings.Length == 0 ? 3 * segments : 0);
    }
}
