using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using System.Net;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Barnabas.Client;
using Barnabas.Client.Consuming;
using Barnabas.Client.Errors;
using Barnabas.Monitoring;
using Barnabas.Network.Serving;
using Barnabas.Protocol.Copying;
using Barnabas.Testing;
using Barnabas.Tools.Tests.Running;

namespace Barnabas.Tools.Tests.Monitoring;

[Slow]
public sealed partial class MetricsTests
{
    [Fact]
    public async Task Traffic_requests_and_logs_are_counted_for_their_own_broker()
    {
        await using var cluster = await KafkaCluster.StartAsync();
        await using var other = await KafkaCluster.StartAsync();
        using Scraper scraper = new(cluster.Broker), bystander = new(other.Broker);
        await cluster.CreateTopicAsync("orders");
        await RunAsync(cluster, "console-producer", "--topic orders", "a\nb\nc\n");
        await RunAsync(cluster, "console-consumer", "--topic orders --partition 0 --offset 0 --max-messages 3");
        await cluster.Admin.DeleteTopicsAsync(["missing"]);

        var seen = await scraper.ScrapeAsync();
        double size = seen["""kafka_log_log_size{topic="orders",partition="0"}"""];
        Assert.Equal(3, seen["""kafka_server_brokertopicmetrics_messagesin_total{topic="orders"}"""]);
        Assert.Equal(size, seen["""kafka_server_brokertopicmetrics_bytesin_total{topic="orders"}"""]);
        Assert.Equal(size, seen["""kafka_server_brokertopicmetrics_bytesout_total{topic="orders"}"""]);
        Assert.True(seen["""kafka_server_brokertopicmetrics_totalfetchrequests_total{topic="orders"}"""] > 0);
        Assert.Equal(1, seen["""kafka_network_requestmetrics_totaltimems_count{request="CreateTopics"}"""]);
        Assert.Equal(1, seen["""kafka_network_requestmetrics_errors_total{request="DeleteTopics",error="UNKNOWN_TOPIC_OR_PARTITION"}"""]);
        Assert.DoesNotContain((await bystander.ScrapeAsync()).Keys, static series => series.Contains("orders") || series.Contains("Produce"));

        await cluster.Admin.DeleteTopicsAsync(["orders"]);
        Assert.DoesNotContain((await scraper.ScrapeAsync()).Keys, static series => series.Contains("orders"));
    }

    [Fact]
    public async Task A_copy_is_as_old_as_its_oldest_partition_until_it_has_ended()
    {
        const string Age = """barnabas_mirror_age_seconds{topic="orders"}""";
        await using var cluster = await KafkaCluster.StartAsync();
        using var scraper = new Scraper(cluster.Broker);
        await cluster.CreateTopicAsync("orders", 2, (MirrorSetting.Key, "copying:old/new"));

        await ProgressAsync(0, secondsAgo: 10);
        Assert.Equal(-1, (await scraper.ScrapeAsync())[Age]);
        await ProgressAsync(1, secondsAgo: 10_000);
        Assert.InRange((await scraper.ScrapeAsync())[Age], 10_000, 11_000);
        await RunAsync(cluster, "configs", "--alter --topic orders --add-config barnabas.mirror=ended");
        Assert.DoesNotContain(Age, (await scraper.ScrapeAsync()).Keys);

        async Task ProgressAsync(int partition, int secondsAgo)
        {
            long since = cluster.Time.GetUtcNow().AddSeconds(-secondsAgo).ToUnixTimeMilliseconds();
            var progress = new MirrorProgress(cluster.Broker.Image.Topics.Find("orders")!.Id, 0, since);
            Dictionary<TopicPartition, OffsetAndMetadata> commit = new() { [new("orders", partition)] = new(0, $"{progress}") };
            (await cluster.Admin.AlterConsumerGroupOffsetsAsync(MirrorProgress.Group, commit)).EnsureSuccess();
        }
    }

