using System.Globalization;
using System.Net;
using System.Text.Json.Nodes;
using Barnabas.Client;
using Barnabas.Client.Administration.Topics;
using Barnabas.Client.Consuming;
using Barnabas.Network.Serving;
using Barnabas.WebConsole.Tests.Fixtures;

namespace Barnabas.WebConsole.Tests.Monitoring;

/// <summary>Makes things happen, and reads their figures from /metrics.</summary>
public sealed class MetricValueTests
{
    [Fact]
    public async Task Transactions_and_groups_are_counted()
    {
        await using var site = await Site.StartAsync();
        await site.Cluster.CreateTopicAsync("orders");
        await using var producer = site.Cluster.CreateProducer<string, string>(new() { TransactionalId = "till", TransactionTimeoutMs = 600_000 });
        await producer.InitTransactionsAsync();
        foreach (var end in new Func<CancellationToken, Task>[] { producer.AbortTransactionAsync, producer.CommitTransactionAsync, producer.CommitTransactionAsync, producer.FlushAsync })
        {
            _ = producer.BeginTransaction();
            await producer.SendAsync(new("orders", "key", "value"));
            await end(default);
        }

        await ExpectAsync(site, ("ended_total{outcome=\"abort", 1), ("ended_total{outcome=\"commit", 2), ("transactions_open", 1), ("laststableoffsetlag", 1), ("produceridcount", 1));
        await site.Cluster.Admin.DeleteRecordsAsync(new Dictionary<TopicPartition, long> { [new("orders", 0)] = 2 });
        await ExpectAsync(site, ("logstartoffset{topic=\"orders", 2), ("logendoffset{topic=\"orders", 7));
        site.Cluster.Time.Advance(TimeSpan.FromSeconds(5));
        Assert.InRange((await ScrapeAsync(site))("oldest_seconds"), 5, 600);

        await using var consumer = site.Cluster.CreateConsumer<string, string>(new ConsumerOptions { GroupId = "\e[2J", GroupProtocol = GroupProtocol.Classic, AutoOffsetReset = AutoOffsetReset.Earliest });
        consumer.Subscribe(["orders"]);
        await Wait.UntilAsync(async () => (await consumer.PollAsync(TimeSpan.FromSeconds(1))).Count > 0);
        await ExpectAsync(site, ("groups{protocol=\"classic\",state=\"Stable", 1), ("""consumergroup_members{consumergroup="\\u001b[2J"}""", 1));
        Assert.True((await ScrapeAsync(site))("consumergroup_epoch") >= 1);
    }

    [Fact]
    public async Task Replication_and_a_broker_that_leaves_and_returns_are_counted()
    {
        await using var site = await Site.StartAsync(new() { Brokers = 3 });
        NewTopic[] topics = [new("led") { Assignments = [[1, 3]] }, new("followed") { Assignments = [[2, 1]] }, new("alone") { Assignments = [[3]] }];
        (await site.Cluster.Admin.CreateTopicsAsync(topics)).EnsureSuccess();
        await using var producer = site.Cluster.CreateProducer<string, string>();
        await Task.WhenAll(producer.SendAsync(new("led", "key", "value")), producer.SendAsync(new("followed", "key", "a longer value")));
        var seen = await ScrapeAsync(site);
        await ExpectAsync(site, ("replicationbytesout", seen("log_size{topic=\"led")), ("replicationbytesin", seen("log_size{topic=\"followed")));
        await ExpectAsync(site, ("manager_partitioncount", 2), ("leadercount", 1), ("globaltopiccount", 3), ("globalpartitioncount", 3), ("activebrokercount", 3));

        await site.Cluster.Node(3).StopAsync();
        await ExpectAsync(site, ("isrshrinks", 1), ("underreplicatedpartitions", 1), ("fencedbrokercount", 1), ("offlinepartitionscount", 1), ("imbalancecount", 1));
        await site.CallAsync("POST cluster/moves", JsonNode.Parse("""[{"topic":"followed","partition":0,"to":[1,3]}]"""));
        await site.Cluster.Admin.ElectLeadersAsync(ElectionType.Preferred, [new("followed", 0)]);
        await ExpectAsync(site, ("reassigningpartitions", 1));
        await site.CallAsync("DELETE topic?topic=followed");
        await site.Cluster.Node(3).StartAgainAsync();
        await ExpectAsync(site, ("isrexpands", 1), ("underreplicatedpartitions", 0), ("offlinepartitionscount", 0), ("uncleanleaderelections", 0));
    }

    [Fact]
    public async Task Logins_and_delays_by_quotas_are_counted()
    {
        Dictionary<string, string> settings = new() { ["barnabas.metrics.token"] = "sesame" };
        await using var site = await Site.StartAsync(new() { SecurityProtocol = SecurityProtocol.SaslPlaintext, Configuration = settings });
        site.Http.DefaultRequestHeaders.Authorization = new("Bearer", "sesame");
        await site.Cluster.CreateTopicAsync("orders");
        var before = await ScrapeAsync(site);
        await site.CallAsync("POST session", new { user = "admin", password = "wrong" }, HttpStatusCode.Unauthorized);
        await site.CallAsync("POST session", new { user = "admin", password = "admin-secret" });
        await site.CallAsync("PUT quotas", new { key = "producer_byte_rate", value = 1000, user = "admin" });
        await site.CallAsync("POST records?topic=orders", new { value = new byte[50_000] });

        var after = await ScrapeAsync(site);
        string[] risen = ["failed_authentication", "successful_authentication_total", "connection_count", "connections_closed", "network_requests", "sent_bytes", "throttletimems"];
        Assert.All(risen, series => Assert.True(after(series) > before(series)));
        Assert.InRange(after("received_bytes") - before("received_bytes"), 50_000, 100_000);
        Assert.Equal(1, after("requests_total{request=\"Produce"));
        Assert.InRange(after("directory_usable_bytes"), 1, after("directory_size_bytes"));
    }

    /// <summary>Returns a function that sums the series whose name and labels contain a text.</summary>
    private static async Task<Func<string, double>> ScrapeAsync(Site site)
    {
        string[] lines = (await site.Http.GetStringAsync($"{site.Url}/metrics")).Split('\n');
        return series => lines.Where(line => line is [not '#', ..] && line.Contains(series)).Sum(line => double.Parse(line.Split(' ')[^1], CultureInfo.InvariantCulture));
    }

    private static async Task ExpectAsync(Site site, params (string Series, double Value)[] figures)
    {
        foreach (var (series, value) in figures)
        {
            await site.Cluster.UntilAsync(async _ => (await ScrapeAsync(site))(series) == value, $"{series} is {value}", TimeSpan.FromMinutes(1));
        }
    }
}
