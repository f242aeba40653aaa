using System.Text.RegularExpressions;
using Barnabas.Client;
using Barnabas.Client.Administration.Offsets;
using Barnabas.Client.Consuming;
using Barnabas.Client.Records;
using Barnabas.Tools.Tests.Running;

namespace Barnabas.Tools.Tests.Restoring;

/// <summary>Runs the commands of each section of docs/operate/undo.md, while the applications run for as long as the page allows.</summary>
[Slow]
public sealed class UndoPageTests
{
    private static readonly string Page = File.ReadAllText(Path.Combine(Repository.Root, "docs", "operate", "undo.md"));

    private static long NowMs => TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds();

    [Fact]
    public async Task A_topic_was_deleted()
    {
        await using var site = await LostCluster.StartAsync(1);
        await site.Kafka.CreateTopicAsync("orders", 2, ("retention.ms", "86400000"));
        await using var producer = new SteadyProducer(site, "orders");
        await producer.WorkAsync();
        await producer.WhileIdleAsync(async () =>
        {
            await site.NextPointAsync();
            (await RunAsync(site, "topics delete orders --yes")).Succeeded();
            await Poll.UntilAsync("the deletion", LostCluster.Bound, () => site.Kafka.Broker.Image.Topics.Find("orders") is null);
        });
        var old = producer.Acknowledged.ToList();
        await producer.WorkAsync();
        string step = Assert.Single(StepsOf("A topic was deleted", count: 1));

        Assert.Contains("orders was created again", (await RunAsync(site, $"{step} --dry-run")).Succeeded().Out);
        Assert.Contains("add --yes", (await RunAsync(site, step)).Failed().Error);
        Assert.Contains("orders keeps 1 day, as before.", (await RunAsync(site, $"{step} --yes")).Succeeded().Out);

        var records = await CompareAsync(site, producer);
        Assert.Empty(old.Except(records));
        Assert.Contains("There is nothing to undo", (await RunAsync(site, $"{step} --yes")).Succeeded().Out);
    }

    [Fact]
    public async Task Records_were_deleted()
    {
        await using var site = await LostCluster.StartAsync(3, ("barnabas.remote.storage.backup.interval.ms", "500"));
        await site.Kafka.CreateTopicAsync("orders", 2, ("retention.ms", "2592000000"));
        await using var producer = new SteadyProducer(site, "orders");
        await producer.WorkAsync();
        await CommitAsync(1);
        for (int i = 0; i < 2; i++)
        {
            await producer.WorkAsync();
            var saved = producer.Ends;
            await site.NextPointAsync();
            (await site.Kafka.Admin.DeleteRecordsAsync(saved)).EnsureSuccess();
        }

        (await RunAsync(site, "topics set orders retention=30min --yes")).Succeeded();
        await site.NextPointAsync();
        long skippedTo = producer.Ends[new TopicPartition("orders", 0)];
        await CommitAsync(skippedTo);
        string step = Assert.Single(StepsOf("Records were deleted", count: 1));

        await using (var member = site.Kafka.CreateConsumer<string, string>(new ConsumerOptions { GroupId = "billing", EnableAutoCommit = false }))
        {
            member.Subscribe(["orders"]);
            Assert.NotEmpty(await member.PollAsync(LostCluster.Bound));
            ToolResult refused = (await RunAsync(site, $"{step} --yes")).Failed();
            Assert.Matches("(?s)lost .* that its retention would have kept.*30 days.*30 minutes.*orders-0: offsets 0 to ", refused.Out);
            Assert.Contains("Stop the consumers of these groups", refused.Error);
        }

        string said = (await RunAsync(site, $"{step} --yes")).Succeeded().Out;

        Assert.Matches($"(?s)billing continues at offset {skippedTo} .*keeps 30 days, as before.*orders-0 has offsets 0 to", said);
        Assert.DoesNotContain("gap", said);
        (await RunAsync(site, Regex.Match(said, "barnabas (groups seek .*)").Groups[1].Value)).Succeeded();
        Assert.Equal(1, (await site.Kafka.Admin.ListConsumerGroupOffsetsAsync("billing"))[new TopicPartition("orders", 0)].Value?.Offset);
        var records = await CompareAsync(site, producer);
        Assert.Empty(producer.Acknowledged.Except(records));
        Assert.Equal("2592000000", site.Kafka.Broker.Image.Configurations.OfTopic("orders")["retention.ms"]);

        async Task CommitAsync(long offset)
        {
            Dictionary<TopicPartition, OffsetAndMetadata> offsets = new() { [new TopicPartition("orders", 0)] = new OffsetAndMetadata(offset) };
            (await site.Kafka.Admin.AlterConsumerGroupOffsetsAsync("billing", offsets)).EnsureSuccess();
        }
    }

