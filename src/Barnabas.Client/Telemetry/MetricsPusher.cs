using Barnabas.Client.Clusters;
using Barnabas.Client.Errors;
using Barnabas.Network.Brokers;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Records;
using Barnabas.Protocol.Telemetry;
using Barnabas.Protocol.Wire;
using Microsoft.Extensions.Logging;

namespace Barnabas.Client.Telemetry;

/// <summary>
/// Asks the cluster which metrics it wants, and pushes them (KIP-714). Its loop starts only when the client is connected to a broker that offers this, uses the
/// connections that the client has anyway, and never fails the client. Thread-safe.
/// </summary>
internal sealed partial class MetricsPusher : IAsyncDisposable
{
    private const int CompressFromBytes = 1024;
    private const int DefaultIntervalMs = 300_000;
    private const int ShortestIntervalMs = 100;

    /// <summary>Timers can fire a tick early, and the broker refuses an early request.</summary>
    private const long TimerSlackMs = 20;

    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan LastPushTimeout = TimeSpan.FromSeconds(1);

    private readonly ClusterClient _cluster;
    private readonly PushedMetrics _metrics;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly CancellationTokenSource _closing = new();
    private readonly Lock _gate = new();
    private readonly DateTimeOffset _created;
    private Task? _loop;

    // Owned by the loop, and after it by CloseAsync.
    private (DateTimeOffset Date, long Timestamp) _committed;
    private GetTelemetrySubscriptionsResponse? _subscription;
    private Guid _instanceId;
    private BrokerLink? _link;

    public MetricsPusher(ClientOptions options, ClusterClient cluster, PushedMetrics metrics, ILogger logger)
    {
        (_cluster, _metrics, _time, _logger) = (cluster, metrics, options.Time, logger);
        _created = _time.GetUtcNow();
        _committed = (_created, _time.GetTimestamp());
        metrics.AddTotal("connection.creation", () => cluster.ConnectionsOpened);
        if (options.EnableMetricsPush)
        {
            cluster.Updated += StartIfOffered;
        }
    }

    private TimeSpan Interval =>
        TimeSpan.FromMilliseconds(TimerSlackMs + (_subscription is { PushIntervalMs: > 0 and var ms } ? Math.Max(ms, ShortestIntervalMs) : DefaultIntervalMs));

