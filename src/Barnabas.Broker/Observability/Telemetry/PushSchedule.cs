using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Records;

namespace Barnabas.Broker.Telemetry;

/// <summary>
/// Decides by Apache Kafka's rules whether the requests of one client instance are in order. It is replaced when the subscriptions change, or when the
/// connection on which it began has been closed. Guarded by the lock of <see cref="ClientInstances"/>.
/// </summary>
internal sealed class PushSchedule(Subscriptions source, RequestedMetrics requested, TelemetryClient client)
{
    private readonly CancellationToken _closed = client.Closed;
    private TimeSpan? _lastGet;
    private TimeSpan? _lastPush;
    private bool _isFirstPushDue;
    private ErrorCode _lastError;

    public RequestedMetrics Requested => requested;

    public int SubscriptionId { get; } = requested.SubscriptionIdFor(client.InstanceId);

    public bool IsTerminated { get; private set; }

    public bool IsValidFor(Subscriptions current) => current == source && !_closed.IsCancellationRequested;

    public ErrorCode OnGet(TimeSpan now)
    {
        if (HasWaited(_lastGet, now) && HasWaited(_lastPush, now))
        {
            (_lastGet, _isFirstPushDue) = (now, true);
        }
        else if (_lastError is not (ErrorCode.UnknownSubscriptionId or ErrorCode.UnsupportedCompressionType))
        {
            return ErrorCode.ThrottlingQuotaExceeded;
        }

        return _lastError = ErrorCode.None;
    }

    public ErrorCode OnPush(PushTelemetryRequest request, int maxBytes, TimeSpan now)
    {
        if (IsTerminated)
        {
            return _lastError = ErrorCode.InvalidRequest;
        }

        // The first push after a subscription may be early, because clients add jitter to it.
        bool isDue = _isFirstPushDue || HasWaited(_lastPush, now);
        (_lastPush, _isFirstPushDue, IsTerminated) = (isDue ? now : _lastPush, false, request.Terminating);
        return _lastError = !isDue && !request.Terminating ? ErrorCode.ThrottlingQuotaExceeded
            : request.SubscriptionId != SubscriptionId ? ErrorCode.UnknownSubscriptionId
            : !Enum.IsDefined((CompressionCodec)request.CompressionType) ? ErrorCode.UnsupportedCompressionType
            : request.Metrics.Length > maxBytes ? ErrorCode.TelemetryTooLarge
            : ErrorCode.None;
    }

    /// <summary>Clients count whole milliseconds, so they may be up to one early.</summary>
    private bool HasWaited(TimeSpan? since, TimeSpan now) => since is null || (now - since.Value).TotalMilliseconds > requested.IntervalMs - 1;
}