    [Fact]
    public async Task One_stuck_partition_shows_in_offsets_and_in_seconds()
    {
        const string Stuck = """{consumergroup="billing",topic="orders",partition="1"}""", Idle = """{consumergroup="billing",topic="orders",partition="0"}""";
        await using var cluster = await KafkaCluster.StartAsync();
        using var scraper = new Scraper(cluster.Broker);
        await cluster.CreateTopicAsync("orders", 2, ("max.message.bytes", "200"));
        await using var producer = cluster.CreateProducer<string, string>();
        await producer.SendAsync(new("orders", "key", "value") { Partition = 1 });
        await Assert.ThrowsAnyAsync<KafkaException>(async () => await producer.SendAsync(new("orders", "key", new string('x', 1000))));
        await CommitAsync(cluster, "billing", partitions: 2, offset: 0);

        await cluster.UntilAsync(
            async _ => (await scraper.ScrapeAsync())["barnabas_consumergroup_lag_seconds" + Stuck] >= 1, "the record has waited for a second");
        var seen = await scraper.ScrapeAsync();
        Assert.Equal((1, 0), (seen["kafka_consumergroup_lag" + Stuck], seen["kafka_consumergroup_lag" + Idle]));
        Assert.Equal((0, 0), (seen["kafka_consumergroup_current_offset" + Stuck], seen["barnabas_consumergroup_lag_seconds" + Idle]));
        Assert.Equal(1, seen["""kafka_topic_partition_current_offset{topic="orders",partition="1"}"""]);
        Assert.Equal(2, seen["""kafka_server_brokertopicmetrics_totalproducerequests_total{topic="orders"}"""]);
        Assert.Equal(1, seen["""kafka_server_brokertopicmetrics_failedproducerequests_total{topic="orders"}"""]);
        Assert.Equal(1, seen[$$"""kafka_broker_info{id="1",address="{{cluster.BootstrapServers}}"}"""]);

        await CommitAsync(cluster, "billing", partitions: 2, offset: 1);
        Assert.Equal(0, (await scraper.ScrapeAsync())["barnabas_consumergroup_lag_seconds" + Stuck]);
    }

    [Fact]
    [Slow]
    public async Task Only_markers_and_aborted_records_behind_a_commit_have_not_waited()
    {
        // The coordinator leads one of the two partitions.
        await using var cluster = await KafkaCluster.StartAsync(2);
        await cluster.CreateTopicAsync("orders", 2);
        Assert.Equal(2, cluster.Broker.Image.Topics.Find("orders")!.Partitions.DistinctBy(static one => one.Leader).Count());
        await using var producer = cluster.CreateProducer<string, string>(new() { TransactionalId = "totals" });
        await producer.InitTransactionsAsync();
        await WriteAsync(records: 1, commits: true);
        await CommitAsync(cluster, "stuck", partitions: 2, offset: 0);
        await CommitAsync(cluster, "idle", partitions: 2, offset: 1);
        using var first = new Scraper(cluster.Nodes[0].Broker);
        using var second = new Scraper(cluster.Nodes[1].Broker);

        await IdleStaysAtZeroAsync(lag: 1);
        await WriteAsync(records: 3, commits: false);
        await IdleStaysAtZeroAsync(lag: 5);

        await WriteAsync(records: 1, commits: true);
        await cluster.UntilAsync(async _ => await SumAsync("barnabas_consumergroup_lag_seconds", "idle") >= 2, "the new records wait");
        Assert.True(await SumAsync("barnabas_consumergroup_lag_seconds", "idle") < await SumAsync("barnabas_consumergroup_lag_seconds", "stuck"));

        async Task WriteAsync(int records, bool commits)
        {
            producer.BeginTransaction();
            for (int i = 0; i < 2 * records; i++)
            {
                await producer.SendAsync(new("orders", "key", "value") { Partition = i % 2 });
            }

            await (commits ? producer.CommitTransactionAsync() : producer.AbortTransactionAsync());
        }

        async Task IdleStaysAtZeroAsync(int lag)
        {
            await cluster.UntilAsync(async _ => await SumAsync("kafka_consumergroup_lag", "idle") == 2 * lag, "the markers are written");
            double before = await SumAsync("barnabas_consumergroup_lag_seconds", "stuck");
            await cluster.UntilAsync(
                async _ => await SumAsync("barnabas_consumergroup_lag_seconds", "stuck") >= before + 4, "two seconds have passed");
            Assert.Equal(0, await SumAsync("barnabas_consumergroup_lag_seconds", "idle"));
        }

        async Task<double> SumAsync(string metric, string group) => (await first.ScrapeAsync()).Concat(await second.ScrapeAsync())
            .Where(series => series.Key.StartsWith($"{metric}{{consumergroup=\"{group}\"", StringComparison.Ordinal))
            .Sum(static series => series.Value);
    }

