using System.Collections.Concurrent;
using System.Globalization;
using System.Net;
using System.Text;
using System.Text.RegularExpressions;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Configs;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Records;
using Barnabas.Testing;

namespace Barnabas.Interop.Tests.Telemetry;

/// <summary>Other people's clients push to the broker, and OpenTelemetry's own classes read what the broker and our client send.</summary>
public sealed class ClientTelemetryTests
{
    private const string Sent = "org.apache.kafka.producer.record.send.total";

    private static readonly TimeSpan Bound = TimeSpan.FromMinutes(2);

    [Fact]
    public async Task Metrics_of_Java_and_librdkafka_reach_the_scraper_and_the_collector()
    {
        await JavaProgram.RequireAsync("4.3");
        var (web, otlp) = (Ports.Next(), Ports.Next());
        await using var broker = await BrokerProcess.StartAsync(
            BrokerKind.Barnabas,
            ("barnabas.http.listener", $"127.0.0.1:{web}"),
            ("barnabas.metrics.otlp.endpoint", $"http://127.0.0.1:{otlp}"),
            ("barnabas.metrics.otlp.interval.ms", "1000"));
        await using (AdminClient admin = new(new() { BootstrapServers = broker.Bootstrap }))
        {
            (await admin.CreateTopicsAsync([new("orders")])).EnsureSuccess();
        }

        (await Tool.JavaAsync("client-metrics", $"--bootstrap-server {broker.Bootstrap} --alter --name all --metrics * --interval 200")).Succeeded();
        using var librdkafka = new global::Confluent.Kafka.ProducerBuilder<string, string>(
            new global::Confluent.Kafka.ProducerConfig { BootstrapServers = broker.Bootstrap, ClientId = "rd" }).SetLogHandler(static (_, _) => { }).Build();
        await librdkafka.ProduceAsync("orders", new() { Value = "value" });
        using HttpClient http = new(new SocketsHttpHandler { UseProxy = false });
        using var java = await JavaProgram.StartAsync("IdleProducer", broker.Bootstrap, "orders", "20");
        try
        {
            await SeeAsync("""client_org_apache_kafka_producer_record_send_total\{.*client_id="java".*\} 20""");
            await SeeAsync("""client_org_apache_kafka_producer_buffer_total_bytes\{.*\} 33554432""");
            await SeeAsync("""client_org_apache_kafka_producer_connection_creation_total\{.*client_id="rd".*\} \d+""");
            await SeeAsync(
                """barnabas_client_metrics_info\{.*name="apache-kafka-java",client_software_version="4.3.0",client_source_address="127.0.0.1"\} 1""");
            await SeeAsync("barnabas_client_metrics_dropped_total 0");

            string[] point = Assert.Single(await DecodeAsync(await CollectAsync(otlp, $"client.{Sent}")), static point => point[0] == $"client.{Sent}");
            Assert.Equal(["AGGREGATION_TEMPORALITY_CUMULATIVE,monotonic", "20.0"], point[1..3]);
            Assert.Contains("service.name=barnabas", point[3]);
            Assert.Contains("client_id=java,principal=User:ANONYMOUS", point[4]);
        }
        finally
        {
            java.Kill();
        }

        Task SeeAsync(string line) =>
            Poll.UntilAsync(line, Bound, async () => Regex.IsMatch(await http.GetStringAsync($"http://127.0.0.1:{web}/metrics"), $"\n{line}\n"), 200);
    }

    [Fact]
    public async Task Our_clients_push_is_OTLP()
    {
        await JavaProgram.RequireAsync("4.3");
        await using var cluster = await KafkaCluster.StartAsync(("barnabas.http.listener", "auto"));
        await cluster.CreateTopicAsync("orders");
        (await cluster.Admin.IncrementalAlterConfigsAsync(new Dictionary<ConfigResource, IReadOnlyCollection<ConfigAlteration>>
        {
            [new(ConfigResourceType.ClientMetrics, "all")] = [ConfigAlteration.Set("metrics", "*"), ConfigAlteration.Set("interval.ms", "100")],
        })).EnsureSuccess();
        ConcurrentQueue<byte[]> pushes = [];
        cluster.Replies.On<PushTelemetryRequest>(push =>
        {
            using var unpacked = push.CompressionType == 0 ? null : Compression.Decompress((CompressionCodec)push.CompressionType, push.Metrics.Span, 1 << 20);
            pushes.Enqueue(unpacked?.WrittenSpan.ToArray() ?? push.Metrics.ToArray());
            return new PushTelemetryResponse();
        });

        long began = cluster.Time.GetUtcNow().ToUnixTimeMilliseconds();
        await using (var producer = cluster.CreateProducer<string, string>(new() { ClientRack = "east" }))
        {
            await Task.WhenAll(Enumerable.Range(0, 3).Select(_ => producer.SendAsync(new("orders", "key", "value"))));
            int before = pushes.Count;
            await Poll.UntilAsync("two more pushes", Bound, () => pushes.Count > before + 1);
        }

        string[][] points = await DecodeAsync([.. pushes]), totals = [.. points.Where(static point => point[0] == Sent)];
        Assert.Equal(3, totals.Sum(static point => double.Parse(point[2], CultureInfo.InvariantCulture)));
        Assert.Equal("AGGREGATION_TEMPORALITY_DELTA,monotonic", totals[0][1]);
        Assert.Equal("client_rack=east", totals[0][3]);
        Assert.InRange(long.Parse(totals[0][5], CultureInfo.InvariantCulture), began, long.Parse(totals[0][6], CultureInfo.InvariantCulture));
        Assert.Equal(totals[0][6], totals[1][5]);
        Assert.Contains(points, static point => point is ["org.apache.kafka.producer.buffer.total.bytes", "gauge", "3.3554432E7", ..]);
    }

    /// <summary>Acts as a collector until a request contains the text.</summary>
    private static async Task<byte[]> CollectAsync(int port, string text)
    {
        using HttpListener collector = new() { Prefixes = { $"http://127.0.0.1:{port}/" } };
        using CancellationTokenSource limit = new(Bound);
        collector.Start();
        while (true)
        {
            var call = await collector.GetContextAsync().WaitAsync(limit.Token);
            using MemoryStream body = new();
            await call.Request.InputStream.CopyToAsync(body);
            Assert.Equal(("/v1/metrics", "application/x-protobuf"), (call.Request.RawUrl, call.Request.ContentType));
            call.Response.Close();
            if (Encoding.Latin1.GetString(body.ToArray()).Contains(text))
            {
                return body.ToArray();
            }
        }
    }

    private static async Task<string[][]> DecodeAsync(params byte[][] messages)
    {
        using TemporaryDirectory directory = new();
        string[] files = [.. messages.Select((_, index) => Path.Combine(directory.Path, $"{index}"))];
        await Task.WhenAll(files.Zip(messages, static (file, message) => File.WriteAllBytesAsync(file, message)));
        return [.. (await JavaProgram.RunAsync("OtlpPoints", files)).Succeeded().Lines.Select(static line => line.Split('\t'))];
    }
}
