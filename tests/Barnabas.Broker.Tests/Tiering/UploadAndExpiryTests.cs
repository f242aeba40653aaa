using Barnabas.Protocol.History;
using Barnabas.Protocol.Wire;
using Barnabas.Storage;
using Barnabas.Storage.Checkpoints;
using Barnabas.Storage.Tiering.Catalog;
using Barnabas.Storage.Tiering.Stores;
using static Barnabas.Broker.Tests.Embedding.QuorumSite;

namespace Barnabas.Broker.Tests.Tiering;

/// <summary>What leaders upload and delete, and what they say when the store fails.</summary>
[Slow]
public sealed class UploadAndExpiryTests
{
    private const string Topic = "orders";
    private const string Metrics = "kafka.server.brokertopicmetrics.";

    [Fact]
    public async Task Closed_segments_leave_every_replica_and_the_log_start_stays()
    {
        await using var site = await TieredSite.StartAsync(brokers: 2);
        await site.CreateTopicAsync(Topic);

        await site.ProduceAsync(Topic, 10);

        await site.UntilLocalStartAsync(Topic, 9, id: 1);
        await site.UntilLocalStartAsync(Topic, 9, id: 2);
        Assert.Equal(0, site.LogOf(Topic, 2)!.LogStartOffset);
        Assert.Equal([0, 3, 6], StartsIn(site).Take(3));
        Assert.Null(site.Broker.Monitor.Impairment);
    }

    [Fact]
    public async Task New_leader_continues_after_the_last_upload_and_a_restart_finds_the_segments()
    {
        await using var site = await TieredSite.StartAsync(brokers: 2);
        await site.CreateTopicAsync(Topic, "local.retention.bytes=500");
        await site.ProduceAsync(Topic, 9);
        await site.UntilLocalStartAsync(Topic, 6);

        await site.StopBrokerAsync(1);
        await site.ProduceAsync(Topic, 6);
        await site.UntilLocalStartAsync(Topic, 12);
        await site.StartBrokerAsync(1);

        await UntilAsync(() => site.LogOf(Topic, 1)?.Tiering.Remote?.Finished.Count == 4);
        Assert.Equal([0, 3, 6, 9], StartsIn(site));
        Assert.Equal(0, site.LogOf(Topic, 1)!.LogStartOffset);
    }

    [Fact]
    public async Task Retention_counts_both_tiers_and_deletes_the_oldest_objects()
    {
        await using var site = await TieredSite.StartAsync();
        await site.CreateTopicAsync(Topic, "local.retention.bytes=500");
        await site.ProduceAsync(Topic, 15);
        await site.UntilLocalStartAsync(Topic, 12);

        Assert.Null(await site.AlterAsync(Topic, "retention.bytes=2000"));

        // Each segment has 810 bytes, so three are needed to keep 2000.
        await UntilAsync(() => site.SegmentKeys.Count == 6);
        Assert.Equal([6, 9], StartsIn(site));
        Assert.Equal(6, site.LogOf(Topic)!.LogStartOffset);
    }

    [Fact]
    public async Task Failing_store_keeps_the_records_local_is_named_everywhere_and_leaves_nothing_behind()
    {
        await using var site = await TieredSite.StartAsync();
        await site.CreateTopicAsync(Topic, "local.retention.bytes=500");
        site.Store.Fault = StoreFault.AccessDenied;
        site.Store.Outcome = static (call, key) =>
            call == StoreCall.Put && key.EndsWith("manifest", StringComparison.Ordinal) ? StoreOutcome.FailAfterEffect : StoreOutcome.Succeed;

        await site.ProduceAsync(Topic, 9);

        // The first errors may come from a metadata topic that does not exist yet.
        await UntilAsync(() => site.Broker.Monitor.Impairment?.Contains("access denied", StringComparison.Ordinal) == true);
        await UntilAsync(() => site.Metric(Metrics + "remotecopyerrors") >= 3);

        Assert.Equal(0, site.LogOf(Topic)!.LocalLogStartOffset);
        Assert.Equal(2, site.Metric(Metrics + "remotecopylagsegments"));
        Assert.Equal("in tiered storage, uploading fails (access denied), and 1620 bytes wait for their upload", site.Broker.Monitor.Impairment);
        Assert.Contains(await WhyAsync(site), static text => text.StartsWith("uploading fails: ", StringComparison.Ordinal));

        site.Store.Heal();
        await site.UntilLocalStartAsync(Topic, 6);
        await UntilAsync(() => site.SegmentKeys.Count == 6 && site.Broker.Monitor.Impairment is null);
        Assert.Equal(0, site.Metric(Metrics + "remotecopylagbytes"));
    }