    [Fact]
    public async Task Lag_by_topic_has_no_series_of_partitions()
    {
        await using var cluster = await KafkaCluster.StartAsync(("barnabas.metrics.lag.by.topic", "true"));
        using var scraper = new Scraper(cluster.Broker);
        await cluster.CreateTopicAsync("orders", 2);
        await RunAsync(cluster, "console-producer", "--topic orders", "a\nb\nc\n");
        await CommitAsync(cluster, "billing", partitions: 2, offset: 0);

        var seen = await scraper.ScrapeAsync();

        var lag = Assert.Single(seen, static series => series.Key.StartsWith("kafka_consumergroup_lag{", StringComparison.Ordinal));
        Assert.Equal(KeyValuePair.Create("""kafka_consumergroup_lag{consumergroup="billing",topic="orders"}""", 3.0), lag);
    }

    [Fact]
    public async Task A_share_group_without_members_shows_its_lag()
    {
        const string Labels = """{sharegroup="mailers",topic="mail",partition="0"}""";
        await using var cluster = await KafkaCluster.StartAsync();
        using var scraper = new Scraper(cluster.Broker);
        await cluster.CreateTopicAsync("mail");
        await RunAsync(cluster, "console-producer", "--topic mail", "a\nb\nc\n");
        await RunAsync(cluster, "share-groups", "--reset-offsets --group mailers --topic mail --to-offset 1 --execute");

        var seen = await scraper.ScrapeAsync();

        Assert.Equal((1, 2, 0), (seen["kafka_sharegroup_start_offset" + Labels], seen["kafka_sharegroup_lag" + Labels], seen["barnabas_sharegroup_unknown_lags"]));
        Assert.Equal(1, seen["""barnabas_groups{protocol="share",state="Empty"}"""]);
    }

    [Fact]
    public async Task Series_are_limited_and_names_stay_text()
    {
        await using var cluster = await KafkaCluster.StartAsync(("barnabas.metrics.max.series", "1"));
        using var scraper = new Scraper(cluster.Broker);
        await cluster.CreateTopicAsync("orders");
        await RunAsync(cluster, "console-producer", "--topic orders", "a\nb\n");
        await CommitAsync(cluster, "closer", partitions: 1, offset: 1);
        await CommitAsync(cluster, "ü\\\"} 1\nforged", partitions: 1, offset: 0);

        var seen = await scraper.ScrapeAsync();
        Assert.Equal(
            new("""kafka_consumergroup_lag{consumergroup="ü\\\"} 1\nforged",topic="orders",partition="0"}""", 2),
            Assert.Single(seen, static series => series.Key.StartsWith("kafka_consumergroup_lag{", StringComparison.Ordinal)));
        Assert.True(seen["barnabas_metrics_omitted_total"] > 0);
    }

    [Fact]
    public async Task Each_metric_and_series_is_written_once_also_if_names_are_escaped_alike()
    {
        await using var cluster = await KafkaCluster.StartAsync();
        using var scraper = new Scraper(cluster.Broker);
        await cluster.CreateTopicAsync("orders");
        await CommitAsync(cluster, "a\tb", partitions: 1, offset: 0);
        await CommitAsync(cluster, @"a\u0009b", partitions: 1, offset: 0);

        using MonitoringPage page = await scraper.PageAsync();

        string[] lines = Scraper.TextOf(page).Split('\n');
        Assert.Distinct(lines);
        Assert.Contains("""kafka_consumergroup_members{consumergroup="a\\u0009b"} 0""", lines);
        Assert.Contains("# TYPE kafka_consumergroup_members gauge", lines);
        Assert.Contains("# TYPE kafka_server_brokertopicmetrics_bytesin_total counter", lines);
    }

    [Fact]
    public async Task Page_stays_whole_until_its_last_reader_is_done()
    {
        await using var cluster = await KafkaCluster.StartAsync();
        using var scraper = new Scraper(cluster.Broker);
        await cluster.CreateTopicAsync("orders", 100);
        MonitoringPage[] pages = await Task.WhenAll(Enumerable.Range(0, 3).Select(_ => scraper.PageAsync()));
        using MonitoringPage slow = pages[2];
        string text = Scraper.TextOf(slow);

        pages[0].Dispose();
        pages[0].Dispose();
        pages[1].Dispose();
        await cluster.Admin.DeleteTopicsAsync(["orders"]);
        await scraper.ScrapeAsync();

        Assert.True(slow.Pieces.Count > 2);
        Assert.Equal(text, Scraper.TextOf(slow));
    }

