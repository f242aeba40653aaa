using Barnabas.Broker.Requests;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Records;
using Barnabas.Protocol.Wire;

namespace Barnabas.Broker.Telemetry;

/// <summary>
/// GetTelemetrySubscriptions (KIP-714): tells a client which metrics to push and how often, and gives it an instance id if it has none. Thread-safe.
/// </summary>
internal sealed class GetTelemetrySubscriptionsHandler(ClientInstances instances, int maxBytes, Random random)
    : ApiHandler<GetTelemetrySubscriptionsRequest, GetTelemetrySubscriptionsResponse>
{
    private readonly Lock _randomGate = new();

    /// <summary>Needs no permission.</summary>
    private protected override GetTelemetrySubscriptionsResponse? Authorize(RequestContext context, GetTelemetrySubscriptionsRequest request) => null;

    /// <summary>Compiling and matching patterns is too slow for a thread that serves connections.</summary>
    protected override bool MayWaitForDisk(RequestContext context, GetTelemetrySubscriptionsRequest request) => instances.HasSubscriptions;

    protected override ValueTask<GetTelemetrySubscriptionsResponse?> AnswerAsync(RequestContext context, GetTelemetrySubscriptionsRequest request)
    {
        Guid id = request.ClientInstanceId == Guid.Empty ? NewInstanceId() : request.ClientInstanceId;
        var (error, schedule) = instances.Decide(TelemetryClient.Of(id, context), static (schedule, now) => (schedule.OnGet(now), schedule));
        return new(error != ErrorCode.None ? new() { ErrorCode = error } : new GetTelemetrySubscriptionsResponse
        {
            ClientInstanceId = id,
            SubscriptionId = schedule.SubscriptionId,
            AcceptedCompressionTypes =
                [(sbyte)CompressionCodec.Zstd, (sbyte)CompressionCodec.Lz4, (sbyte)CompressionCodec.Gzip, (sbyte)CompressionCodec.Snappy],
            PushIntervalMs = schedule.Requested.IntervalMs,
            TelemetryMaxBytes = maxBytes,
            DeltaTemporality = true,
            RequestedMetrics = [.. schedule.Requested.Prefixes],
        });
    }

    private Guid NewInstanceId()
    {
        lock (_randomGate)
        {
            return KafkaUuid.Create(random);
        }
    }
}
