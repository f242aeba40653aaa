using System.Diagnostics.Metrics;
using Barnabas.Client.Consuming;
using Barnabas.Client.Telemetry;
using Barnabas.Network.Brokers;

namespace Barnabas.Client.Sharing;

/// <summary>The spans and metrics of a share consumer, under Kafka's names if it has one. Recorded once per request. Thread-safe.</summary>
internal sealed class ShareMetrics : IDisposable
{
    private const string Prefix = "share.fetch.manager.";

    private readonly TimeProvider _time;
    private readonly ConsumerTelemetry _telemetry;
    private readonly Meter _meter;
    private readonly Total _fetches;
    private readonly Total _records;
    private readonly Histogram<double> _latency;
    private readonly PushedMetrics.Samples _pushedLatency;

    public ShareMetrics(ShareConsumerOptions options)
    {
        _time = options.Time;
        _telemetry = new(options, options.GroupId);
        _meter = new(KafkaTelemetry.ConsumerMeterName, ClientSoftware.Version, [new("client-id", options.ClientId)]);
        Pushed = new("consumer", ("group_id", options.GroupId), ("client_rack", options.ClientRack));
        _fetches = Declare("fetch", "{request}", "Fetch requests that got a response.");
        _records = Declare("records-consumed", "{record}", "Records acquired for the application.");
        Acknowledgements = Declare("acknowledgements-send", "{record}", "Records whose acceptance, release, rejection or renewal was sent.");
        AcknowledgementErrors = Declare("acknowledgements-error", "{record}", "Records whose acceptance, release, rejection or renewal has failed.");
        LostLocks = Declare("locks-lost", "{record}", "Records whose lock ended without a confirmed settlement.");
        _latency = _meter.CreateHistogram<double>("fetch-latency", "ms", "Time from a fetch request to its response.");
        _pushedLatency = Pushed.AddSamples(Prefix + "fetch.latency");
    }

    public PushedMetrics Pushed { get; }

    public Total Acknowledgements { get; }

    public Total AcknowledgementErrors { get; }

    public Total LostLocks { get; }

    /// <param name="records">The acquired records of one response.</param>
    /// <param name="start">When the request was sent, as a timestamp of the consumer's clock.</param>
    public void OnFetched(IEnumerable<List<ConsumerRecord<byte[]?, byte[]?>>> records, long start)
    {
        double ms = _time.GetElapsedTime(start).TotalMilliseconds;
        int count = records.Sum(static list => list.Count);
        _fetches.Add(1);
        _records.Add(count);
        _latency.Record(ms);
        _pushedLatency.Record(ms);
        if (count > 0 && _telemetry.IsOn)
        {
            _telemetry.OnPolled<byte[]?, byte[]?>(new(records.SelectMany(static list => list)), start);
        }
    }

    public void Dispose()
    {
        _telemetry.Dispose();
        _meter.Dispose();
    }

    private Total Declare(string name, string unit, string description) =>
        new(_meter.CreateCounter<long>($"{name}-total", unit, description), Pushed.AddTotal(Prefix + name.Replace('-', '.')));

    /// <summary>A count for both local listeners and the brokers.</summary>
    internal sealed class Total(Counter<long> counter, PushedMetrics.Total pushed)
    {
        public void Add(int count)
        {
            if (count > 0)
            {
                counter.Add(count);
                pushed.Add(count);
            }
        }
    }
}