    [Fact]
    public async Task Long_names_are_shortened_and_stay_apart()
    {
        await using var cluster = await KafkaCluster.StartAsync();
        using var scraper = new Scraper(cluster.Broker);
        await cluster.CreateTopicAsync("orders");
        string longest = new('x', 256);
        string[] groups = [longest, longest + "a", longest + "b", new('\t', 200), new('\t', 32_000)];
        await Task.WhenAll(groups.Select(group => CommitAsync(cluster, group, partitions: 1, offset: 0)));

        var seen = (await scraper.ScrapeAsync()).Keys;

        Assert.Equal(groups.Length, seen.Count(static series => series.StartsWith("kafka_consumergroup_lag{", StringComparison.Ordinal)));
        Assert.Contains(seen, series => series.Contains($"\"{longest}\""));
        Assert.InRange(seen.Max(static series => series.Length), 256, 450);
    }

    [Fact]
    public async Task Lag_spans_brokers_and_a_stopped_broker_shows()
    {
        await using var cluster = await KafkaCluster.StartAsync(3);
        using Scraper first = new(cluster.Node(1).Broker), second = new(cluster.Node(2).Broker), third = new(cluster.Node(3).Broker);
        await RunAsync(cluster, "topics", "--create --topic orders --replica-assignment 1:3,2:3,3:1");
        await RunAsync(cluster, "console-producer", "--topic orders", "a\nb\nc\nd\n");
        await CommitAsync(cluster, "billing", partitions: 3, offset: 0);
        await UntilAsync("""kafka_consumergroup_lag_sum{consumergroup="billing",topic="orders"}""", 4);
        await UntilAsync("""kafka_topic_partitions{topic="orders"}""", 3);
        await UntilAsync("""kafka_topic_partition_in_sync_replica{topic="orders",partition="2"}""", 2);
        await UntilAsync("""kafka_cluster_partition_atminisr{topic="orders",partition="2"}""", 1);
        await UntilAsync("kafka_brokers", 3);
        await UntilAsync("kafka_controller_kafkacontroller_activecontrollercount", 1);

        await cluster.Node(3).StopAsync();
        await UntilAsync("kafka_server_replicamanager_underminisrpartitioncount", 3);
        await UntilAsync("""kafka_cluster_partition_underreplicated{topic="orders",partition="2"}""", 1);
        await UntilAsync("""kafka_cluster_partition_underminisr{topic="orders",partition="2"}""", 1);
        await UntilAsync("""kafka_cluster_partition_atminisr{topic="orders",partition="2"}""", 0);
        Assert.Equal(1, (await first.ScrapeAsync())["""kafka_topic_partition_under_replicated_partition{topic="orders",partition="2"}"""]);
        Assert.Equal(0, (await first.ScrapeAsync())["""kafka_topic_partition_leader_is_preferred{topic="orders",partition="2"}"""]);
        Assert.Equal(HttpStatusCode.OK, await first.StatusAsync("/health/ready"));
        Assert.Equal(HttpStatusCode.ServiceUnavailable, await third.StatusAsync("/health/ready"));
        await cluster.UntilAsync(async _ => await first.StatusAsync("/health/caught-up") == HttpStatusCode.OK, "node 1 has caught up");
        Assert.Equal(HttpStatusCode.ServiceUnavailable, await third.StatusAsync("/health/caught-up"));

        Task UntilAsync(string series, double sum) => cluster.UntilAsync(
            async _ => (await Task.WhenAll(first.ScrapeAsync(), second.ScrapeAsync(), third.ScrapeAsync())).Sum(seen => seen.GetValueOrDefault(series)) == sum, $"{series} is {sum}");
    }

