using System.Diagnostics.Metrics;
using Barnabas.Client.Producing.Accumulating;
using Barnabas.Client.Producing.Sending;
using Barnabas.Client.Telemetry;
using Barnabas.Network.Brokers;

namespace Barnabas.Client.Producing;

/// <summary>
/// A producer's metrics, under Kafka's names, updated once per batch or request. Each producer has its own meter, identified by the tag <c>client-id</c>.
/// Thread-safe.
/// </summary>
internal sealed class ProducerMetrics : IDisposable
{
    public const string MeterName = KafkaTelemetry.ProducerMeterName;

    private static readonly InstrumentAdvice<int> Bytes = HistogramBuckets.Bytes<int>();

    private readonly Meter _meter;
    private readonly Counter<long> _sent;
    private readonly Counter<long> _failed;
    private readonly Counter<long> _retried;
    private readonly Counter<long> _split;
    private readonly Histogram<int> _batchSize;
    private readonly Histogram<int> _requestSize;

    private readonly ProducerTelemetry _telemetry;
    private readonly Func<long> _nowMs;

    public ProducerMetrics(ProducerOptions options, BufferMemory memory, ProducerTelemetry telemetry, Func<long> nowMs)
    {
        _telemetry = telemetry;
        _nowMs = nowMs;
        Pushed = new(options, memory);
        _meter = new(MeterName, ClientSoftware.Version, [new("client-id", options.ClientId)]);
        _sent = _meter.CreateCounter<long>("record-send-total", "{record}", "Records that the brokers acknowledged.");
        _failed = _meter.CreateCounter<long>("record-error-total", "{record}", "Records that failed.");
        _retried = _meter.CreateCounter<long>("record-retry-total", "{record}", "Records that were retried.");
        _split = _meter.CreateCounter<long>("batch-split-total", "{batch}", "Batches that were split because a broker found them too large.");
        _batchSize = _meter.CreateHistogram("batch-size", "By", "Size of a batch on the wire.", advice: Bytes);
        _requestSize = _meter.CreateHistogram("request-size", "By", "Total size of the batches in one request.", advice: Bytes);
        _meter.CreateObservableGauge("buffer-total-bytes", () => memory.TotalBytes, "By", "The size of buffer.memory.");
        _meter.CreateObservableGauge("buffer-available-bytes", () => memory.AvailableBytes, "By", "The part of buffer.memory that is free.");
        _meter.CreateObservableGauge("waiting-threads", () => memory.Waiting, "{send}", "Sends that wait for buffer memory.");
    }

    public PushedProducerMetrics Pushed { get; }

    public void OnRound(SenderActions actions)
    {
        Pushed.OnRound(actions);
        foreach (ProduceCall call in actions.Calls)
        {
            _requestSize.Record(call.Bytes);
            for (int i = 0; _batchSize.Enabled && i < call.Count; i++)
            {
                _batchSize.Record(call[i].Encoded.Length);
            }
        }

        foreach (CompletedBatch ended in actions.Ended)
        {
            (ended.Error is null ? _sent : _failed).Add(ended.Batch.Count);
            _telemetry.OnEnded(ended, _nowMs());
        }

        if (actions.RetriedRecords > 0)
        {
            _retried.Add(actions.RetriedRecords);
        }

        if (actions.SplitBatches > 0)
        {
            _split.Add(actions.SplitBatches);
        }
    }

    /// <summary>Counts a record that failed before it was buffered.</summary>
    public void OnUnsent()
    {
        _failed.Add(1);
        Pushed.OnUnsent();
    }

    public void Dispose() => _meter.Dispose();
}