    /// <summary>Stops the loop and, if there is a subscription, pushes a last time. Waits for that for at most a second.</summary>
    public async Task CloseAsync(CancellationToken cancellation)
    {
        Task? loop;
        lock (_gate)
        {
            (loop, _loop) = (_loop, Task.CompletedTask);
        }

        if (loop is null || loop == Task.CompletedTask)
        {
            return;
        }

        await _closing.CancelAsync().ConfigureAwait(false);
        await loop.ConfigureAwait(false);
        _closing.Dispose();
        if (_metrics.IsOn && !cancellation.IsCancellationRequested && FindLink() is { } link)
        {
            using var limit = _time.Limit(LastPushTimeout);
            using var either = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellation);
            try
            {
                await PushAsync(link, isLast: true, either.Token).ConfigureAwait(false);
            }
            catch (Exception failure)
            {
                LogFailed(failure.Message);
            }
        }
    }

    public ValueTask DisposeAsync() => new(CloseAsync(CancellationToken.None));

    private void StartIfOffered()
    {
        if (Volatile.Read(ref _loop) is null && _cluster.ConnectedLink(ApiKey.GetTelemetrySubscriptions, null) is not null)
        {
            lock (_gate)
            {
                _loop ??= OwnContext.Run(RunAsync);
            }
        }
    }

    private BrokerLink? FindLink() => _link = _cluster.ConnectedLink(ApiKey.GetTelemetrySubscriptions, _link);

    private async Task RunAsync()
    {
        try
        {
            while (await StepAsync().ConfigureAwait(false) is { } backoff)
            {
                await Task.Delay(backoff, _time, _closing.Token).ConfigureAwait(false);
            }
        }
        catch (OperationCanceledException) when (_closing.IsCancellationRequested)
        {
            return;
        }
        catch (Exception failure)
        {
            LogStopped(failure, failure.Message);
        }

        _metrics.IsOn = false;
    }

    /// <summary>Sends one request, and returns the pause before the next; null to stop.</summary>
    private async Task<TimeSpan?> StepAsync()
    {
        if (FindLink() is not { } link)
        {
            return RetryDelay;
        }

        bool isPush = _metrics.IsOn;
        ErrorCode error;
        try
        {
            error = await (isPush ? PushAsync(link, isLast: false, _closing.Token) : SubscribeAsync(link)).ConfigureAwait(false);
        }
        catch (KafkaException failure)
        {
            // A whole interval, in case it is this request that makes the broker close the connection.
            LogFailed(failure.Message);
            return Interval;
        }

        switch (error)
        {
            case ErrorCode.None when !isPush && _metrics.IsOn:
                // Spreads the pushes of clients that start together. The instance id is random.
                return Interval * (0.5 + ((_instanceId.GetHashCode() & 1023) / 1024.0));
            case ErrorCode.None:
                return Interval;
            case ErrorCode.UnknownSubscriptionId or ErrorCode.UnsupportedCompressionType when isPush:
                _metrics.IsOn = false;
                return TimeSpan.Zero;
            case ErrorCode.ThrottlingQuotaExceeded or ErrorCode.TelemetryTooLarge:
                LogFailed($"{link.Node} responded with {error}.");
                return Interval;
            default:
                LogStopped(null, $"{link.Node} responded with {error}.");
                return null;
        }
    }

    private async Task<ErrorCode> SubscribeAsync(BrokerLink link)
    {
        GetTelemetrySubscriptionsRequest request = new() { ClientInstanceId = _instanceId };
        using var answer = await link.AskAsync(ApiKey.GetTelemetrySubscriptions, _ => request, _closing.Token).ConfigureAwait(false);
        if (answer.Response is { ErrorCode: ErrorCode.None } subscription)
        {
            // The protocol lets a broker leave out an id that the client already has.
            _instanceId = subscription.ClientInstanceId == Guid.Empty ? _instanceId : subscription.ClientInstanceId;
            (_subscription, _metrics.IsOn) = (subscription, subscription.RequestedMetrics.Count > 0);
            var level = _metrics.IsOn ? LogLevel.Information : LogLevel.Debug;
            LogSubscribed(level, KafkaUuid.ToText(_instanceId), subscription.RequestedMetrics.Count, subscription.PushIntervalMs);
        }

        return answer.Response.ErrorCode;
    }

    private async Task<ErrorCode> PushAsync(BrokerLink link, bool isLast, CancellationToken cancellation)
    {
        var subscription = _subscription!;
        (DateTimeOffset Date, long Timestamp) now = (_time.GetUtcNow(), _time.GetTimestamp());
        var points = _metrics.Collect(
            subscription.DeltaTemporality, subscription.DeltaTemporality ? _committed.Date : _created, _time.GetElapsedTime(_committed.Timestamp));
        points.RemoveAll(point => !subscription.RequestedMetrics.Exists(prefix => prefix == "*" || point.Name.StartsWith(prefix, StringComparison.Ordinal)));
        PushTelemetryRequest request = new() { ClientInstanceId = _instanceId, SubscriptionId = subscription.SubscriptionId, Terminating = isLast };
        Fill(request, points, now.Date);

        // Without a response, the broker may have added the deltas: they are rather lost than counted twice.
        var error = ErrorCode.None;
        try
        {
            using var answer = await link.AskAsync(ApiKey.PushTelemetry, _ => request, cancellation).ConfigureAwait(false);
            return error = answer.Response.ErrorCode;
        }
        finally
        {
            if (error == ErrorCode.None)
            {
                _metrics.Commit();
                _committed = now;
            }
        }
    }

    /// <summary>
    /// The broker's limit also holds after decompression. The points at the end, which are those of single partitions, are left out to meet it.
    /// </summary>
    private void Fill(PushTelemetryRequest request, List<MetricPoint> points, DateTimeOffset now)
    {
        byte[] payload = [];
        for (int count = points.Count; count > 0 && payload.Length == 0; count /= 2)
        {
            byte[] bytes = OtlpWriter.Write(_metrics.Resource, points.Take(count), now);
            payload = bytes.Length <= _subscription!.TelemetryMaxBytes ? bytes : [];
        }

        request.Metrics = payload;
        // Of the codecs, only gzip needs no library beyond the runtime.
        if (payload.Length >= CompressFromBytes && _subscription!.AcceptedCompressionTypes.Contains((sbyte)CompressionCodec.Gzip))
        {
            using PooledBuffer packed = new();
            Compression.Compress(CompressionCodec.Gzip, payload, packed);
            (request.CompressionType, request.Metrics) = ((sbyte)CompressionCodec.Gzip, packed.WrittenSpan.ToArray());
        }
    }

    [LoggerMessage(Message = "The client instance id is {InstanceId}; the cluster asks for metrics with {Prefixes} prefixes every {IntervalMs} ms")]
    private partial void LogSubscribed(LogLevel level, string instanceId, int prefixes, int intervalMs);

    [LoggerMessage(Level = LogLevel.Debug, Message = "Metrics were not pushed: {Reason}")]
    private partial void LogFailed(string reason);

    [LoggerMessage(Level = LogLevel.Warning, Message = "This client no longer pushes its metrics, but works on as before: {Reason}")]
    private partial void LogStopped(Exception? failure, string reason);
}
