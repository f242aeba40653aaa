using Barnabas.Client.Administration.Configs;
using Barnabas.Protocol.Wire;
using Barnabas.Storage;
using Barnabas.Storage.Tiering.Catalog;
using static Barnabas.Broker.Tests.Embedding.QuorumSite;

namespace Barnabas.Broker.Tests.Tiering;

/// <summary>After a recovery of the quorum, a lost change looks as if somebody had taken it back.</summary>
[Slow]
public sealed class PausedCleanupTests
{
    private const string Topic = "orders";
    private const string Pause = "barnabas.log.cleanup.paused";

    [Fact]
    public async Task Segments_of_a_topic_that_the_metadata_lacks_stay_until_the_pause_ends()
    {
        await using var site = await StartPausedAsync();
        IReadOnlyList<string> segments = site.SegmentKeys;
        string id = KafkaUuid.ToText(site.Broker.Image.Topics.Find(Topic)!.Id);

        await using var admin = site.NewAdmin();
        (await admin.DeleteTopicsAsync([Topic])).EnsureSuccess();
        await UntilAsync(() => site.Broker.Image.Topics.Find(Topic) is null);

        // Each sweep reports this object.
        string unknown = $"other-{KafkaUuid.ToText(site.Broker.Image.Topics.ById.Keys.First())}/0/00000000000000000100-{id}.log";
        site.Store[unknown] = [1];
        await UntilAsync(() => site.Log.Texts.Count(line => line.Contains(unknown, StringComparison.Ordinal)) >= 3);
        Assert.Equal(segments, site.SegmentKeys.Where(key => key != unknown));
        Assert.Equal(1, site.Metric(Pause));

        await PauseAsync(site, isOn: false);
        await UntilAsync(() => site.SegmentKeys.SequenceEqual([unknown]));
        Assert.Equal(0, site.Metric(Pause));
    }

    [Theory]
    [InlineData(true, 0)]
    [InlineData(false, 6)]
    public async Task Topic_that_is_not_known_to_be_tiered_keeps_its_remote_records_until_the_pause_ends(bool isTieredAgain, long logStart)
    {
        await using var site = await StartPausedAsync();
        Assert.Null(await site.AlterAsync(Topic, "remote.storage.enable=false", "remote.log.delete.on.disable=true"));
        await site.StopBrokerAsync(1);
        await site.StartBrokerAsync(1);
        await UntilAsync(() => site.LogOf(Topic, 1) is not null);
        Assert.Equal(0, site.LogOf(Topic, 1)!.LogStartOffset);

        Assert.Null(await site.AlterAsync(Topic, isTieredAgain ? "remote.storage.enable=true" : "retention.ms=-1"));
        await PauseAsync(site, isOn: false);

        PartitionLog log = site.LogOf(Topic, 1)!;
        await UntilAsync(() => log.Config is { IsProvisional: false, IsCleanupPaused: false } && log.LogStartOffset == logStart);
        await UntilAsync(() => site.SegmentKeys.Count == (isTieredAgain ? 6 : 0));
    }

    private static async Task<TieredSite> StartPausedAsync()
    {
        var site = await TieredSite.StartAsync(settings: "barnabas.remote.storage.sweep.interval.ms=20");
        await site.CreateTopicAsync(Topic, "local.retention.bytes=500");
        await site.ProduceAsync(Topic, 9);
        await site.UntilLocalStartAsync(Topic, 6);
        await PauseAsync(site, isOn: true);
        return site;
    }

    private static async Task PauseAsync(TieredSite site, bool isOn)
    {
        await using var admin = site.NewAdmin();
        Dictionary<ConfigResource, IReadOnlyCollection<ConfigAlteration>> change = new()
        {
            [ConfigResource.AllBrokers] = [isOn ? ConfigAlteration.Set(Pause, "true") : ConfigAlteration.Delete(Pause)],
        };
        (await admin.IncrementalAlterConfigsAsync(change)).EnsureSuccess();
        await UntilAsync(() => site.LogOf(RemoteMetadataRecords.Topic, 1)!.Config.IsCleanupPaused == isOn);
    }
}
