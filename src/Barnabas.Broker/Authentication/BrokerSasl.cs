using System.Diagnostics.Metrics;
using Barnabas.Broker.Configuration;
using Barnabas.Broker.Lifecycle;
using Barnabas.Metadata.Images;
using Barnabas.Network.Security;
using Barnabas.Network.Serving;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Authentication;

/// <summary>A node's SASL listeners. Dynamic changes of their settings apply from the next login. Thread-safe.</summary>
internal sealed class BrokerSasl : IAsyncDisposable
{
    private readonly BrokerOptions _options;
    private readonly ILogger _logger;
    private readonly MechanismCatalog _catalog;
    private readonly Dictionary<string, SaslListener> _listeners = new(StringComparer.Ordinal);
    private readonly CancellationTokenSource _stopping = new();
    private readonly Meter? _meter;
    private readonly Lock _gate = new();

    /// <exception cref="ConfigurationException">The SASL settings of a listener cannot be used.</exception>
    public BrokerSasl(BrokerOptions options, CurrentConfiguration current)
    {
        _options = options;
        _logger = options.Logging.CreateLogger<BrokerSasl>();
        _catalog = new(options, () => Image(), _logger, _stopping.Token);
        var delay = TimeSpan.FromMilliseconds((int)options.Configuration.Value("connection.failed.authentication.delay.ms")!);
        foreach (ListenerEndpoint endpoint in options.Configuration.Listeners.Where(static endpoint => endpoint.SecurityProtocol.HasSasl))
        {
            _meter ??= new(AuthenticationMetrics.MeterName);
            _listeners[endpoint.Name] = new(delay, options.Configuration.SaslServerMaxReceiveSize, new(_meter, endpoint.Name), options.Time, options.Threads, _logger);
        }

        foreach (string key in NonAsciiSettings.KeysOf(options.Configuration))
        {
            AuthenticationLog.NotAscii(_logger, key);
        }

        if (Read(options.Configuration, isTrial: false) is { } fault)
        {
            Stop();
            throw new ConfigurationException(fault);
        }

        var others = current.FaultOf;
        current.FaultOf = changed => others(changed) ?? Read(changed, isTrial: true);
        current.Changed += Follow;
    }

    /// <summary>Counts the logins; null if no listener has SASL.</summary>
    public Meter? Meter => _meter;

    /// <summary>Has the SCRAM credentials and delegation tokens. Set it before the listeners start.</summary>
    public Func<MetadataImage> Image { private get; set; } = static () => MetadataImage.Empty;

    /// <summary>Returns a processor that lets a request of a SASL listener reach the dispatcher only after a login.</summary>
    public IRequestProcessor Guard(IRequestProcessor dispatcher) => _listeners.Count == 0 ? dispatcher : new SaslGate(_listeners, dispatcher);

    public ValueTask DisposeAsync()
    {
        Stop();
        return ValueTask.CompletedTask;
    }

    private void Stop()
    {
        _stopping.Cancel();
        _meter?.Dispose();
    }

    private void Follow(BrokerConfiguration changed)
    {
        if (Read(changed, isTrial: false) is { } fault)
        {
            AuthenticationLog.NotChanged(_logger, fault);
        }
    }

    /// <summary>Sets up the listeners whose settings differ from those in use. Returns the first mistake in them, or null.</summary>
    private string? Read(BrokerConfiguration configuration, bool isTrial)
    {
        string? fault = null;
        foreach (var (name, listener) in _listeners)
        {
            try
            {
                Read(new(_options with { Configuration = configuration }, name), listener, isTrial);
            }
            catch (Exception e) when (e is SettingException or ConfigurationException)
            {
                fault ??= e.Message;
            }
        }

        return fault;
    }

    private void Read(ListenerSasl settings, SaslListener listener, bool isTrial)
    {
        lock (_gate)
        {
            if (listener.Settings?.DynamicValues.SequenceEqual(settings.DynamicValues) == true)
            {
                return;
            }

            if (settings.IgnoredJaasKey is { } ignored && settings.Enabled is [var first, ..])
            {
                AuthenticationLog.JaasWithoutPrefix(_logger, ignored, settings.JaasKey(first));
            }

            OfferedMechanism[] mechanisms = [.. settings.Enabled.Select(mechanism => _catalog.Offer(settings, mechanism))];
            if (!isTrial)
            {
                (listener.Settings, listener.Mechanisms) = (settings, mechanisms);
            }
        }
    }
}