    [Theory]
    [InlineData("", HttpStatusCode.Forbidden, HttpStatusCode.Forbidden)]
    [InlineData("sesame", HttpStatusCode.Unauthorized, HttpStatusCode.OK)]
    public async Task A_secure_node_serves_metrics_only_for_its_token(string token, HttpStatusCode without, HttpStatusCode with)
    {
        await using var cluster = await StartSecureAsync(token);
        using var scraper = new Scraper(cluster.Broker);
        Assert.Equal(without, await scraper.StatusAsync("/metrics"));
        Assert.Equal(without, await scraper.StatusAsync("/metrics", "Bearer sesam"));
        Assert.Equal(with, await scraper.StatusAsync("/metrics", "Bearer sesame"));
        Assert.Equal(HttpStatusCode.OK, await scraper.StatusAsync("/health/ready"));
    }

    [Fact]
    public async Task The_manual_lists_exactly_the_exported_metrics_and_dashboard_and_alerts_use_no_others()
    {
        using var store = new TemporaryDirectory();
        await using var cluster = await KafkaCluster.StartAsync(new KafkaClusterOptions
        {
            SecurityProtocol = SecurityProtocol.SaslPlaintext,
            Configuration = new Dictionary<string, string> { ["barnabas.remote.storage.url"] = store.Path },
        });
        ConcurrentBag<Instrument> instruments = [];
        using var listener = new MeterListener { InstrumentPublished = (instrument, _) => instruments.Add(instrument) };
        listener.Start();
        Instrument[] ours = [.. instruments.Where(instrument => cluster.Broker.Monitor.Exports(instrument))];
        MetricsPage.Of(ours).Check(nameof(MetricsTests));
        HashSet<string> exported = [.. ours.Select(ExportedMetrics.PrometheusNameOf)];
        Assert.Equal(exported.Order(), NamesIn(MetricsPage.Path).Order());
        Assert.NotEmpty(NamesIn("config/grafana-dashboard.json"));
        Assert.Subset(exported, NamesIn("config/grafana-dashboard.json"));
        Assert.Subset(exported, NamesIn("docs/operate/monitoring.md"));
    }

    [Fact]
    public void The_dashboard_uses_only_labels_that_the_manual_lists_for_each_metric()
    {
        string[] manual = File.ReadAllLines(Path.Combine(Repository.Root, MetricsPage.Path));
        var panels = JsonNode.Parse(File.ReadAllText(Path.Combine(Repository.Root, "config/grafana-dashboard.json")))!["panels"]!.AsArray();
        Assert.All(panels.SelectMany(static panel => panel!["targets"]!.AsArray()), target =>
        {
            string query = $"{target!["expr"]} {target["legendFormat"]}", metric = MetricName().Match(query).Value.Replace("_bucket", "");
            string[] listed = manual.First(line => line.StartsWith('|') && line.Contains($"`{metric}`")).Split('|')[2].Split(',', StringSplitOptions.TrimEntries);
            var used = Regex.Matches(query, @"by \((?:(?<label>\w+),? ?)+\)|\{\{(?<label>\w+)|(?<label>\w+)[=!]~?""").SelectMany(static use => use.Groups["label"].Captures);
            Assert.Empty(used.Select(static label => label.Value).Except([.. listed, "job", "instance", "le"]));
        });
    }

    private static HashSet<string> NamesIn(string path) =>
        [.. MetricName().Matches(File.ReadAllText(Path.Combine(Repository.Root, path))).Select(static name => name.Value.Replace("_bucket", ""))];

    private static Task<KafkaCluster> StartSecureAsync(string token) => KafkaCluster.StartAsync(
        new KafkaClusterOptions { SecurityProtocol = SecurityProtocol.SaslPlaintext, Configuration = new Dictionary<string, string> { ["barnabas.metrics.token"] = token } });

    private static async Task RunAsync(KafkaCluster cluster, string tool, string arguments, string input = "") =>
        (await OurTool.RunAsync(tool, $"--bootstrap-server {cluster.BootstrapServers} {arguments}", input)).Succeeded();

    private static async Task CommitAsync(KafkaCluster cluster, string group, int partitions, long offset) => (await cluster.Admin.AlterConsumerGroupOffsetsAsync(
        group, Enumerable.Range(0, partitions).ToDictionary(static index => new TopicPartition("orders", index), _ => new OffsetAndMetadata(offset)))).EnsureSuccess();

    [GeneratedRegex(@"(?<![\w.])(kafka|barnabas|dotnet)_[a-z_]+")]
    private static partial Regex MetricName();
}
