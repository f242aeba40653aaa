using Barnabas.Client;
using Barnabas.Client.Consuming;
using Barnabas.Operations.Lag;
using Barnabas.Protocol.Copying;
using Barnabas.Protocol.History;
using Barnabas.Testing.Time;
using Barnabas.WebConsole.Tests.Fixtures;

namespace Barnabas.WebConsole.Tests.Api;

/// <summary>The pages, Why and the metrics give the same account of a group's lag.</summary>
public sealed class LagTests(Shop shop)
{
    private Site Site => shop.Site;

    [Theory]
    [InlineData(0, 10, 10, 4, 6, null)]
    [InlineData(3, 10, 10, null, 7, "never committed")]
    [InlineData(10, 10, 10, null, 0, null)]
    [InlineData(6, 8, 10, 4, 4, "deleted unread, open transaction")]
    [InlineData(0, 3, 10, 4, 6, null)]
    [InlineData(0, 10, 10, 12, 0, "beyond the end")]
    [InlineData(null, null, 10, 4, null, "leader unavailable")]
    public void A_position_has_a_lag_and_its_reasons(int? start, int? stable, int? end, int? committed, int? lag, string? reasons)
    {
        var position = new GroupPosition(new LogBounds(start, stable, end), committed);
        Assert.Equal(lag, position.Lag);
        Assert.Equal(reasons, GroupPosition.NamesOf(position.Reasons));
    }

    [Theory]
    [InlineData(GroupProtocol.Classic, false)]
    [InlineData(GroupProtocol.Classic, true)]
    [InlineData(GroupProtocol.Consumer, false)]
    [InlineData(GroupProtocol.Consumer, true)]
    public async Task A_partition_without_a_commit_counts_even_if_its_member_has_left(GroupProtocol protocol, bool hasLeft)
    {
        string name = $"stuck{protocol}{hasLeft}";
        await Site.FillAsync(name, 2, 20, Shop.Order);
        await Site.CommitAsync(name, name, 10);
        await using var consumer = Site.Cluster.CreateConsumer<string, string>(
            new ConsumerOptions { GroupId = name, GroupProtocol = protocol, EnableAutoCommit = false, AutoOffsetReset = AutoOffsetReset.Earliest });
        consumer.Subscribe([name]);
        await Wait.UntilAsync(async () => (await consumer.PollAsync(TimeSpan.FromSeconds(1))).Count > 0);
        if (hasLeft)
        {
            await consumer.DisposeAsync();
        }

        await ExpectAsync(name, 10, "never committed", "backlog_never_committed", 10);
        Assert.Contains($"kafka_consumergroup_lag_sum{LabelsOf(name)} 0\n", await ScrapeAsync());
    }

    [Fact]
    public async Task Deleted_records_are_lost_rather_than_waiting()
    {
        await Site.FillAsync("purged", 1, 100, Shop.Order);
        await Site.CommitAsync("purged", "purged", 1);
        await Site.CallAsync("DELETE topic/records?topic=purged", new { });

        await ExpectAsync("purged", 0, "99 records were deleted unread", "deleted_unread", 99);
        Assert.Contains($"kafka_consumergroup_lag_sum{LabelsOf("purged")} 99\n", await ScrapeAsync());
        var steps = await Site.CallAsync("POST group/preview?group=purged", new { topics = (string[])["purged", "shop.refunds"], to = "earliest" });
        Assert.Equal(["purged 99", "shop.refunds 0"], steps.AsArray().Select(static step => $"{step!["topic"]} {step["deletedUnread"]}"));
    }

    [Fact]
    public async Task An_open_transaction_is_named_and_so_is_its_marker()
    {
        await Site.Cluster.CreateTopicAsync("held");
        await Site.CommitAsync("held", "held", 0);
        await using var producer = Site.Cluster.CreateProducer<string, string>(new() { TransactionalId = "hanging", TransactionTimeoutMs = 600_000 });
        await producer.InitTransactionsAsync();
        await using var transaction = producer.BeginTransaction();
        await producer.SendAsync(new("held", "key", "value"));

        const string Reason = "held by transaction hanging for ";
        await ExpectAsync("held", 1, Reason, "backlog_held", 1);
        Assert.Contains(Reason, $"{await Site.CallAsync("GET topic?topic=held")}");
        Assert.Contains(Reason, $"{await Site.CallAsync("GET why?kind=topic&name=held")}");

        await transaction.CommitAsync();
        await Site.CommitAsync("held", "held", 1);
        await Site.UntilAsync("GET group?group=held", static group => (string?)group["reason"] == "transaction marker");
    }

