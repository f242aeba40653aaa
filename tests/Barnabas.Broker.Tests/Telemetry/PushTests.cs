using Barnabas.Broker.Telemetry;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Records;
using Barnabas.Protocol.Telemetry;
using static Barnabas.Broker.Tests.Telemetry.TelemetryBench;

namespace Barnabas.Broker.Tests.Telemetry;

public sealed class PushTests
{
    private readonly TelemetryBench _bench = new();

    public PushTests() => _bench.Subscribe(("*", 1000, ""));

    [Fact]
    public async Task Deltas_add_up_and_gauges_last_until_a_push_lacks_them()
    {
        var got = await _bench.GetAsync();
        MetricPoint sent = Point("sent.total", 3, MetricKind.CounterDelta), open = Point("open", -1, MetricKind.GaugeDelta);
        MetricPoint read = Point("read", 7, MetricKind.Counter);
        await _bench.PushNextAsync(got, sent, open, read, Point("lag", 5, labels: ("partition", "0")), Point("lag", 6, labels: ("partition", "1")));
        await _bench.PushNextAsync(got, sent, open, read, Point("lag", 4, labels: ("partition", "1")), Point("avg", double.NaN));
        await _bench.PushNextAsync(got, sent with { Value = -2 }, Point("lag", 2, labels: ("partition", "1")));
        Assert.Equal(["client.lag{partition=1} 2", "client.open{} -2", "client.read.total{} 7", "client.sent.total{} 6"], _bench.Series);
        Assert.Equal(0, _bench.Instances.Dropped);

        _bench.Time.AdvanceMs(1000);
        Assert.Equal(ErrorCode.None, await _bench.PushAsync(got, [], static push => push.CompressionType = 1));
        Assert.DoesNotContain("client.lag{partition=1} 2", _bench.Series);
    }

    [Fact]
    public async Task Only_requested_metrics_are_kept()
    {
        _bench.Subscribe(("a.", 1000, "client_id=shop"));
        _bench.PushingClientId = "stranger";
        await _bench.PushNextAsync(await _bench.GetAsync(clientId: "stranger"), Point("a.c", 3));
        _bench.PushingClientId = "shop";
        await _bench.PushNextAsync(await _bench.GetAsync(), Point("a.b", 1), Point("b.a", 2));
        Assert.Equal(["client.a.b{} 1"], _bench.Series);
    }

    [Theory]
    [InlineData(CompressionCodec.Gzip)]
    [InlineData(CompressionCodec.Snappy)]
    [InlineData(CompressionCodec.Lz4)]
    [InlineData(CompressionCodec.Zstd)]
    public async Task The_size_is_limited_after_decompression_too(CompressionCodec codec)
    {
        Assert.Equal(ErrorCode.None, await PushAsync(Payload(Point("small", 1))));
        Assert.Equal(ErrorCode.InvalidRecord, await PushAsync(Payload(Point("large", 1), Point(new('x', MaxBytes), 1))));
        Assert.Equal(["client.small{} 1"], _bench.Series);

        async Task<ErrorCode> PushAsync(byte[] payload)
        {
            using PooledBuffer packed = new();
            Compression.Compress(codec, payload, packed);
            return await _bench.PushAsync(await _bench.GetAsync(), packed.WrittenSpan.ToArray(), push => push.CompressionType = (sbyte)codec);
        }
    }

    [Fact]
    public async Task Faulty_pushes_get_the_errors_of_Apache_Kafka_in_its_order()
    {
        byte[] large = new byte[MaxBytes + 1];
        Assert.Equal(ErrorCode.InvalidRequest, await _bench.PushAsync(new()));
        Assert.Equal(
            ErrorCode.UnknownSubscriptionId,
            await _bench.PushAsync(await _bench.GetAsync(), large, static push => (push.SubscriptionId, push.CompressionType) = (0, 5)));
        Assert.Equal(ErrorCode.UnsupportedCompressionType, await _bench.PushAsync(await _bench.GetAsync(), large, static push => push.CompressionType = -1));
        Assert.Equal(ErrorCode.TelemetryTooLarge, await _bench.PushAsync(await _bench.GetAsync(), large));
        Assert.Equal(ErrorCode.InvalidRecord, await _bench.PushAsync(await _bench.GetAsync(), [1, 2, 3], static push => push.CompressionType = 1));
        Assert.Equal(ErrorCode.InvalidRecord, await _bench.PushAsync(await _bench.GetAsync(), [.. Payload(Point("a", 1)), 10, 5]));
        Assert.Empty(_bench.Series);
    }

    [Fact]
    public async Task A_damaged_payload_is_read_or_refused()
    {
        var got = await _bench.GetAsync();
        Random random = new(714);
        HashSet<ErrorCode> seen = [];
        for (int round = 0; round < Tier.Choose(500, 2000, 50_000); round++)
        {
            byte[] payload = OtlpWriter.Write(
                [new("g", "h")], [Point("a", 1, labels: ("k", "v")), Point("b", 2, MetricKind.CounterDelta)], DateTimeOffset.UnixEpoch);
            payload[random.Next(payload.Length)] = (byte)random.Next(256);
            _bench.Time.AdvanceMs(1000);
            seen.Add(await _bench.PushAsync(got, payload));
        }

        Assert.Equal([ErrorCode.None, ErrorCode.InvalidRecord], seen.Order());
    }

