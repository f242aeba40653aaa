using System.Text;
using Barnabas.Cli.Restoring;
using Barnabas.Client;
using Barnabas.Client.Producing;
using Barnabas.Client.Records;
using Barnabas.Client.Tables;
using Barnabas.Operations.Topics;
using Barnabas.Tools.Running;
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
    public async Task A_restore_point_is_saved_to_tell_markers_and_aborted_records_from_missing_ones()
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

    [Fact]
    public async Task Backlogs_with_old_timestamps_are_cut_by_when_any_of_the_brokers_appended_them()
    {
        await using var site = await LostCluster.StartAsync(2, ("barnabas.remote.storage.backup.interval.ms", "3600000"));
        await site.Kafka.CreateTopicAsync(Prices.Topic, 2, ("cleanup.policy", "compact"));
        await using var producer = site.Kafka.CreateProducer<string, string>();
        await using var admin = site.Kafka.CreateAdmin();
        await SendAsync("old", timestamp: null, "a", "b");
        await Poll.UntilAsync("a restore point", LostCluster.Bound, async () =>
            await RestorePoints.SaveAsync(admin, Prices.Topic, LostCluster.Bound, TimeProvider.System, default) is { IsConsistent: true });
        await SendAsync("good", timestamp: null, "a");
        long since = await NextSecondAsync();
        await SendAsync("bad", since - 5000, "a", "b");
        long until = await NextSecondAsync();
        await SendAsync("fixed", until - 5000, "b");

        Assert.Equal("", (await RevertAsync(site, $"--since {since} --until {until} --yes")).Succeeded().Error);

        foreach (int partition in (int[])[0, 1])
        {
            var records = await site.ReadAsync(new TopicPartition(Prices.Topic, partition), static record => $"{record.Key}={record.Value}");
            Assert.Equal(["b=fixed", "a=good"], records[^2..]);
        }

        Task SendAsync(string value, long? timestamp, params string[] keys) => Task.WhenAll(
            from partition in (int[])[0, 1]
            from key in keys
            select producer.SendAsync(new ProducerRecord<string, string>(Prices.Topic, partition, timestamp, key, value)));
    }

    [Fact]
    public async Task After_a_restart_misleading_timestamps_need_a_decision_and_plausible_ones_a_warning()
    {
        await using var site = await LostCluster.StartAsync(1, ("barnabas.remote.storage.backup.interval.ms", "3600000"));
        await site.Kafka.CreateTopicAsync(Prices.Topic, 1, ("cleanup.policy", "compact"));
        await using var producer = site.Kafka.CreateProducer<string, string>();
        await WriteAsync(producer, "good");
        await RestartAsync(site);
        long since = await UndoPageTests.NextMillisecondAsync();
        await WriteAsync(producer, "bad", since - 60_000);
        await RestartAsync(site);

        Assert.Contains("needs a decision", (await RevertAsync(site, $"--since {since} --dry-run")).Succeeded().Error);
        Assert.Matches("(?s)writes to 1 key.*--near-since wrong", (await RevertAsync(site, $"--since {since} --yes")).Failed().Error);
        Assert.Contains("it is wrong or correct", (await RevertAsync(site, $"--since {since} --near-since bad")).Failed().Error);
        Assert.Contains("nothing to revert", (await RevertAsync(site, $"--since {since} --near-since correct")).Succeeded().Out);
        Assert.Contains("earlier value: 1", (await RevertAsync(site, $"--since {since} --near-since wrong --dry-run")).Succeeded().Out);
        await AnswerAsync(site, $"--since {since}", "\n", exitCode: 1);
        Assert.Matches(@"(?s)\[w/c\].*earlier value: 1.*\[y/N\]", await AnswerAsync(site, $"--since {since}", "w\ny\n", exitCode: 0));
        Assert.Equal(["good", "bad", "good"], await ValuesAsync(site));

        await RestartAsync(site);
        await WriteAsync(producer, "recent");
        since = await UndoPageTests.NextMillisecondAsync();
        await WriteAsync(producer, "bad");
        await RestartAsync(site);

        Assert.Contains("They count as correct", (await RevertAsync(site, $"--since {since} --yes")).Succeeded().Error);
        Assert.Equal("recent", (await ValuesAsync(site))[^1]);
    }

    [Fact]
    public async Task A_deployment_with_another_partitioner_is_undone_for_a_table()
    {
        await using var site = await LostCluster.StartAsync(1);
        await site.Kafka.CreateTopicAsync(Prices.Topic, 2, ("cleanup.policy", "compact"));
        await using var producer = site.Kafka.CreateProducer<string, string>();
        await Task.WhenAll(SendAsync(0, "a", "good"), SendAsync(1, "b", "good"));
        await site.NextPointAsync();
        long since = await UndoPageTests.NextMillisecondAsync();
        await Task.WhenAll(SendAsync(1, "a", "bad"), SendAsync(0, "b", "bad"), SendAsync(0, "new", "bad"));

        string preview = (await RevertAsync(site, $"--since {since} --yes")).Succeeded().Out;

        Assert.Matches("(?s)earlier value: 2.*tombstone: 1", preview);
        await using var table = new KafkaTable<string, string>(Prices.Topic, new() { BootstrapServers = site.Kafka.BootstrapServers });
        await table.WaitUntilCurrentAsync();
        Assert.Equal(["a=good", "b=good"], table.Select(static pair => $"{pair.Key}={pair.Value}").Order());
        Assert.Null(table.Status.Problem);

        Task SendAsync(int partition, string key, string value) => producer.SendAsync(new(Prices.Topic, partition, null, key, value));
    }

    private static async Task<long> NextSecondAsync()
    {
        long next = ((NowMs / 1000) + 1) * 1000;
        await Poll.UntilAsync("the clock", LostCluster.Bound, () => NowMs >= next);
        return next;
    }

    /// <summary>Runs the command at a terminal, and returns the screen.</summary>
    private static async Task<string> AnswerAsync(LostCluster site, string flags, string answers, int exitCode)
    {
        using var screen = new MemoryStream();
        using var error = new StreamWriter(screen) { AutoFlush = true };
        using var bound = new CancellationTokenSource(LostCluster.Bound);
        var keyboard = new MemoryStream(Encoding.UTF8.GetBytes(answers));
        var context = new ToolContext(keyboard, screen, error) { IsTerminal = true, IsInputTerminal = true };
        Assert.Equal(exitCode, await ToolRunner.RunAsync(new RevertTool(), ArgumentsOf(site, flags), context, bound.Token));
        return Encoding.UTF8.GetString(screen.ToArray());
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
    private static async Task WriteAsync(KafkaProducer<string, string> producer, string value, long? timestamp = null) =>
        await producer.SendAsync(new ProducerRecord<string, string>(Prices.Topic, Prices.Partition, timestamp, "a", value.PadRight(700)));

    private static Task<List<string>> ValuesAsync(LostCluster site) => site.ReadAsync(Prices, static record => record.Value.TrimEnd());

    private static Task<ToolResult> RevertAsync(LostCluster site, string flags) => OurTool.RunAsync("revert", ArgumentsOf(site, flags));

    private static string[] ArgumentsOf(LostCluster site, string flags) =>
        ["prices", "--config", site.WriteConfiguration(1), .. OurTool.Words($"--bootstrap-server {site.Kafka.BootstrapServers} {flags}")];
}