    [Fact]
    public async Task Lists_and_pages_have_the_age_of_the_lag_and_a_mirrors_lag_is_not_a_topics_worst()
    {
        await Site.FillAsync("aged", 1, 5, Shop.Order);
        await Site.CommitAsync("aged", "aged", 3);
        await Site.CommitAsync(MirrorProgress.Group, "aged", 0);

        var page = await Site.CallAsync("GET group?group=aged");
        long written = (long)page["time"]! - (long)page["offsets"]![0]!["ageMs"]!;
        Assert.InRange(written, Shop.Opening - 60_000, Shop.Opening + 3000);
        foreach (string list in new[] { "groups", "topic?topic=aged" })
        {
            await Site.UntilAsync($"GET {list}", static found => found["groups"]!.AsArray().Any(static row => (string?)row!["name"] == "aged" && row["ageMs"] is not null));
        }

        Assert.Equal(2, (long)(await Site.CallAsync("GET topic?topic=aged"))["summary"]!["lag"]!);
        await Site.CallAsync($"DELETE group?group={MirrorProgress.Group}");
    }

    [Fact]
    [Slow]
    public async Task A_groups_page_and_the_list_name_a_member_that_has_missed_its_heartbeat()
    {
        // To the coordinator, a new member with this interval looks like one that has died.
        await Site.FillAsync("abandoned", 1, 5, Shop.Order);
        await Site.CommitAsync("abandoned", "abandoned", 1);
        await using var consumer = Site.Cluster.CreateConsumer<string, string>(new ConsumerOptions
        {
            GroupId = "abandoned",
            ClientId = "pod-7",
            GroupProtocol = GroupProtocol.Classic,
            HeartbeatIntervalMs = 40_000,
            EnableAutoCommit = false,
            AutoOffsetReset = AutoOffsetReset.Earliest,
        });
        consumer.Subscribe(["abandoned"]);
        await consumer.ReadAllAsync().FirstAsync();

        await Site.UntilAsync("GET group?group=abandoned", static group => group["offsets"]![0] is { } row
            && $"{row["silence"]}".StartsWith("pod-7 at 127.0.0.1 has sent no heartbeat", StringComparison.Ordinal) && row["stuckAt"] is null);
        await Site.UntilAsync("GET groups", static list => list["groups"]!.AsArray()
            .Any(static group => $"{group!["name"]}" == "abandoned" && (bool)group["hasSilentMember"]! && !(bool)group["isStuck"]!));
    }

    [Fact]
    public async Task An_offset_is_stuck_once_it_has_stood_before_an_old_record()
    {
        var partition = new TopicPartition("shop.refunds", 0);
        var time = new ManualTime(DateTimeOffset.FromUnixTimeMilliseconds(Shop.Opening));
        await using var admin = Site.Cluster.CreateAdmin();
        await admin.DescribeClusterAsync();
        var watch = new LagWatch(admin, time);

        Assert.False(await IsStuckAsync(after: 30, offset: 0));
        Assert.False(await IsStuckAsync(after: 40, offset: 0));
        Assert.True(await IsStuckAsync(after: 6, offset: 0));

        // The offset has been seen to move, so its consumer may just commit seldom.
        Assert.False(await IsStuckAsync(after: 1, offset: 1));
        Assert.False(await IsStuckAsync(after: 30, offset: 1));
        Assert.True(await IsStuckAsync(after: 30, offset: 1));

        async Task<bool> IsStuckAsync(int after, long offset)
        {
            time.Advance(TimeSpan.FromSeconds(after));
            var place = new GroupPlace("watched", partition, Leader: 1, offset, Lag: 12 - offset) { Committed = offset };
            return (await watch.LookAsync([place], default)).Find("watched", partition)!.IsStuck;
        }
    }

    private static string LabelsOf(string name) => $$"""{consumergroup="{{name}}",topic="{{name}}"}""";

    private Task<string> ScrapeAsync() => Site.Http.GetStringAsync($"{Site.Url}/metrics");

    private async Task ExpectAsync(string name, long lag, string reason, string metric, long value)
    {
        var rows = (await Site.CallAsync($"GET group?group={name}"))["offsets"]!.AsArray();
        Assert.Equal(lag, rows.Sum(static row => (long)row!["lag"]!));
        Assert.Contains(reason, (string?)rows[^1]!["reason"]);
        Assert.Contains(reason, $"{await Site.CallAsync($"GET why?kind=group&name={name}")}");
        foreach (string list in new[] { "groups", "topics" })
        {
            await Site.UntilAsync($"GET {list}", page => page[list]!.AsArray().Any(row => (string?)row!["name"] == name && (long?)row["lag"] == lag));
        }

        await Wait.UntilAsync(async () => (await ScrapeAsync()).Contains($"barnabas_consumergroup_{metric}{LabelsOf(name)} {value}\n"));
        Assert.Contains($"barnabas_consumergroup_backlog{LabelsOf(name)} {lag}\n", await ScrapeAsync());
    }
}
