using System.Diagnostics.Metrics;
using Barnabas.Client.Consuming.Positions;
using Barnabas.Client.Telemetry;
using Barnabas.Network.Brokers;
using Barnabas.Protocol.Messages;

namespace Barnabas.Client.Consuming;

/// <summary>
/// The metrics of a consumer, under Kafka's names: counters per fetch or poll, and gauges for lag and lead that are computed when read. Each consumer has a
/// meter of its own, with a <c>client-id</c> tag. Thread-safe.
/// </summary>
internal sealed class ConsumerMetrics : IDisposable
{
    private readonly Meter _meter;
    private readonly Counter<long> _fetches;
    private readonly Counter<long> _records;
    private readonly Histogram<double> _latency;
    private readonly Histogram<long> _size;

    public ConsumerMetrics(ConsumerOptions options, Assignment assignment)
    {
        _meter = new(KafkaTelemetry.ConsumerMeterName, ClientSoftware.Version, [new("client-id", options.ClientId)]);
        _fetches = _meter.CreateCounter<long>("fetch-total", "{request}", "Fetch requests that got a response.");
        _records = _meter.CreateCounter<long>("records-consumed-total", "{record}", "Records returned to the application.");
        _latency = _meter.CreateHistogram<double>("fetch-latency", "ms", "Time from a fetch request to its response.");
        _size = _meter.CreateHistogram("fetch-size", "By", "Bytes of the batches in one response.", advice: HistogramBuckets.Bytes<long>());
        var lagAndLead = new LagAndLead(assignment, options.IsolationLevel);
        Pushed = new(options, assignment, lagAndLead);
        _meter.CreateObservableGauge("records-lag", lagAndLead.Lags, "{record}", "Records of a partition not yet returned to the application.");
        _meter.CreateObservableGauge("records-lag-max", lagAndLead.LargestLag, "{record}", "The largest records-lag of the consumer's partitions.");
        _meter.CreateObservableGauge("records-lead", lagAndLead.Leads, "{record}", "Records between the beginning of a partition and the consumer's position. Near 0, retention is about to delete unread records.");
        _meter.CreateObservableGauge("records-lead-min", lagAndLead.SmallestLead, "{record}", "The smallest records-lead of the consumer's partitions.");
    }

    public PushedConsumerMetrics Pushed { get; }

    public void OnFetched(int broker, FetchResponse response, TimeSpan took)
    {
        Pushed.OnFetched(broker, response, took);
        _fetches.Add(1);
        _latency.Record(took.TotalMilliseconds);
        if (_size.Enabled || Pushed.All.IsOn)
        {
            long bytes = response.Responses.Sum(static topic => topic.Partitions.Sum(static partition => (long)partition.Records.Length));
            _size.Record(bytes);
            Pushed.FetchSize.Record(bytes);
        }
    }

    public void OnPolled(int records)
    {
        Pushed.OnPolled(records);
        _records.Add(records);
    }

    public void Dispose() => _meter.Dispose();
}
