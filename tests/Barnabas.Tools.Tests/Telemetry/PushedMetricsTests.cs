using System.Net;
using Barnabas.Client.Consuming;
using Barnabas.Monitoring;
using Barnabas.Protocol.Telemetry;
using Barnabas.Testing;
using Barnabas.Tools.Tests.Monitoring;
using Barnabas.Tools.Tests.Running;
using OpenTelemetry.Resources;

namespace Barnabas.Tools.Tests.Telemetry;

public sealed class PushedMetricsTests
{
    private static readonly TimeSpan Bound = TimeSpan.FromMinutes(1);

    [Fact]
    public async Task The_collector_gets_the_points_in_portions_with_the_configured_headers()
    {
        string url = $"http://127.0.0.1:{Ports.Next()}/";
        using HttpListener collector = new() { Prefixes = { url } };
        collector.Start();
        using ClientMetricsExport export = new(new() { Endpoint = new(url), Headers = "a=1,Authorization=Basic%20eA==" }, Resource.Empty, TimeProvider.System);
        var sending = export.SendAsync([.. Enumerable.Range(0, 1001).Select(static index => new MetricPoint($"m{index}", MetricKind.Gauge, 1, []))]);
        foreach (var (points, status) in new[] { (1000, HttpStatusCode.OK), (1, HttpStatusCode.BadRequest) })
        {
            var call = await collector.GetContextAsync().WaitAsync(Bound);
            using MemoryStream body = new();
            await call.Request.InputStream.CopyToAsync(body);
            OtlpReader reader = new(int.MaxValue, static _ => true);
            reader.Read(body.ToArray());
            Assert.Equal((points, "Basic eA=="), (reader.Points.Count, call.Request.Headers["Authorization"]));
            call.Response.StatusCode = (int)status;
            call.Response.Close();
        }

        Assert.False(await sending);
    }

    [Fact]
    [Slow]
    public async Task The_metrics_of_our_clients_are_scraped_from_the_broker_while_there_is_a_subscription()
    {
        await using var cluster = await KafkaCluster.StartAsync(("barnabas.http.listener", "auto"));
        await cluster.CreateTopicAsync("orders");
        await RunAsync("--alter --name all --metrics * --interval 100");
        await cluster.RestartAsync();
        using Scraper scraper = new(cluster.Broker);
        await using var producer = cluster.CreateProducer<string, string>(new() { ClientId = "a\\\"} 1\nkafka_brokers" });
        await using var consumer = cluster.CreateConsumer<string, string>(
            new ConsumerOptions { GroupId = "billing", AutoOffsetReset = AutoOffsetReset.Earliest, MaxPollRecords = 1, FetchMaxWaitMs = 50 });
        await using var admin = cluster.CreateAdmin(new() { EnableMetricsPush = true });
        await Task.WhenAll(Enumerable.Range(0, 3).Select(_ => producer.SendAsync(new("orders", "key", "value"))));
        await admin.DescribeClusterAsync();
        consumer.Assign([new("orders", 0)]);
        await Wait.UntilAsync(async () => (await consumer.PollAsync(TimeSpan.FromSeconds(1))).Count > 0);

        await SeeAsync("producer_record_send_total", "client_id=\"a\\\\\\\"} 1\uFFFDkafka_brokers\",principal=\"User:ANONYMOUS\"}", static value => value == 3);
        await SeeAsync("consumer_fetch_manager_records_consumed_total", "group_id=\"billing\"}", static value => value == 1);
        await SeeAsync("consumer_fetch_manager_records_lag", "partition=\"0\",topic=\"orders\"}", static value => value == 2);
        await SeeAsync("consumer_coordinator_assigned_partitions", "}", static value => value == 1);
        await SeeAsync("admin_client_connection_creation_total", "}", static value => value >= 1);
        await SeeAsync(
            "producer_node_request_latency_max", "node_id=\"node-1\"}", static value => value >= 0, () => producer.SendAsync(new("orders", "key", "value")));
        await SeeAsync("consumer_coordinator_commit_latency_avg", "}", static value => value >= 0, () => consumer.CommitAsync());
        Assert.Equal(
            3, (await scraper.ScrapeAsync()).Keys.Count(static key => key.StartsWith("barnabas_client_metrics_info") && key.Contains("barnabas-dotnet")));

        await RunAsync("--delete --name all");
        await Wait.UntilAsync(async () => !(await scraper.ScrapeAsync()).Keys.Any(static key => key.StartsWith("client_")));

        async Task RunAsync(string arguments) =>
            (await OurTool.RunAsync("client-metrics", $"--bootstrap-server {cluster.BootstrapServers} {arguments}")).Succeeded();

        Task SeeAsync(string name, string labels, Predicate<double> isExpected, Func<Task>? cause = null) => Poll.UntilAsync(name, Bound, async () =>
        {
            await (cause?.Invoke() ?? Task.CompletedTask);
            return (await scraper.ScrapeAsync())
                .Any(one => one.Key.StartsWith($"client_org_apache_kafka_{name}{{") && one.Key.EndsWith(labels) && isExpected(one.Value));
        });
    }
}
