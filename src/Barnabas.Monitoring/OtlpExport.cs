using System.Diagnostics.Metrics;
using Barnabas.Broker;
using Barnabas.Broker.Monitoring;
using Barnabas.Proxies;
using Microsoft.Extensions.Logging;
using OpenTelemetry;
using OpenTelemetry.Exporter;
using OpenTelemetry.Metrics;
using OpenTelemetry.Resources;

namespace Barnabas.Monitoring;

/// <summary>Pushes a node's metrics to an OpenTelemetry collector over HTTP, until it is disposed. Owned by the node's host.</summary>
internal sealed partial class OtlpExport : IAsyncDisposable
{
    private const int TimeoutMs = 5000;

    private static readonly string[] CertificateVariables = ["OTEL_EXPORTER_OTLP_CERTIFICATE", "OTEL_EXPORTER_OTLP_CLIENT_CERTIFICATE"];

    private readonly KafkaBroker _broker;
    private readonly Uri _endpoint;
    private readonly ILogger _logger;
    private readonly MeterProvider[] _providers;
    private readonly ClientMetricsExport _clients;
    private readonly PeriodicTimer _timer;
    private readonly Task _pushing;

    public OtlpExport(KafkaBroker broker, TimeProvider time, ILogger logger)
    {
        var endpoint = new Uri(broker.Monitor.Configuration.Monitoring.OtlpEndpoint);
        (_broker, _endpoint, _logger) = (broker, endpoint.AbsolutePath == "/" ? new(endpoint, "/v1/metrics") : endpoint, logger);

        // Gauges have no temporality on the wire, but only with Delta does the library free the series of deleted topics and groups.
        _providers =
        [
            Provider(MetricReaderTemporalityPreference.Delta, static instrument => instrument is ObservableGauge<long>),
            Provider(MetricReaderTemporalityPreference.Cumulative, static instrument => instrument is not ObservableGauge<long>),
        ];
        _clients = new(ExporterOptions(), _providers[0].GetResource(), time);
        _timer = new(Node.Configuration.Monitoring.OtlpInterval, time);
        _pushing = PushAsync();
    }

    private NodeMonitor Node => _broker.Monitor;

    public async ValueTask DisposeAsync()
    {
        _timer.Dispose();
        await _pushing.ConfigureAwait(false);
        await Task.WhenAll(_providers.Select(static provider => OnOwnThread(() => provider.Shutdown(TimeoutMs)))).ConfigureAwait(false);
        Array.ForEach(_providers, static provider => provider.Dispose());
        _clients.Dispose();
    }

    /// <summary>The library blocks while it sends, which must not take a thread from the broker.</summary>
    private static Task<bool> OnOwnThread(Func<bool> send) => Task.Factory.StartNew(send, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    private OtlpExporterOptions ExporterOptions()
    {
        OtlpExporterOptions options = new() { Endpoint = _endpoint, Protocol = OtlpExportProtocol.HttpProtobuf, TimeoutMilliseconds = TimeoutMs };

        // Only the library's own client reads the certificates that its variables name.
        bool hasCertificates = _endpoint.Scheme == Uri.UriSchemeHttps
            && CertificateVariables.Any(static name => Environment.GetEnvironmentVariable(name) is { Length: > 0 });
        if (_endpoint.IsLoopback && !hasCertificates)
        {
            options.HttpClientFactory = static () => new HttpClient(new ProxyRule()) { Timeout = TimeSpan.FromMilliseconds(TimeoutMs) };
        }

        return options;
    }

    private MeterProvider Provider(MetricReaderTemporalityPreference temporality, Func<Instrument, bool> wanted)
    {
        var exporter = new OtlpMetricExporter(ExporterOptions());
        return Sdk.CreateMeterProviderBuilder()
            .ConfigureResource(resource => resource
                .AddService("barnabas", serviceInstanceId: $"{Node.Configuration.NodeId}")
                .AddAttributes([new("kafka.cluster.id", _broker.ClusterId)])
                .AddEnvironmentVariableDetector())
            .AddMeter(ExportedMetrics.RuntimeMeter, "Barnabas.*")
            .AddView(instrument => !wanted(instrument) || !Node.Exports(instrument) ? MetricStreamConfiguration.Drop : new()
            {
                Name = ExportedMetrics.NameOf(instrument),
                CardinalityLimit = Node.Instruments.IsWide(instrument) ? Node.Configuration.Monitoring.MaxSeries : instrument.IsObservable ? 10 : null,
            })
            .AddReader(new BaseExportingMetricReader(exporter) { TemporalityPreference = temporality })
            .Build();
    }

    private async Task PushAsync()
    {
        bool worked = true;
        while (await _timer.WaitForNextTickAsync().ConfigureAwait(false))
        {
            try
            {
                await Node.RefreshMetricsAsync().ConfigureAwait(false);
                bool works = await OnOwnThread(() => _providers.All(static provider => provider.ForceFlush())).ConfigureAwait(false)
                    && await _clients.SendAsync(Node.Clients.Collect()).ConfigureAwait(false);
                if (worked && !works)
                {
                    LogRefused(_endpoint.Authority, ProxyRule.AdviceFor(_endpoint));
                }

                worked = works;
            }
            catch (Exception failure)
            {
                LogFailed(failure, _endpoint.Authority);
            }
        }
    }

    [LoggerMessage(Level = LogLevel.Error, Message = "Pushing the metrics to {Address} failed; the node keeps trying")]
    private partial void LogFailed(Exception failure, string address);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "The collector at {Address} does not accept the metrics; the node keeps trying. barnabas.metrics.otlp.endpoint must name a receiver of OTLP over HTTP.{Proxy}")]
    private partial void LogRefused(string address, string proxy);
}
