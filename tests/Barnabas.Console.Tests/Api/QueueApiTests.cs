using System.Net;
using System.Text.Json.Nodes;
using Barnabas.Client;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Messages;
using Barnabas.Testing.Fakes;
using Barnabas.WebConsole.Tests.Fixtures;

namespace Barnabas.WebConsole.Tests.Api;

public sealed class QueueApiTests
{
    [Fact]
    public async Task A_queue_shows_its_lag_and_records_in_flight_and_is_changed_once_it_is_empty()
    {
        await using var site = await Site.StartAsync();
        await site.FillAsync("mail", 1, 10, Shop.Order);
        await site.CommitAsync("archive", "mail", 4);
        await site.Cluster.ConfigureGroupAsync("mailers", ("share.record.lock.duration.ms", "60000"));
        (await site.Cluster.Admin.AlterShareGroupOffsetsAsync("mailers", new Dictionary<TopicPartition, long> { [new("mail", 0)] = 0 })).EnsureSuccess();
        object[] steps = [new { topic = "mail", partition = 0, to = 8 }];
        await using (var consumer = site.Cluster.CreateShareConsumer<string?, string>("mailers"))
        {
            consumer.Subscribe(["mail"]);
            var deliveries = await consumer.ReadAllAsync().Take(10).ToListAsync();
            await Task.WhenAll(deliveries.Where(static delivery => delivery.Record.Offset is not (3 or 7)).Select(static delivery => delivery.AcceptAsync()));

            await site.UntilAsync("GET groups", static list => Lags(list) is [("archive", 6), ("mailers", 2)]);
            Assert.Equal([("archive", 6), ("mailers", 2)], Lags(await site.CallAsync("GET topic?topic=mail")));
            Assert.Equal(2, (int)(await site.CallAsync("GET queues"))["queues"]![0]!["inFlight"]!);
            var page = await site.CallAsync("GET group?group=mailers");
            var partition = page["partitions"]![0]!;
            Assert.Equal((3, 10, 2, 2), ((int)partition["start"]!, (int)partition["end"]!, (int)partition["lag"]!, (int)partition["inFlight"]!));
            Assert.Contains($"offset 3, is held by member {page["members"]![0]!["memberId"]}", (string)partition["oldest"]!);
            Assert.Equal("", (string?)page["deadLetterTopic"]);
            Assert.Contains("the lag is 2, 2 in flight", (string)(await site.CallAsync("GET why?kind=group&name=mailers"))["events"]![0]!["text"]!);
            await site.CallAsync("PUT queue/offsets?group=mailers", steps, HttpStatusCode.Conflict);
            await site.CallAsync("DELETE queue/offsets?group=mailers&topic=mail", null, HttpStatusCode.Conflict);

            // Apache Kafka ignores the query.
            site.Cluster.Replies.Next(ApiKey.DescribeCluster, FakeReply.Answer(new DescribeClusterResponse()));
            page = await site.CallAsync("GET group?group=mailers");
            Assert.Equal((2, null), ((int)page["partitions"]![0]!["lag"]!, (int?)page["partitions"]![0]!["inFlight"]));
            Assert.Contains("Apache Kafka", (string)page["notes"]![0]!);
        }

        await site.CallAsync("PUT queue/offsets?group=mailers", steps);
        Assert.Equal(-8, (int)(await site.CallAsync("POST queue/preview?group=mailers", new { topic = "mail", to = "earliest" }))[0]!["change"]!);
        await site.CallAsync("DELETE queue/offsets?group=mailers&topic=mail");
        Assert.Empty((await site.CallAsync("GET group?group=mailers"))["partitions"]!.AsArray());
        await site.CallAsync("DELETE group?group=mailers");
        await site.CallAsync("GET group?group=mailers", null, HttpStatusCode.NotFound);
    }

    [Fact]
    public async Task A_stopped_queue_starts_at_its_first_waiting_job_and_reports_deleted_jobs()
    {
        await using var site = await Site.StartAsync();
        await site.FillAsync("mail", 1, 277, Shop.Order);
        (await site.Cluster.Admin.AlterShareGroupOffsetsAsync("mailers", new Dictionary<TopicPartition, long> { [new("mail", 0)] = 0 })).EnsureSuccess();
        await using (var consumer = site.Cluster.CreateShareConsumer<string?, string>("mailers"))
        {
            consumer.Subscribe(["mail"]);
            var deliveries = await consumer.ReadAllAsync().Take(200).ToListAsync();
            await Task.WhenAll(deliveries.Select(static delivery => delivery.AcceptAsync()));
        }

        Assert.Equal(200, (int)(await site.CallAsync("GET group?group=mailers"))["partitions"]![0]!["start"]!);
        var step = (await site.CallAsync("POST queue/preview?group=mailers", new { topic = "mail", to = "offset", value = 201 }))[0]!;
        Assert.Equal((1, 0), ((int)step["skipped"]!, (int)step["repeated"]!));

        await site.CallAsync("DELETE topic/records?topic=mail");

        var partition = (await site.CallAsync("GET group?group=mailers"))["partitions"]![0]!;
        Assert.Equal((277, 77), ((int)partition["start"]!, (int)partition["deletedUnread"]!));
        await site.UntilAsync("GET groups", static list => $"{list["groups"]![0]!["reason"]}" == "deleted unread");
    }

    [Fact]
    public async Task A_queue_shows_a_job_that_keeps_failing()
    {
        await using var site = await Site.StartAsync();
        await site.FillAsync("mail", 1, 1, Shop.Order);
        await site.Cluster.ConfigureGroupAsync("mailers", ("share.release.backoff.mode", "off"));
        await using var consumer = site.Cluster.CreateShareConsumer<string?, string>("mailers");
        consumer.Subscribe(["mail"]);

        await foreach (var delivery in consumer.ReadAllAsync().Take(3))
        {
            await delivery.ReleaseAsync();
        }

        Assert.True((bool)(await site.CallAsync("GET queues"))["queues"]![0]!["isFailing"]!);
        Assert.StartsWith("1 job keeps failing, for ", (string)(await site.CallAsync("GET group?group=mailers"))["partitions"]![0]!["failing"]!);
    }

    private static (string, int?)[] Lags(JsonNode page) =>
        [.. page["groups"]!.AsArray().Select(static group => ((string)group!["name"]!, (int?)group["lag"])).Order()];
}