    [Fact]
    public async Task A_groups_offsets_were_reset_or_deleted()
    {
        await using var site = await LostCluster.StartAsync(1, ("barnabas.remote.storage.backup.interval.ms", "500"));
        await site.WriteAsync(UndoBench.Orders, "a0", "a1", "a2");
        await site.CommitAsync(1);
        await site.CommitAsync(2, "other");
        await site.NextPointAsync();
        string step = Assert.Single(StepsOf("A group's offsets", count: 1)).Replace("2026-03-02T09:14", $"{await NextMillisecondAsync()}");
        (await RunAsync(site, "groups seek billing --to end --yes")).Succeeded();
        await site.CommitAsync(3, "other");
        await site.NextPointAsync();

        Assert.Contains("would handle 2 records again", (await RunAsync(site, $"{step} --dry-run")).Succeeded().Error);
        Assert.Contains("add --yes", (await RunAsync(site, step)).Failed().Error);
        Assert.Contains("had no offsets in prices", (await RunAsync(site, $"{step} --topic prices --yes")).Failed().Error);
        Assert.Equal(3, await site.CommittedAsync());
        (await RunAsync(site, $"{step} --yes")).Succeeded();
        Assert.Equal([1, 3], [await site.CommittedAsync(), await site.CommittedAsync("other")]);

        (await site.Kafka.Admin.DeleteConsumerGroupsAsync(["billing"])).EnsureSuccess();
        (await RunAsync(site, $"{step} --yes")).Succeeded();
        Assert.Equal(1, await site.CommittedAsync());

        await site.DeleteOrdersAsync();
        await site.WriteAsync(UndoBench.Orders, "b0", "b1");
        Assert.Contains("deleted or replaced since", (await RunAsync(site, $"{step} --yes")).Failed().Error);
    }

    [Fact]
    public async Task A_subject_was_deleted()
    {
        await using var site = await LostCluster.StartAsync(1);
        using var folder = new TemporaryDirectory();
        string file = Path.Combine(folder.Path, "order.avsc");
        string step = $"{StepsOf("An ACL or a subject", count: 1)[0]} --schema-registry {site.Kafka.SchemaRegistryUrl}";
        await SchemasAsync("level", "--set", "NONE");
        await RegisterAsync("long");
        await RegisterAsync("string");
        string versions = await SchemasAsync("list");
        await site.NextPointAsync();
        await SchemasAsync("delete");
        await SchemasAsync("delete", "--permanent", "--yes");

        Assert.Contains("add --yes", (await RunAsync(site, step)).Failed().Error);
        (await RunAsync(site, $"{step} --yes")).Succeeded();

        Assert.Equal(versions, await SchemasAsync("list"));
        Assert.Equal(["NONE", "READWRITE"], [(await SchemasAsync("level")).Trim(), (await SchemasAsync("mode")).Trim()]);
        Assert.Contains("nothing to undo", (await RunAsync(site, step)).Succeeded().Out);

        // A producer registers the subject again, and takes the number 1.
        await SchemasAsync("delete");
        await SchemasAsync("delete", "--permanent", "--yes");
        await RegisterAsync("int");
        await site.NextPointAsync();
        Assert.Contains("Id 1 comes back as a soft-deleted version", (await RunAsync(site, $"{step} --yes")).Succeeded().Out);
        Assert.Contains("long", (await OurTool.RunAsync("schemas", ["get", "--id", "1", "--url", site.Kafka.SchemaRegistryUrl])).Succeeded().Out);
        Assert.Contains("int", await SchemasAsync("get"));

        async Task RegisterAsync(string type)
        {
            await File.WriteAllTextAsync(file, $$"""{"type":"record","name":"Order","fields":[{"name":"id","type":"{{type}}"}]}""");
            await SchemasAsync("register", "--file", file);
        }

        async Task<string> SchemasAsync(string verb, params string[] flags) =>
            (await OurTool.RunAsync("schemas", [verb, "orders-value", .. flags, "--url", site.Kafka.SchemaRegistryUrl])).Succeeded().Out;
    }

