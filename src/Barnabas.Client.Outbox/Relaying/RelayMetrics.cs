using System.Diagnostics;
using System.Diagnostics.Metrics;
using Barnabas.Client.Telemetry;
using Barnabas.Protocol.Errors;

namespace Barnabas.Client.Outbox.Relaying;

/// <summary>The instruments of one outbox. Thread-safe.</summary>
internal sealed class RelayMetrics : IDisposable
{
    private readonly Meter _meter = new("Barnabas.Client.Outbox");
    private readonly KeyValuePair<string, object?> _outbox;
    private readonly Histogram<double> _delay;
    private readonly Counter<long> _refused;

    public RelayMetrics(string outbox)
    {
        _outbox = new("barnabas.outbox.name", outbox);
        _delay = _meter.CreateHistogram(
            "barnabas.outbox.delay", "s", "How long the oldest record of each committed batch was in the outbox.", advice: HistogramBuckets.Seconds);
        _refused = _meter.CreateCounter<long>("barnabas.outbox.refused.messages", "{message}", "Records that were refused for good.");
    }

    public void OnCommitted(long delayMs) => _delay.Record(Math.Max(0, delayMs) / 1000.0, _outbox);

    public void OnRefused(string topic, ErrorCode reason) =>
        _refused.Add(1, new TagList { _outbox, { "messaging.destination.name", topic }, { "error.type", reason.ToString() } });

    public void Dispose() => _meter.Dispose();
}