    [Fact]
    public async Task Segment_of_old_message_formats_is_reported_and_not_uploaded_again_and_again()
    {
        await using var site = await TieredSite.StartAsync();
        await site.CreateTopicAsync(Topic, "remote.storage.enable=false", "local.retention.bytes=500");
        await site.ProduceAsync(Topic, 9);
        site.LogOf(Topic)!.Epochs.Replace([new EpochEntry(0, 4)]);

        Assert.Null(await site.AlterAsync(Topic, "remote.storage.enable=true"));

        await site.UntilLoggedAsync("give it up with barnabas delete-records and offset 3");
        Assert.Empty(site.SegmentKeys);
        site.LogOf(Topic)!.DeleteRecords(3);
        await site.UntilLocalStartAsync(Topic, 6);
        Assert.Equal([3], StartsIn(site));
    }

    [Fact]
    public async Task Upload_that_hangs_shows_its_lag_and_does_not_hold_up_a_stop()
    {
        await using var site = await TieredSite.StartAsync();
        await site.CreateTopicAsync(Topic, "local.retention.bytes=500");
        site.Store.Outcome = static (call, _) => call == StoreCall.Put ? StoreOutcome.Hang : StoreOutcome.Succeed;

        await site.ProduceAsync(Topic, 9);
        await UntilAsync(() => site.Store.Count(StoreCall.Put) > 0);

        Assert.Equal(1620, site.Metric(Metrics + "remotecopylagbytes"));
        await site.StopBrokerAsync(1).WaitAsync(TimeSpan.FromSeconds(20));
    }

    [Fact]
    public async Task Deleted_topic_leaves_no_object_even_if_its_broker_was_down()
    {
        await using var site = await TieredSite.StartAsync(brokers: 2);
        await site.CreateTopicAsync(Topic);
        await site.CreateTopicAsync("kept");
        await site.ProduceAsync(Topic, 7);
        await site.ProduceAsync("kept", 4);
        await site.UntilLocalStartAsync(Topic, 6);
        await site.UntilLocalStartAsync("kept", 3);
        await site.StopBrokerAsync(1);

        await using var admin = site.NewAdmin();
        (await admin.DeleteTopicsAsync([Topic])).EnsureSuccess();

        await UntilAsync(() => site.SegmentKeys.All(static key => key.StartsWith("kept-", StringComparison.Ordinal)));
        Assert.NotEmpty(site.SegmentKeys);
    }

    [Fact]
    public async Task Sweep_deletes_late_writes_and_only_reports_unknown_segments()
    {
        await using var site = await TieredSite.StartAsync(settings: "barnabas.remote.storage.sweep.interval.ms=20");
        await site.CreateTopicAsync(Topic, "local.retention.bytes=500");
        string id = KafkaUuid.ToText(site.Broker.Image.Topics.Find(Topic)!.Id);
        string unknown = $"{Topic}-{id}/0/00000000000000000100-{id}.log";
        site.Store[unknown] = [1, 2, 3];
        site.Store["notes.txt"] = [4];
        int puts = 0;
        site.Store.MaxLateness = TimeSpan.FromHours(1);
        site.Store.Outcome = (call, key) =>
            call == StoreCall.Put && key.EndsWith(".log", StringComparison.Ordinal) && ++puts == 1 ? StoreOutcome.ApplyLate : StoreOutcome.Succeed;
        await site.ProduceAsync(Topic, 6);
        await site.UntilLocalStartAsync(Topic, 3);
        await UntilAsync(() => site.LogOf(Topic)!.Tiering.Remote!.Unfinished.IsEmpty);

        site.Store.ApplyLateWrites();

        await site.UntilLoggedAsync("Deleted 1 objects of abandoned uploads");
        await site.UntilLoggedAsync($"has 1 objects with 3 bytes of segments that this cluster does not know, such as {unknown}");
        Assert.Equal(5, site.SegmentKeys.Count);
    }

    [Fact]
    public async Task Second_cluster_with_the_same_id_does_not_write_to_the_store()
    {
        await using var first = await TieredSite.StartAsync();
        await UntilAsync(() => first.Store["_barnabas/owner.json"] is not null);
        await using var second = await TieredSite.StartAsync(store: first.Store);
        await second.CreateTopicAsync(Topic);

        await second.ProduceAsync(Topic, 7);

        await second.UntilLoggedAsync($"belongs to a cluster with the same id, but another topic {RemoteMetadataRecords.Topic}");
        await UntilAsync(() => second.Metric(Metrics + "remotecopyerrors") > 0);
        Assert.Empty(second.SegmentKeys);
        Assert.Equal(0, second.LogOf(Topic)!.LocalLogStartOffset);
    }

