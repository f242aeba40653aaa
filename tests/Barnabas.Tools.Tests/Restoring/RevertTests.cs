using Barnabas.Client;
using Barnabas.Client.Producing;
using Barnabas.Client.Records;
using Barnabas.Tools.Tests.Running;

namespace Barnabas.Tools.Tests.Restoring;

/// <summary>The ways in which <c>barnabas revert</c> could write a value that a key did not have at the time.</summary>
[Slow]
public sealed class RevertTests
{
    private static readonly TopicPartition Prices = new("prices", 0);

    private static long NowMs => TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds();

    [Fact]
    public async Task A_topic_that_is_not_compacted_and_a_time_before_the_history_are_refused()
    {
        await using var site = await LostCluster.StartAsync(1);
        await site.Kafka.CreateTopicAsync(Prices.Topic, 1);
        await using var producer = site.Kafka.CreateProducer<string, string>();
        await WriteAsync(producer, "good");
        await site.NextPointAsync();

        Assert.Contains("is not a compacted topic", (await RevertAsync(site, "--since now")).Failed().Error);
        Assert.Contains("The history reaches from", (await RevertAsync(site, "--since 2h")).Failed().Error);
    }

    [Fact]
    public async Task A_value_that_no_restore_point_has_is_replaced_by_an_older_one_only_with_consent()
    {
        // Only a stop and a start make restore points, as if all others had been thinned out.
        await using var site = await LostCluster.StartAsync(
            1, ("barnabas.remote.storage.backup.interval.ms", "3600000"), ("log.cleaner.backoff.ms", "50"));
        await site.Kafka.CreateTopicAsync(
            Prices.Topic, 1, ("cleanup.policy", "compact"), ("internal.segment.bytes", "1024"), ("min.cleanable.dirty.ratio", "0"));
        await using var producer = site.Kafka.CreateProducer<string, string>();
        await WriteAsync(producer, "old");
        await RestartAsync(site);
        await WriteAsync(producer, "good");
        long since = await UndoPageTests.NextMillisecondAsync();
        await Poll.UntilAsync("compaction", LostCluster.Bound, async () =>
        {
            await WriteAsync(producer, "bad");
            return !(await ValuesAsync(site)).Contains("good");
        });

        const string Doubt = "The backup may lack the last correct value of 1 key";
        Assert.Contains(Doubt, (await RevertAsync(site, $"--since {since} --yes")).Failed().Error);
        await RestartAsync(site);
        Assert.Contains(Doubt, (await RevertAsync(site, $"--since {since} --dry-run")).Failed().Error);
        Assert.Equal("bad", (await ValuesAsync(site))[^1]);

        Assert.Contains(Doubt, (await RevertAsync(site, $"--since {since} --yes --accept-loss")).Succeeded().Error);
        Assert.Equal("old", (await ValuesAsync(site))[^1]);
    }

    [Fact]
    public async Task Markers_and_aborted_records_are_not_missing_once_a_restore_point_has_them()
    {
        await using var site = await LostCluster.StartAsync(1, ("barnabas.remote.storage.backup.interval.ms", "3600000"));
        await site.Kafka.CreateTopicAsync(Prices.Topic, 1, ("cleanup.policy", "compact"));
        await using var producer = site.Kafka.CreateProducer<string, string>(new ProducerOptions { TransactionalId = "pricing" });
        await producer.InitTransactionsAsync();
        await TransactAsync("old", commits: true, end: 2);
        await RestartAsync(site);
        await TransactAsync("good", commits: true, end: 4);
        await TransactAsync("aborted", commits: false, end: 6);
        long since = await UndoPageTests.NextMillisecondAsync();
        await TransactAsync("bad", commits: true, end: 8);

        Assert.Contains("Try again after the next restore point", (await RevertAsync(site, $"--since {since} --yes")).Failed().Error);
        await RestartAsync(site);
        (await RevertAsync(site, $"--since {since} --yes")).Succeeded();

        Assert.Equal(["old", "good", "bad", "good"], await ValuesAsync(site));

        async Task TransactAsync(string value, bool commits, long end)
        {
            producer.BeginTransaction();
            await WriteAsync(producer, value);
            await (commits ? producer.CommitTransactionAsync() : producer.AbortTransactionAsync());
            await Poll.UntilAsync("the marker", LostCluster.Bound, async () => await site.EndAsync(Prices) == end);
        }
    }

    /// <summary>Returns once the broker has made the restore point that follows its start.</summary>
    private static async Task RestartAsync(LostCluster site)
    {
        await site.Kafka.Node(1).StopAsync();
        long stoppedMs = NowMs;
        await site.Kafka.Node(1).StartAgainAsync();
        await site.UntilPromisedAsync("a restore point", point => point.GetProperty("backupTime").GetInt64() >= stoppedMs);
    }

    /// <summary>Each record fills a segment, so that compaction can reach it.</summary>
    private static async Task WriteAsync(KafkaProducer<string, string> producer, string value) =>
        await producer.SendAsync(new ProducerRecord<string, string>(Prices.Topic, Prices.Partition, null, "a", value.PadRight(700)));

    private static Task<List<string>> ValuesAsync(LostCluster site) => site.ReadAsync(Prices, static record => record.Value.TrimEnd());

    private static Task<ToolResult> RevertAsync(LostCluster site, string flags) => OurTool.RunAsync(
        "revert",
        ["prices", "--config", site.WriteConfiguration(1), .. OurTool.Words($"--bootstrap-server {site.Kafka.BootstrapServers} {flags}")]);
}
