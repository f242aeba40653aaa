using Barnabas.Broker.Requests;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Records;
using Barnabas.Protocol.Telemetry;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Telemetry;

/// <summary>
/// PushTelemetry (KIP-714): takes a client's metrics in OTLP's format, and keeps those that its subscriptions name. <c>telemetry.max.bytes</c> limits the
/// payload before and after decompression. Thread-safe.
/// </summary>
internal sealed partial class PushTelemetryHandler(ClientInstances instances, int maxBytes, ILogger logger)
    : ApiHandler<PushTelemetryRequest, PushTelemetryResponse>
{
    /// <summary>With zero, this is the only id that Apache Kafka refuses.</summary>
    private static readonly Guid One = new(0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1);

    /// <summary>Needs no permission.</summary>
    private protected override PushTelemetryResponse? Authorize(RequestContext context, PushTelemetryRequest request) => null;

    /// <summary>Decompressing and reading a payload is too slow for a thread that serves connections.</summary>
    protected override bool MayWaitForDisk(RequestContext context, PushTelemetryRequest request) => instances.HasSubscriptions;

    protected override ValueTask<PushTelemetryResponse?> AnswerAsync(RequestContext context, PushTelemetryRequest request) =>
        new(new PushTelemetryResponse { ErrorCode = Accept(TelemetryClient.Of(request.ClientInstanceId, context), request) });

    private ErrorCode Accept(TelemetryClient client, PushTelemetryRequest request)
    {
        if (client.InstanceId == Guid.Empty || client.InstanceId == One)
        {
            return ErrorCode.InvalidRequest;
        }

        var (error, requested) = instances.Decide(client, (schedule, now) => (schedule.OnPush(request, maxBytes, now), schedule.Requested));
        if (error != ErrorCode.None || requested.Prefixes.Length == 0)
        {
            return error;
        }

        OtlpReader reader = new(ClientInstance.MaxSeries, requested.Includes);
        try
        {
            var codec = request.Metrics.IsEmpty ? CompressionCodec.None : (CompressionCodec)request.CompressionType;
            using var unpacked = codec == CompressionCodec.None ? null : Compression.Decompress(codec, request.Metrics.Span, maxBytes);
            reader.Read(unpacked is null ? request.Metrics.Span : unpacked.WrittenSpan);
        }
        catch (Exception failure) when (failure is InvalidRecordsException or InvalidDataException)
        {
            LogUnreadable(client.Connection.Host, failure.Message);
            return ErrorCode.InvalidRecord;
        }

        instances.Store(client, reader);
        return ErrorCode.None;
    }

    /// <summary>Only at this level, because any client can cause it. The error is counted in the metrics of requests.</summary>
    [LoggerMessage(
        Level = LogLevel.Debug, Message = "The metrics of a client at {Host} are unreadable, or exceed telemetry.max.bytes when decompressed: {Reason}")]
    private partial void LogUnreadable(string host, string reason);
}