    [Fact]
    public async Task Switching_off_needs_consent_and_gives_up_only_what_is_not_local()
    {
        await using var site = await TieredSite.StartAsync();
        await site.CreateTopicAsync(Topic, "local.retention.bytes=500");
        await site.ProduceAsync(Topic, 9);
        await site.UntilLocalStartAsync(Topic, 6);

        Assert.Contains("remote.log.delete.on.disable=true", await site.AlterAsync(Topic, "remote.storage.enable=false"), StringComparison.Ordinal);
        Assert.Null(await site.AlterAsync(Topic, "remote.storage.enable=false", "remote.log.delete.on.disable=true"));

        await UntilAsync(() => site.SegmentKeys.Count == 0);
        Assert.Equal(6, site.LogOf(Topic)!.LogStartOffset);
    }

    [Fact]
    public async Task Records_that_compaction_has_removed_do_not_return_when_the_topic_is_tiered_again()
    {
        await using var site = await TieredSite.StartAsync(settings: "log.cleaner.backoff.ms=20");
        await site.CreateTopicAsync(Topic, "local.retention.bytes=-1");
        await site.ProduceAsync(Topic, 7);
        PartitionLog log = site.LogOf(Topic)!;
        await UntilAsync(() => log.Tiering.Remote?.Finished.Count == 2);
        IReadOnlyList<string> copies = site.SegmentKeys;

        // Compaction removes records without keys.
        Assert.Null(await site.AlterAsync(Topic, "remote.storage.enable=false", "remote.log.delete.on.disable=true", "cleanup.policy=compact"));
        await UntilAsync(() => log.Size < 500);
        Assert.Null(await site.AlterAsync(Topic, "remote.storage.enable=true", "cleanup.policy=delete", "local.retention.bytes=1"));

        await site.UntilLocalStartAsync(Topic, 6);
        Assert.InRange(log.Tiering.Remote!.From(0, log.Tiering.History).Sum(static range => range.Segment.SizeInBytes), 0, 200);
        await UntilAsync(() => !site.SegmentKeys.Intersect(copies).Any());
        Assert.Equal(0, log.LogStartOffset);
    }

    [Fact]
    public async Task Settings_that_Apache_Kafka_refuses_are_refused()
    {
        await using var site = await TieredSite.StartAsync();
        await site.CreateTopicAsync(Topic, "local.retention.ms=1000");
        (string Setting, string Named)[] refused =
        [
            ("cleanup.policy=compact,delete", "cleanup.policy"),
            ("retention.ms=999", "local.retention.ms"),
            ("retention.bytes=0", "local.retention.bytes"),
            ("remote.copy.lag.ms=1001", "remote.copy.lag.ms"),
            ("remote.log.copy.disable=true", "remote.log.copy.disable"),
        ];

        foreach ((string setting, string named) in refused)
        {
            Assert.Contains(named, await site.AlterAsync(Topic, setting), StringComparison.Ordinal);
        }

        await UntilAsync(() => site.Broker.Image.Topics.Find(RemoteMetadataRecords.Topic) is not null);
        Assert.Contains("cannot be tiered", await site.AlterAsync(RemoteMetadataRecords.Topic, "remote.storage.enable=true"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Stray_record_in_the_metadata_topic_is_reported_and_does_not_stop_uploads()
    {
        await using var site = await TieredSite.StartAsync(settings: "rlmm.config.remote.log.metadata.topic.num.partitions=1");
        await UntilWrittenAsync(site.Broker, RemoteMetadataRecords.Topic);
        await site.CreateTopicAsync(Topic);

        await site.ProduceAsync(Topic, 4);

        await site.UntilLocalStartAsync(Topic, 3);
        await site.UntilLoggedAsync($"of {RemoteMetadataRecords.Topic}-0 is ignored");
    }

    private static IEnumerable<int> StartsIn(TieredSite site) => site.SegmentKeys
        .Where(static key => key.EndsWith(".log", StringComparison.Ordinal))
        .Select(static key => int.Parse(key.Split('/')[^1][..20], System.Globalization.CultureInfo.InvariantCulture));

    private static async Task<IEnumerable<string>> WhyAsync(TieredSite site) =>
        (await site.Broker.Monitor.History.FindPendingAsync(new HistoryQuery(HistoryKind.Topic, Topic))).Select(static happened => happened.Text);
}
