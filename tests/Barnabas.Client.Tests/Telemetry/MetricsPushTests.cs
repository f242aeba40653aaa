using System.Threading.Channels;
using Barnabas.Client.Producing;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Records;
using Barnabas.Protocol.Telemetry;
using Barnabas.Testing.Fakes;
using Barnabas.Testing.Time;

namespace Barnabas.Client.Tests.Telemetry;

[Collection<OnManualClock>]
public sealed class MetricsPushTests : IAsyncDisposable
{
    private const string Sent = "org.apache.kafka.producer.record.send.total";

    private static readonly Guid InstanceId = new(7, 1, 4, new byte[8]);

    private readonly ManualTime _time = new() { RunsAlone = true };
    private readonly FakeCluster _cluster;
    private readonly Channel<(PushTelemetryRequest Request, int Bytes, List<MetricPoint> Points)> _pushes =
        Channel.CreateUnbounded<(PushTelemetryRequest, int, List<MetricPoint>)>();
    private readonly Queue<ErrorCode> _errors = [];
    private readonly GetTelemetrySubscriptionsResponse _subscription = new()
    {
        ClientInstanceId = InstanceId,
        SubscriptionId = 5,
        PushIntervalMs = 1000,
        TelemetryMaxBytes = 100_000,
        DeltaTemporality = true,
        AcceptedCompressionTypes = [4, 1],
        RequestedMetrics = [Sent],
    };

    public MetricsPushTests()
    {
        _cluster = new(_time);
        _cluster.AddTopic("orders");
        _cluster.Broker(1).Support(ApiKey.GetTelemetrySubscriptions, 0, 0);
        _cluster.Broker(1).Support(ApiKey.PushTelemetry, 0, 0);
        _cluster.On<GetTelemetrySubscriptionsRequest>(_ => _subscription);
        _cluster.On<PushTelemetryRequest>(push =>
        {
            using var unpacked = push.CompressionType == 0 ? null : Compression.Decompress((CompressionCodec)push.CompressionType, push.Metrics.Span, 100_000);
            byte[] payload = unpacked?.WrittenSpan.ToArray() ?? push.Metrics.ToArray();
            OtlpReader reader = new(1000, static _ => true);
            reader.Read(payload);
            _pushes.Writer.TryWrite((push, payload.Length, reader.Points));
            return new PushTelemetryResponse { ErrorCode = _errors.TryDequeue(out var error) ? error : ErrorCode.None };
        });
    }

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Theory]
    [InlineData(true, 1)]
    [InlineData(false, 3)]
    public async Task Totals_are_pushed_as_the_broker_asks_and_a_last_time_on_closing(bool isDelta, int last)
    {
        _subscription.DeltaTemporality = isDelta;
        var producer = await NewProducerAsync(records: 2);
        var (first, _, points) = await NextPushAsync();
        Assert.Equal((InstanceId, 5, false), (first.ClientInstanceId, first.SubscriptionId, first.Terminating));
        Assert.Equal(
            [(Sent, isDelta ? MetricKind.CounterDelta : MetricKind.Counter, 2.0)], points.Select(static point => (point.Name, point.Kind, point.Value)));

        await producer.SendAsync(new("orders", "key", "value"));
        await producer.DisposeAsync();
        (first, _, points) = await _pushes.Reader.ReadAsync();
        Assert.Equal((true, last), (first.Terminating, points[0].Value));
    }

    [Theory]
    [InlineData(ErrorCode.ThrottlingQuotaExceeded, 1)]
    [InlineData(ErrorCode.UnknownSubscriptionId, 2)]
    public async Task The_deltas_of_a_refused_push_are_sent_again(ErrorCode error, int subscriptions)
    {
        _errors.Enqueue(error);
        await using var producer = await NewProducerAsync(records: 2);
        Assert.Equal((2, 2, 0), ((await NextPushAsync()).Points[0].Value, (await NextPushAsync()).Points[0].Value, (await NextPushAsync()).Points[0].Value));
        Assert.Equal(subscriptions, _cluster.Count(ApiKey.GetTelemetrySubscriptions));
    }

    [Fact]
    public async Task A_push_is_cut_to_the_brokers_limit_before_it_is_compressed()
    {
        (_subscription.RequestedMetrics, _subscription.TelemetryMaxBytes) = (["*"], 1000);
        await using var producer = await NewProducerAsync(records: 1);
        var (_, bytes, points) = await NextPushAsync();
        Assert.InRange(bytes, 1, 1000);
        Assert.Contains(points, static point => point.Name == Sent);
    }

    [Theory]
    [InlineData(false, true)]
    [InlineData(true, false)]
    public async Task Nothing_is_sent_unless_both_sides_want_it(bool isEnabled, bool isOffered)
    {
        if (!isOffered)
        {
            _cluster.Broker(1).Withdraw(ApiKey.GetTelemetrySubscriptions);
        }

        var producer = await NewProducerAsync(records: 1, isEnabled);
        _time.AdvanceMs(10_000);
        await producer.SendAsync(new("orders", "key", "value"));
        await producer.DisposeAsync();
        Assert.Equal((0, 0), (_cluster.Count(ApiKey.GetTelemetrySubscriptions), _cluster.Count(ApiKey.PushTelemetry)));
    }

    [Fact]
    public async Task Closing_waits_only_briefly_for_a_broker_that_does_not_respond()
    {
        var producer = await NewProducerAsync(records: 1);
        await NextPushAsync();
        _cluster.On(ApiKey.PushTelemetry, FakeReply.Never);
        Task closing = producer.DisposeAsync().AsTask();
        await _cluster.AskedAsync(ApiKey.PushTelemetry, 2);
        _time.AdvanceMs(1000);
        await closing.WaitAsync(TimeSpan.FromSeconds(30));
        Assert.Equal(2, _cluster.Count(ApiKey.PushTelemetry));
    }

    private async Task<KafkaProducer<string, string>> NewProducerAsync(int records, bool isEnabled = true)
    {
        KafkaProducer<string, string> producer = new(
            new() { BootstrapServers = _cluster.BootstrapServers, Dialer = _cluster.Dialer, Time = _time, LingerMs = 0, EnableMetricsPush = isEnabled });
        await Task.WhenAll(Enumerable.Range(0, records).Select(_ => producer.SendAsync(new("orders", "key", "value")))).WaitAsync(TimeSpan.FromSeconds(30));
        return producer;
    }

    /// <summary>Lets the pause before a push pass, and waits until the client has handled the response and pauses again.</summary>
    private async Task<(PushTelemetryRequest Request, int Bytes, List<MetricPoint> Points)> NextPushAsync()
    {
        var (shortest, longest) = (TimeSpan.FromMilliseconds(500), TimeSpan.FromMilliseconds(1600));
        await _time.PassAsync(shortest, longest);
        var push = await _pushes.Reader.ReadAsync().AsTask().WaitAsync(TimeSpan.FromSeconds(30));
        await _time.WaitForTimerAsync(shortest, longest);
        return push;
    }
}
