using Barnabas.Broker.Requests;
using Barnabas.Broker.Telemetry;
using Barnabas.Broker.Tests.Requests;
using Barnabas.Memory;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Telemetry;
using Barnabas.Protocol.Wire;
using Barnabas.Testing.Time;
using Barnabas.Threading;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Broker.Tests.Telemetry;

/// <summary>The two handlers with their state, in the test's time.</summary>
internal sealed class TelemetryBench
{
    public const int MaxBytes = 500_000;

    private readonly GetTelemetrySubscriptionsHandler _get;
    private readonly PushTelemetryHandler _push;

    public TelemetryBench(int maxSeries = 20_000)
    {
        Memory = MemoryBudget.OfHeap(384 << 20, Threads.System, Time);
        Instances = new(new(ConfigurationsImage.Empty, NullLogger.Instance), maxSeries, Memory, Time);
        (_get, _push) = (new(Instances, MaxBytes, new Random(1)), new(Instances, MaxBytes, NullLogger.Instance));
    }

    public ManualTime Time { get; } = new();

    public MemoryBudget Memory { get; }

    public ClientInstances Instances { get; }

    public ClientConnection Connection { get; set; } = new("PLAINTEXT", null) { SoftwareName = "java", SoftwareVersion = "4.3.0" };

    public string PushingClientId { get; set; } = "shop";

    /// <summary>The series without the labels of the broker, as <c>name{labels} value</c>.</summary>
    public string[] Series =>
        [.. Instances.Collect()
            .Select(static point => $"{point.Name}{{{string.Join(',', point.Labels[3..].Select(static one => $"{one.Key}={one.Value}"))}}} {point.Value}")
            .Order(StringComparer.Ordinal)];

    public static MetricPoint Point(string name, double value, MetricKind kind = MetricKind.Gauge, params (string, string)[] labels) =>
        new(name, kind, value, [.. labels.Select(static label => KeyValuePair.Create(label.Item1, label.Item2))]);

    public static byte[] Payload(params IEnumerable<MetricPoint> points) => OtlpWriter.Write([], points, DateTimeOffset.UnixEpoch);

    /// <summary>Replaces all subscriptions.</summary>
    public void Subscribe(params (string Metrics, int IntervalMs, string Match)[] subscriptions) => Instances.Apply(new(
        new(ConfigurationsImage.Empty.Resources.AddRange(subscriptions.Select(static (one, index) => KeyValuePair.Create(
            new ConfigResource(ConfigResourceType.ClientMetrics, $"s{index}"),
            ConfigurationsImage.NoValues.Add("metrics", one.Metrics).Add("interval.ms", $"{one.IntervalMs}").Add("match", one.Match))))),
        NullLogger.Instance));

    public async Task<GetTelemetrySubscriptionsResponse> GetAsync(Guid id = default, string clientId = "shop") =>
        (GetTelemetrySubscriptionsResponse)await CallAsync(_get, new GetTelemetrySubscriptionsRequest { ClientInstanceId = id }, clientId);

    public async Task<ErrorCode> PushAsync(GetTelemetrySubscriptionsResponse subscription, byte[]? payload = null, Action<PushTelemetryRequest>? change = null)
    {
        PushTelemetryRequest request =
            new() { ClientInstanceId = subscription.ClientInstanceId, SubscriptionId = subscription.SubscriptionId, Metrics = payload };
        change?.Invoke(request);
        return ((PushTelemetryResponse)await CallAsync(_push, request, PushingClientId)).ErrorCode;
    }

    /// <summary>Waits for the interval, and pushes.</summary>
    public async Task PushNextAsync(GetTelemetrySubscriptionsResponse subscription, params IEnumerable<MetricPoint> points)
    {
        Time.AdvanceMs(subscription.PushIntervalMs);
        Assert.Equal(ErrorCode.None, await PushAsync(subscription, Payload(points)));
    }

    private async Task<IResponse> CallAsync(IApiHandler handler, IRequest request, string clientId)
    {
        using MessageWriter body = new();
        request.Encode(body, 0);
        return (await handler.HandleAsync(new(request.ApiKey, 0, 1, clientId, Connection, origin: null, HandlerCalls.Threads), body.WrittenMemory))!;
    }
}
