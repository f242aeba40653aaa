using System.Text.Json.Nodes;
using Barnabas.Client;
using Barnabas.Client.Administration.Offsets;
using Barnabas.Client.Administration.Topics;
using Barnabas.Testing;
using Barnabas.WebConsole.Tests.Fixtures;

namespace Barnabas.WebConsole.Tests.Api;

/// <summary>For each action, in random states: what the plan announces is what the brokers then do.</summary>
[Slow]
public sealed class PlanPropertyTests
{
    private const int Rounds = 5;
    private const long Day = TimeSpan.MillisecondsPerDay;

    private readonly Random _random = new(160);

    [Fact]
    public async Task A_shorter_retention_deletes_the_announced_records()
    {
        Dictionary<string, string> file = new()
        {
            ["barnabas.log.keep.late.records"] = "false",
            ["log.retention.check.interval.ms"] = "100",
            ["log.initial.task.delay.ms"] = "0",

            // Retention deletes whole batches, and finds them by the index.
            ["log.index.interval.bytes"] = "1",
        };
        await using var site = await Site.StartAsync(new() { Configuration = file });
        await using var producer = site.Cluster.CreateProducer<string?, string>();
        foreach (string topic in Names())
        {
            // The records are a day apart, and the limit lies halfway between two of them.
            int count = _random.Next(2, 9);
            long nowMs = TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds();
            await site.Cluster.CreateTopicAsync(topic);
            for (int id = 0; id < count; id++)
            {
                await producer.SendAsync(Shop.Order(id) with { Topic = topic, Timestamp = nowMs - ((count - id) * Day) });
            }

            Dictionary<string, string> change = new() { ["retention.ms"] = $"{(_random.Next(count) * Day) + (Day / 2)}" };

            var plan = await site.CallAsync($"PUT topic/config/plan?topic={topic}", change);
            await site.CallAsync($"PUT topic/config?topic={topic}&{PlanTests.Shown(plan)}", change);

            await site.Cluster.UntilAsync(async _ => await StartAsync(site, topic) > 0, "retention has run");
            Assert.Equal((long)plan["stakes"]!["records"]!, await StartAsync(site, topic));
        }
    }

    [Fact]
    public async Task Emptying_deletes_the_announced_records()
    {
        await using var site = await Site.StartAsync();
        foreach (string topic in Names())
        {
            int count = _random.Next(3, 60);
            long start = _random.Next(count - 1);
            await site.FillAsync(topic, 1, count, Shop.Order);
            (await site.Cluster.Admin.DeleteRecordsAsync(new Dictionary<TopicPartition, long> { [new(topic, 0)] = start })).EnsureSuccess();

            var plan = await site.CallAsync($"DELETE topic/records/plan?topic={topic}");
            await site.CallAsync($"DELETE topic/records?topic={topic}&{PlanTests.Shown(plan)}");

            Assert.StartsWith($"This deletes the {await StartAsync(site, topic) - start} records", $"{plan["summary"]}");
        }
    }

    [Fact]
    public async Task The_reset_of_a_group_skips_and_repeats_the_announced_records()
    {
        await using var site = await Site.StartAsync();
        foreach (string name in Names())
        {
            int count = _random.Next(1, 60);
            int read = _random.Next(count + 1);
            await site.FillAsync(name, 1, count, Shop.Order);
            await site.CommitAsync(name, name, read);

            var plan = await ResetAsync(site, "group", name, _random.Next(count + 5));

            long next = (await site.Cluster.Admin.ListConsumerGroupOffsetsAsync(name))[new(name, 0)].Value!.Offset;
            Assert.Equal((Math.Max(next - read, 0), Math.Max(read - next, 0)), Announced(plan));
        }
    }

    [Fact]
    public async Task The_reset_of_a_queue_skips_and_repeats_the_announced_jobs()
    {
        await using var site = await Site.StartAsync();
        foreach (string name in Names())
        {
            int count = _random.Next(2, 60);
            int settled = _random.Next(1, count);
            await site.FillAsync(name, 1, count, Shop.Order);
            (await site.Cluster.Admin.AlterShareGroupOffsetsAsync(name, new Dictionary<TopicPartition, long> { [new(name, 0)] = 0 })).EnsureSuccess();
            await AcceptAsync(site, name, settled);

            var plan = await ResetAsync(site, "queue", name, _random.Next(count));

            long next = (await AcceptAsync(site, name, 1))[0];
            Assert.Equal((Math.Max(next - settled, 0), Math.Max(settled - next, 0)), Announced(plan));
        }
    }

    [Fact]
    public async Task A_drain_moves_the_announced_partitions()
    {
        await using var site = await Site.StartAsync(new KafkaClusterOptions { Brokers = 3, InMemoryDisk = true });
        var topics = Names().Select(name => new NewTopic(name) { Assignments = [[3], [_random.Next(1, 4)]] });
        (await site.Cluster.Admin.CreateTopicsAsync([.. topics])).EnsureSuccess();
        await site.UntilAsync("GET cluster", static cluster => (int)cluster["partitions"]! == 2 * Rounds && (int)cluster["offline"]! == 0);
        string[] before = await PlacesAsync();

        var plan = await site.CallAsync("POST cluster/drain/plan?broker=3", new { });
        await site.CallAsync($"POST cluster/drain?broker=3&{PlanTests.Shown(plan)}", new { });
        await site.UntilAsync("GET cluster", static cluster => (bool?)cluster["job"]?["isDone"] == true);

        var announced = plan["details"]!.AsArray().Select(static move => $"{move!["topic"]}-{move["partition"]} on {move["from"]![0]}");
        Assert.Equal(announced.Order(), before.Except(await PlacesAsync()).Order());

        async Task<string[]> PlacesAsync() =>
        [
            .. from topic in (await site.Cluster.Admin.DescribeTopicsAsync(Names())).EnsureSuccess()
               from partition in topic.Value.Partitions
               select $"{topic.Key}-{partition.Partition} on {partition.Replicas[0].Id}",
        ];
    }

    private static IEnumerable<string> Names() => Enumerable.Range(0, Rounds).Select(static round => $"round{round}");

    private static (long Skipped, long Repeated) Announced(JsonNode plan) => ((long)plan["stakes"]!["skipped"]!, (long)plan["stakes"]!["repeated"]!);

    private static async Task<long> StartAsync(Site site, string topic)
    {
        var partition = new TopicPartition(topic, 0);
        var listed = await site.Cluster.Admin.ListOffsetsAsync(new Dictionary<TopicPartition, OffsetSpec> { [partition] = OffsetSpec.Earliest });
        return listed[partition].Value.Offset;
    }

    private static async Task<JsonNode> ResetAsync(Site site, string kind, string name, int offset)
    {
        var plan = await site.CallAsync($"PUT {kind}/offsets/plan?group={name}", new { topic = name, to = "offset", value = offset });
        await site.CallAsync($"PUT {kind}/offsets?group={name}&{PlanTests.Shown(plan)}", plan["details"]);
        return plan;
    }

    /// <summary>Settles a queue's next jobs, and returns their offsets.</summary>
    private static async Task<long[]> AcceptAsync(Site site, string name, int count)
    {
        await using var consumer = site.Cluster.CreateShareConsumer<string?, string>(name);
        consumer.Subscribe([name]);
        var deliveries = await consumer.ReadAllAsync().Take(count).ToListAsync();
        await Task.WhenAll(deliveries.Select(static delivery => delivery.AcceptAsync()));
        return [.. deliveries.Select(static delivery => delivery.Record.Offset)];
    }
}