    [Fact]
    public async Task An_undo_was_interrupted()
    {
        await using var site = await LostCluster.StartAsync(1);
        await site.Kafka.CreateTopicAsync("orders", 2);
        await using var producer = new SteadyProducer(site, "orders");
        await producer.WorkAsync();
        var saved = producer.Ends;
        await site.NextPointAsync();
        (await site.Kafka.Admin.DeleteRecordsAsync(saved)).EnsureSuccess();

        await using var killed = await FrozenUndo.StartAsync(site, "orders", FrozenUndo.Created);
        (await RunAsync(site, $"{StepsOf("An undo was interrupted", count: 1)[0]} --yes")).Succeeded();

        await CompareAsync(site, producer);
    }

    [Fact]
    public async Task Wrong_values_were_written()
    {
        await using var site = await LostCluster.StartAsync(1, ("log.cleaner.backoff.ms", "50"));
        await site.Kafka.CreateTopicAsync(
            "prices", 2, ("cleanup.policy", "compact"), ("segment.ms", "100"), ("min.cleanable.dirty.ratio", "0"));
        await using var producer = site.Kafka.CreateProducer<string, string?>();
        await using var shop = new RunningShop(site, "prices");
        shop.Start();
        await WriteAsync("good", "changed", "removed", "fixed", "same", "untouched");
        await site.NextPointAsync();
        await WriteAsync("recent", "changed");
        long since = await NextMillisecondAsync();
        await site.NextPointAsync();
        await WriteAsync("bad", "changed", "fixed", "same", "new");
        await WriteAsync(null, "removed");
        await WriteAsync("good", "same");
        await Poll.UntilAsync("compaction", LostCluster.Bound, async () =>
        {
            await WriteAsync("bad", "filler");
            return !(await ReadAsync(site, "prices")).Exists(static record => record.Value == "recent");
        });
        await site.NextPointAsync();
        long until = await NextMillisecondAsync();
        await WriteAsync("later", "fixed");
        string[] steps = [.. StepsOf("Wrong values were written", count: 3)
            .Select(step => step.Replace("2026-03-02T09:14", $"{since}").Replace("2026-03-02T09:40", $"{until}"))];

        Assert.Contains("member", (await RunAsync(site, steps[0].Replace("pricing", "billing"))).Succeeded().Out);
        string preview = (await RunAsync(site, $"{steps[1]} --dry-run")).Succeeded().Out;
        Assert.Matches(@"(?s)earlier value: 1\s.*later value: 1\s.*already: 1\s.*stay deleted: 1\s.*--undo-tombstones", preview);
        (await RunAsync(site, $"{steps[1]} --undo-tombstones --yes")).Succeeded();
        Assert.Contains("There is nothing to revert", (await RunAsync(site, steps[1])).Succeeded().Out);
        await shop.WorkAsync();
        await shop.StopAsync();

        // The shop's own keys of the period are undone too, as the page warns.
        var latest = (await ReadAsync(site, "prices")).GroupBy(static record => record.Key).Select(static all => all.Last())
            .Where(static record => record.Value is not null).ToList();
        Assert.Equal(latest.Select(static record => (record.Key, record.Value)).Order(), shop.Store.Select(static one => (one.Key, one.Value)).Order());
        Assert.Equal(
            ["changed=recent/recent", "fixed=later/later", "removed=good/good", "same=good/good", "untouched=good/good"],
            latest.Where(static record => !record.Key.StartsWith("order-", StringComparison.Ordinal))
                .Select(static record => $"{record.Key}={record.Value}/{record.Headers.Single().Text}").Order(StringComparer.Ordinal));
        Assert.Contains(shop.Acknowledged.Last().Key, shop.Store.Keys);

        string copy = (await RunAsync(site, steps[2].Replace("orders", "prices"))).Succeeded().Out;
        Assert.Contains("prices-before keeps the latest record of each key", copy);

        // Not the partition that the key's hash would choose for all of them.
        Task WriteAsync(string? value, params string[] keys) => Task.WhenAll(keys.Select(
            key => producer.SendAsync(new ProducerRecord<string, string?>("prices", 1, null, key, value, new Headers().Add("by", value)))));
    }

