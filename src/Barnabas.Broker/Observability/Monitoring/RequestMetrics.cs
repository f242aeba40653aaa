using System.Diagnostics.Metrics;
using Barnabas.Broker.Metrics;
using Barnabas.Broker.Partitions;
using Barnabas.Broker.Quotas;
using Barnabas.Broker.Requests;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Wire;

namespace Barnabas.Broker.Monitoring;

/// <summary>Kafka's RequestMetrics. No label holds text that a client chose. Thread-safe.</summary>
internal sealed class RequestMetrics(Instruments instruments, TrafficMetrics traffic, UserTraffic users, TimeProvider time) : IRequestObserver
{
    private const string Prefix = "kafka.network.requestmetrics.";

    private readonly Counter<long> _requests = instruments.Counter(Prefix + "requests", "Requests handled.");
    private readonly Counter<long> _errors = instruments.Counter(Prefix + "errors", "Error codes in responses, one for each partition or other part that failed.");
    private readonly Counter<long> _throttled = instruments.Counter(Prefix + "throttletimems", "Milliseconds for which quotas have held clients back.");
    private readonly Histogram<double> _time = instruments.Meter.CreateHistogram<double>(
        Prefix + "totaltimems",
        unit: null,
        "Milliseconds from a complete request until its response is ready, including waits for replicas and long polls.",
        tags: null,
        new() { HistogramBucketBoundaries = [0.1, 0.25, 0.5, 1, 2.5, 5, 10, 25, 50, 100, 250, 500, 1000, 2500, 10_000, 30_000] });

    public long? Begin() =>
        _requests.Enabled || _time.Enabled || _errors.Enabled || _throttled.Enabled || traffic.CountsFetches ? time.GetTimestamp() : null;

    public void OnAnswered(RequestContext context, IResponse? response, long? began)
    {
        int delayMs = (response as IThrottledResponse)?.ThrottleTimeMs ?? context.Quotas?.DelayAtArrivalMs ?? 0;
        bool isOfConsumer = context.IsFromFollower == false || response is ShareFetchResponse;
        users.Add(
            context.Connection.PrincipalText,
            context.ClientId,
            written: context.ApiKey == ApiKey.Produce ? context.Bytes : 0,
            read: isOfConsumer && response is not null ? MeteredRequest.BytesOf(response) : 0,
            Math.Max(delayMs, 0));
        if (began is null)
        {
            return;
        }

        KeyValuePair<string, object?> request = new("request", NameOf(context));
        _requests.Add(1, request);
        _time.Record(time.GetElapsedTime(began.Value).TotalMilliseconds, request);
        if (delayMs > 0)
        {
            _throttled.Add(delayMs, request);
        }

        if (response is FetchResponse fetched && context.IsFromFollower is { } byFollower)
        {
            traffic.OnFetched(fetched, byFollower);
        }
        else if (response is ProduceResponse produced)
        {
            traffic.OnProduced(produced);
        }
        else if (response is ShareFetchResponse shared)
        {
            traffic.OnFetched(shared);
        }

        if (_errors.Enabled && response is IErrorSource source)
        {
            CountErrors(source, request);
        }
    }

    private void CountErrors(IErrorSource response, KeyValuePair<string, object?> request)
    {
        List<ErrorCode>? errors = null;
        response.CollectErrors(ref errors);
        for (int i = 0; i < errors?.Count; i++)
        {
            _errors.Add(1, request, new("error", ErrorTable.Get(errors[i]).Name));
        }
    }

    private static string NameOf(RequestContext context) => context.IsFromFollower switch
    {
        true => "FetchFollower",
        false => "FetchConsumer",
        null => Enum.GetName(context.ApiKey)!,
    };
}