    [Fact]
    public async Task Names_and_labels_cannot_pose_as_those_of_the_broker()
    {
        await _bench.PushNextAsync(
            await _bench.GetAsync(),
            Point("kafka_brokers 1\n# é", 1, labels: [("client.id", "a"), ("__name__", "b"), ("1", "c\n\e"), ("job", "d"), ("empty", "")]),
            Point("x-total", 2),
            Point("x", 3, MetricKind.Counter),
            Point("...", 4),
            Point("twice", 5, labels: [("a.b", "1"), ("a_b", "2")]),
            Point("infinite", double.PositiveInfinity),
            Point("negative", -1, MetricKind.Counter));
        Assert.Equal(
            ["client.kafka.brokers.1{exported_client_id=a,exported_job=d,key_1=c\uFFFD\uFFFD,name=b} 1", "client.x.total.value{} 2", "client.x.total{} 3"],
            _bench.Series);
        Assert.Equal(4, _bench.Instances.Dropped);
    }

    [Fact]
    public async Task A_user_cannot_change_the_series_of_another()
    {
        var got = await _bench.GetAsync();
        await _bench.PushNextAsync(got, Point("a", 1));
        _bench.Connection = new("SASL", null) { Principal = new("User", "bob") };
        Assert.Equal(ErrorCode.None, await _bench.PushAsync(got, Payload(Point("a", 2))));
        Assert.Equal([("User:ANONYMOUS", 1), ("User:bob", 2.0)], _bench.Instances.Collect().Select(static point => (point.Labels[2].Value, point.Value)));
        Assert.Equal(["User:ANONYMOUS", "User:bob"], _bench.Instances.Describe().Select(static labels => labels.ToDictionary()[SeriesKey.PrincipalLabel]));
    }

    [Fact]
    public async Task Labels_are_limited_in_number_and_size()
    {
        (string, string)[] labels = [.. Enumerable.Range(0, OtlpReader.MaxLabels + 1).Select(static index => ($"k{index}", "v"))];
        await _bench.PushNextAsync(
            await _bench.GetAsync(clientId: new('c', 30_000)),
            Point("many", 1, labels: labels),
            Point("long", 1, labels: ("k", new('v', OtlpReader.MaxTextBytes))),
            Point("kept", 1, labels: labels[1..]));
        var kept = Assert.Single(_bench.Instances.Collect());
        Assert.Equal(("client.kept", 255, 2), (kept.Name, kept.Labels[1].Value.Length, _bench.Instances.Dropped));
    }

    [Fact]
    [Slow]
    public async Task A_heap_of_384_MiB_keeps_all_the_series_that_the_defaults_allow()
    {
        var bench = new TelemetryBench();
        bench.Subscribe(("*", 60_000, ""));
        byte[] payload = TelemetryBench.Payload(Enumerable.Range(0, 20).Select(static i => TelemetryBench.Point(
            "org.apache.kafka.consumer.fetch.manager.records.lag", 1, labels: [("topic", new string('t', 249)), ("partition", $"{i}")])));
        for (int client = 0; client < 1000; client++)
        {
            Assert.Equal(ErrorCode.None, await bench.PushAsync(await bench.GetAsync(), payload));
        }

        Assert.Equal((20_000, 0L), (bench.Series.Length, bench.Instances.Dropped));
    }

    [Fact]
    public async Task Series_are_limited_for_each_client_and_for_the_broker_until_they_expire()
    {
        TelemetryBench bench = new(maxSeries: ClientInstance.MaxSeries + 10);
        bench.Subscribe(("*", 1000, ""));
        var (greedy, late) = (await bench.GetAsync(), await bench.GetAsync());
        await bench.PushNextAsync(greedy, Counters("a", ClientInstance.MaxSeries + 1));
        await bench.PushNextAsync(greedy, Counters("b", 1));
        await bench.PushNextAsync(late, Counters("c", 13));
        Assert.Equal((ClientInstance.MaxSeries + 10, 5), (bench.Series.Length, bench.Instances.Dropped));

        bench.Time.AdvanceMs(59_500);
        Assert.Equal((10, 1), (bench.Series.Length, bench.Instances.Count));
        await bench.PushNextAsync(late, Counters("d", 13));
        Assert.Equal(13, bench.Series.Length);

        static IEnumerable<MetricPoint> Counters(string name, int count) =>
            Enumerable.Range(0, count).Select(index => Point($"{name}{index}", 1, MetricKind.CounterDelta));
    }

    [Theory]
    [InlineData(false, 300_000)]
    [InlineData(true, 60_000)]
    public async Task Values_stay_for_three_intervals_or_for_a_minute_after_the_last_push(bool isLast, int lifetimeMs)
    {
        _bench.Subscribe(("*", 100_000, ""));
        await _bench.PushAsync(await _bench.GetAsync(), Payload(Point("a", 1)), push => push.Terminating = isLast);
        _bench.Time.AdvanceMs(lifetimeMs);
        Assert.Single(_bench.Series);
        _bench.Time.AdvanceMs(1);
        Assert.Empty(_bench.Series);
    }
}
