using System.Diagnostics.Metrics;
using Barnabas.Broker.Monitoring;
using Barnabas.Memory;
using Microsoft.Extensions.Logging;
using Prometheus;

namespace Barnabas.Monitoring;

/// <summary>
/// Listens to a node's instruments and renders them for Prometheus. Observed instruments get a new registry for each scrape, so the series of deleted topics
/// and groups disappear at once and take no memory between scrapes. Thread-safe.
/// </summary>
internal sealed partial class PrometheusText : IDisposable
{
    public const string ContentType = "text/plain; version=0.0.4; charset=utf-8";

    private readonly Lock _gate = new();
    private readonly CollectorRegistry _counted = Metrics.NewCustomRegistry();
    private readonly NodeMonitor _node;
    private readonly ILogger _logger;
    private readonly MeterListener _listener;
    private Task<ReadOnlyMemory<byte>>? _scrape;

    public PrometheusText(NodeMonitor node, ILogger logger)
    {
        (_node, _logger) = (node, logger);

        // This listener never collects the observed instruments, but some of them count only while they have a listener.
        _listener = Listen(_counted, node.Exports);
    }

    /// <summary>Scrapes that overlap share one result, which bounds their cost.</summary>
    public Task<ReadOnlyMemory<byte>> ScrapeAsync()
    {
        lock (_gate)
        {
            return _scrape ??= Task.Run(RenderAsync);
        }
    }

    public void Dispose() => _listener.Dispose();

    private static MeterListener Listen(CollectorRegistry registry, Func<Instrument, bool> wanted)
    {
        var listener = new MeterListener
        {
            InstrumentPublished = (instrument, listening) =>
            {
                if (wanted(instrument))
                {
                    listening.EnableMeasurementEvents(instrument, new PrometheusFamily(instrument, registry));
                }
            },
        };
        listener.SetMeasurementEventCallback<int>(static (_, value, tags, family) => ((PrometheusFamily)family!).Record(value, tags));
        listener.SetMeasurementEventCallback<long>(static (_, value, tags, family) => ((PrometheusFamily)family!).Record(value, tags));
        listener.SetMeasurementEventCallback<double>(static (_, value, tags, family) => ((PrometheusFamily)family!).Record(value, tags));
        listener.Start();
        return listener;
    }

    private async Task<ReadOnlyMemory<byte>> RenderAsync()
    {
        try
        {
            // The refresh may complete on a thread that serves connections.
            await _node.RefreshMetricsAsync().ConfigureAwait(false);
            await Task.Yield();
            using var text = new LeasedStream(_node.Memory.Open(MemoryOwners.Node, MemoryUse.Metrics));
            await Observe().CollectAndExportAsTextAsync(text).ConfigureAwait(false);
            await _counted.CollectAndExportAsTextAsync(text).ConfigureAwait(false);
            ClientMetricsText.Write(_node.Clients.Collect(), text);
            return text.Written;
        }
        finally
        {
            lock (_gate)
            {
                _scrape = null;
            }
        }
    }

    private CollectorRegistry Observe()
    {
        var observed = Metrics.NewCustomRegistry();
        using var listener = Listen(observed, instrument => instrument.IsObservable && _node.Exports(instrument));
        try
        {
            listener.RecordObservableInstruments();
        }
        catch (AggregateException failure)
        {
            // When a disk fails, the other metrics are needed most.
            LogIncomplete(failure.Message);
        }

        return observed;
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "Some metrics could not be read and are missing from /metrics: {Reason}")]
    private partial void LogIncomplete(string reason);
}