    /// <summary>Returns the next millisecond once it is over. A write and the restore point after it can both fit into one millisecond.</summary>
    internal static async Task<long> NextMillisecondAsync()
    {
        long next = NowMs + 1;
        await Poll.UntilAsync("the clock", LostCluster.Bound, () => NowMs > next);
        return next;
    }

    /// <summary>
    /// After the next check of retention, the topic must have each acknowledged record once, in its partition's order.
    /// </summary>
    private static async Task<List<(int Partition, long Offset, string Key)>> CompareAsync(LostCluster site, SteadyProducer producer)
    {
        await producer.WorkAsync();
        await producer.StopAsync();
        await AwaitRetentionAsync(site);
        var records = (await ReadAsync(site, "orders")).ConvertAll(static record => (record.Partition, record.Offset, record.Key));

        // A record whose send has timed out may have been written.
        HashSet<string> acknowledged = [.. producer.Acknowledged.Select(static one => one.Key)];
        records.RemoveAll(record => !acknowledged.Contains(record.Key));
        Assert.Equal(
            producer.Acknowledged.OrderBy(static one => one.Partition).Select(static one => (one.Partition, one.Key)),
            records.Select(static one => (one.Partition, one.Key)));
        return records;
    }

    /// <summary>Returns once a check of retention has run.</summary>
    internal static async Task AwaitRetentionAsync(LostCluster site)
    {
        var canary = new TopicPartition("canary", 0);
        await site.Kafka.CreateTopicAsync(canary.Topic, 1, ("retention.ms", "1"));
        await using var producer = site.Kafka.CreateProducer<string, string>();
        await LostCluster.SendAsync(producer, canary, "a0");
        Dictionary<TopicPartition, OffsetSpec> start = new() { [canary] = OffsetSpec.Earliest };
        await Poll.UntilAsync("retention", LostCluster.Bound, async () => (await site.Kafka.Admin.ListOffsetsAsync(start))[canary].Value.Offset > 0);
    }

    private static async Task<List<ConsumerRecord<string, string>>> ReadAsync(LostCluster site, string topic) =>
    [
        .. await site.ReadAsync(new TopicPartition(topic, 0), static record => record),
        .. await site.ReadAsync(new TopicPartition(topic, 1), static record => record),
    ];

    private static string[] StepsOf(string heading, int count)
    {
        string section = Page.Split("\n## ").Single(part => part.StartsWith(heading, StringComparison.Ordinal));
        string[] steps = [.. Regex.Matches(section, @"^(?: {4,}|\$ )barnabas (.*?)\r?$", RegexOptions.Multiline).Select(static line => line.Groups[1].Value)];
        Assert.Equal(count, steps.Length);
        return steps;
    }

    internal static Task<ToolResult> RunAsync(LostCluster site, string command)
    {
        string[] words = [.. command.Split(' ').Select(word => word == "config/server.properties" ? site.WriteConfiguration(1) : word)];
        return OurTool.RunAsync(words[0], [.. words[1..], "--bootstrap-server", site.Kafka.BootstrapServers]);
    }
}
