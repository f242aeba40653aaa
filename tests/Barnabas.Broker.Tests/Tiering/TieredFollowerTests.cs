using Barnabas.Broker.Tests.Embedding;
using Barnabas.Storage;
using Barnabas.Storage.Records;

namespace Barnabas.Broker.Tests.Tiering;

/// <summary>Followers whose leader has records only in the store.</summary>
[Slow]
public sealed class TieredFollowerTests
{
    private const string Topic = "orders";

    [Fact]
    public async Task Replica_that_lost_its_disk_skips_the_remote_records_and_keeps_their_history()
    {
        await using TieredSite site = await StartWithoutFollowerAsync();

        await site.StartBrokerAsync(2, losesDisk: true);

        PartitionLog follower = await UntilInSyncAsync(site);
        Assert.Equal(0, follower.LogStartOffset);
        Assert.InRange(follower.LocalLogStartOffset, 6, 12);
        Assert.Equal(site.LogOf(Topic, 1)!.Tiering.History.Epochs, follower.Tiering.History.Epochs);
    }

    [Fact]
    public async Task Store_that_hangs_delays_no_other_partition()
    {
        await using TieredSite site = await TieredSite.StartAsync(brokers: 2);
        await site.CreateTopicAsync("local", "remote.storage.enable=false", "local.retention.bytes=-2");
        await LeaveFollowerBehindAsync(site);
        site.Store.Outcome = static (_, key) => key.StartsWith(Topic, StringComparison.Ordinal) ? StoreOutcome.Stall : StoreOutcome.Succeed;

        await site.StartBrokerAsync(2);
        await QuorumSite.UntilAsync(() => site.Store.Stalled > 0);
        await site.ProduceAsync("local", 2);

        await QuorumSite.UntilAsync(() => site.LogOf("local", 2)?.LogEndOffset == 2);
        Assert.Equal(3, site.LogOf(Topic, 2)!.LogEndOffset);
        site.Store.Heal();
        await UntilInSyncAsync(site);
    }

    [Fact]
    public async Task Failure_of_the_store_is_reported_and_retried_without_a_warning_each_time()
    {
        await using TieredSite site = await StartWithoutFollowerAsync();
        int lookups = 0;
        site.Store.Outcome = (call, key) =>
        {
            bool reads = call is StoreCall.Read or StoreCall.Get;
            Interlocked.Add(ref lookups, reads && key.EndsWith("rsm-manifest", StringComparison.Ordinal) ? 1 : 0);
            return reads ? StoreOutcome.Fail : StoreOutcome.Succeed;
        };

        await site.StartBrokerAsync(2, settings: "replica.fetch.backoff.ms=10");

        await site.UntilLoggedAsync("rsm-manifest");

        // The fetcher warns of any other error from its eleventh time on.
        int warnings = FetcherWarnings();
        int enough = Volatile.Read(ref lookups) + 15;
        await QuorumSite.UntilAsync(() => Volatile.Read(ref lookups) >= enough);
        Assert.Equal(warnings, FetcherWarnings());
        Assert.Equal(3, site.LogOf(Topic, 2)!.LogEndOffset);
        site.Store.Heal();
        await UntilInSyncAsync(site);

        int FetcherWarnings() => site.Log.Texts.Count(static text => text.Contains("for a while: OffsetMoved"));
    }

    [Theory]
    [InlineData(false, 6)]
    [InlineData(true, 12)]
    public async Task Empty_replica_skips_all_uploaded_records_only_if_it_is_told_to(bool skipsUploaded, long localStart)
    {
        await using TieredSite site = await TieredSite.StartAsync(brokers: 2, settings: $"follower.fetch.last.tiered.offset.enable={skipsUploaded}");
        await site.CreateTopicAsync(Topic);
        await site.StopBrokerAsync(2);
        await site.ProduceAsync(Topic, 7);
        await site.UntilLocalStartAsync(Topic, 6, id: 1);
        Assert.Null(await site.AlterAsync(Topic, "local.retention.bytes=-1"));
        await QuorumSite.UntilAsync(() => site.LogOf(Topic, 1)!.Config.Tiering!.LocalRetentionBytes == -1);
        await site.ProduceAsync(Topic, 6);
        await QuorumSite.UntilAsync(() => site.LogOf(Topic, 1)!.FetchOffsetByTimestamp(ListOffsetsTimestamp.LatestTiered).Offset == 11);

        await site.StartBrokerAsync(2, losesDisk: true);

        Assert.Equal(localStart, (await UntilInSyncAsync(site)).LocalLogStartOffset);
    }

    private static async Task<TieredSite> StartWithoutFollowerAsync()
    {
        TieredSite site = await TieredSite.StartAsync(brokers: 2);
        await LeaveFollowerBehindAsync(site);
        return site;
    }

    /// <summary>Broker 2 stops at offset 3. The leader goes on to 13, and keeps only the last record.</summary>
    private static async Task LeaveFollowerBehindAsync(TieredSite site)
    {
        await site.CreateTopicAsync(Topic);
        await site.ProduceAsync(Topic, 3);
        await QuorumSite.UntilAsync(() => site.LogOf(Topic, 2)?.LogEndOffset == 3);
        await site.StopBrokerAsync(2);
        await site.ProduceAsync(Topic, 10);
        await site.UntilLocalStartAsync(Topic, 12, id: 1);
    }

    private static async Task<PartitionLog> UntilInSyncAsync(TieredSite site)
    {
        await QuorumSite.UntilAsync(() => site.LogOf(Topic, 2)?.LogEndOffset == 13 && site.Quorum.PartitionOf(Topic).Isr.Contains(2));
        return site.LogOf(Topic, 2)!;
    }
}
