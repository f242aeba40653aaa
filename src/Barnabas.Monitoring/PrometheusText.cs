using System.Diagnostics.Metrics;
using System.Net;
using System.Runtime.ExceptionServices;
using Barnabas.Broker.Monitoring;
using Microsoft.Extensions.Logging;
using Prometheus;

namespace Barnabas.Monitoring;

/// <summary>
/// Listens to a node's instruments and renders them for Prometheus. Only counters and histograms are kept in a registry. Observed series go
/// straight into the text, so those of deleted topics and groups disappear at once. Thread-safe.
/// </summary>
internal sealed partial class PrometheusText : IDisposable
{
    private const string ContentType = "text/plain; version=0.0.4; charset=utf-8";

    private readonly Lock _gate = new();
    private readonly CollectorRegistry _counted = Metrics.NewCustomRegistry();
    private readonly ObservedText _observed = new();
    private readonly NodeMonitor _node;
    private readonly ILogger _logger;
    private readonly MeterListener _listener;
    private (PooledText Text, Task Written)? _scrape;

    public PrometheusText(NodeMonitor node, ILogger logger)
    {
        (_node, _logger) = (node, logger);

        // This listener never collects the observed instruments, but some of them count only while they have a listener.
        _listener = NewListener(node.Exports, instrument => new PrometheusFamily(instrument, _counted));
        _listener.SetMeasurementEventCallback<int>(static (_, value, tags, family) => ((PrometheusFamily)family!).Record(value, tags));
        _listener.SetMeasurementEventCallback<long>(static (_, value, tags, family) => ((PrometheusFamily)family!).Record(value, tags));
        _listener.SetMeasurementEventCallback<double>(static (_, value, tags, family) => ((PrometheusFamily)family!).Record(value, tags));
        _listener.Start();
    }

    /// <summary>Scrapes that overlap share one text, which bounds their cost.</summary>
    public async Task<MonitoringPage> ScrapeAsync()
    {
        var (text, written) = JoinScrape();
        try
        {
            await written.ConfigureAwait(false);
            return new(HttpStatusCode.OK, ContentType, text.Pieces, text.Release);
        }
        catch
        {
            text.Release();
            throw;
        }
    }

    public void Dispose() => _listener.Dispose();

    private static MeterListener NewListener(Func<Instrument, bool> wanted, Func<Instrument, object?> stateOf) => new()
    {
        InstrumentPublished = (instrument, listener) =>
        {
            if (wanted(instrument))
            {
                listener.EnableMeasurementEvents(instrument, stateOf(instrument));
            }
        },
    };

    private (PooledText Text, Task Written) JoinScrape()
    {
        lock (_gate)
        {
            if (_scrape is null)
            {
                var text = new PooledText();
                _scrape = (text, Task.Run(() => RenderAsync(text)));
            }

            _scrape.Value.Text.AddReader();
            return _scrape.Value;
        }
    }

    private async Task RenderAsync(PooledText text)
    {
        try
        {
            // The refresh may complete on a thread that serves connections.
            await _node.RefreshMetricsAsync().ConfigureAwait(false);
            await Task.Yield();
            Observe(text);
            await _counted.CollectAndExportAsTextAsync(text).ConfigureAwait(false);
            ClientMetricsText.Write(_node.Clients.Collect(), text);
        }
        finally
        {
            lock (_gate)
            {
                _scrape = null;
            }
        }
    }

    private void Observe(PooledText text)
    {
        _observed.Reset();
        using var listener = NewListener(instrument => instrument.IsObservable && _node.Exports(instrument), static _ => null);
        listener.SetMeasurementEventCallback<int>((instrument, value, tags, _) => _observed.Write(text, instrument, value, tags));
        listener.SetMeasurementEventCallback<long>((instrument, value, tags, _) => _observed.Write(text, instrument, value, tags));
        listener.SetMeasurementEventCallback<double>((instrument, value, tags, _) => _observed.Write(text, instrument, value, tags));
        listener.Start();
        try
        {
            listener.RecordObservableInstruments();
        }
        catch (AggregateException failure)
        {
            // The text may end in the middle of a line.
            if (failure.InnerExceptions.OfType<OutOfMemoryException>().FirstOrDefault() is { } noRoom)
            {
                ExceptionDispatchInfo.Throw(noRoom);
            }

            // When a disk fails, the other metrics are needed most.
            LogIncomplete(failure.Message);
        }
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "Some metrics could not be read and are missing from /metrics: {Reason}")]
    private partial void LogIncomplete(string reason);
}
