using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Barnabas.Broker.Auditing;
using Barnabas.Broker.Background;
using Barnabas.Broker.Configuration;
using Barnabas.Broker.Configuration.Definitions;
using Barnabas.Broker.Lifecycle;
using Barnabas.Metadata.Images;
using Barnabas.Network.Sasl;
using Barnabas.Network.Security;
using Barnabas.Network.Serving;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Authentication;

/// <summary>A node's SASL listeners. Dynamic changes of their settings apply from the next login. Thread-safe.</summary>
internal sealed class BrokerSasl : IDisposable
{
    private readonly BrokerOptions _options;
    private readonly ILogger _logger;
    private readonly MechanismCatalog _catalog;
    private readonly ConcurrentDictionary<string, SaslListener> _listeners = new(StringComparer.Ordinal);
    private readonly Lock _gate = new();
    private Meter? _meter;

    /// <exception cref="ConfigurationException">The SASL settings of a listener cannot be used.</exception>
    public BrokerSasl(BrokerOptions options, CurrentConfiguration current, NodeTasks tasks)
    {
        _options = options;
        _logger = options.Logging.CreateLogger<BrokerSasl>();
        _catalog = new(options, () => Image(), _logger, tasks) { PlainUsersOf = PlainUsersOf };
        foreach (string key in NonAsciiSettings.KeysOf(options.Configuration))
        {
            AuthenticationLog.NotAscii(_logger, key);
        }

        if (Read(options.Configuration, isTrial: false) is { } error)
        {
            Dispose();
            throw new ConfigurationException(error);
        }

        var others = current.ErrorOf;
        current.ErrorOf = changed => others(changed) ?? ErrorOf(changed);
        current.Changed += Follow;
    }

    /// <summary>Counts the logins; null if no listener has SASL.</summary>
    public Meter? Meter => _meter;

    /// <summary>Returns the metadata with the SCRAM credentials and delegation tokens. Set it before the listeners start.</summary>
    public Func<MetadataImage> Image { private get; set; } = static () => MetadataImage.Empty;

    public AccessAudit? Audit { private get; init; }

    /// <summary>Returns a processor that lets a request of a SASL listener reach the dispatcher only after a login.</summary>
    public IRequestProcessor Guard(IRequestProcessor dispatcher) => new SaslGate(_listeners, dispatcher, Audit);

    /// <summary>Returns null if the node has no such listener with SASL.</summary>
    public SaslListener? Find(string name) => _listeners.GetValueOrDefault(name);

    /// <summary>Returns null if the node has no such listener with PLAIN.</summary>
    public PlainUsers? PlainUsersOf(string listener) =>
        Find(listener)?.Mechanisms.FirstOrDefault(static offered => offered.Name == SaslMechanisms.Plain)?.Begin() as PlainUsers;

    /// <summary>Says why the SASL settings in a configuration cannot be used; null if they can.</summary>
    public string? ErrorOf(BrokerConfiguration changed) => Read(changed, isTrial: true);

    public void Dispose() => _meter?.Dispose();

    private void Follow(BrokerConfiguration changed)
    {
        if (Read(changed, isTrial: false) is { } error)
        {
            AuthenticationLog.NotChanged(_logger, error);
        }
    }

    /// <summary>Sets up the listeners that are new, or whose settings differ from those in use. Returns the first error in them, or null.</summary>
    private string? Read(BrokerConfiguration configuration, bool isTrial)
    {
        string? error = null;
        var open = ProtectiveSettings.FixedListeners(configuration.WithListenersOfFile()).UnionBy(configuration.Listeners, static endpoint => endpoint.Name);
        foreach (ListenerEndpoint endpoint in open.Where(static endpoint => endpoint.SecurityProtocol.HasSasl))
        {
            try
            {
                var options = _options with { Configuration = ProtectiveSettings.ConfigurationOf(endpoint.Name, configuration) };
                Read(new(options, endpoint.Name), endpoint.Name, isTrial);
            }
            catch (Exception e) when (e is SettingException or ConfigurationException)
            {
                error ??= e.Message;
            }
        }

        return error;
    }

    private void Read(ListenerSasl settings, string name, bool isTrial)
    {
        lock (_gate)
        {
            SaslListener? listener = _listeners.GetValueOrDefault(name);
            if (listener?.Settings?.DynamicValues.SequenceEqual(settings.DynamicValues) == true)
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
                listener ??= NewListener(name);
                (listener.Settings, listener.Mechanisms) = (settings, mechanisms);
                _listeners[name] = listener;
            }
        }
    }

    private SaslListener NewListener(string name)
    {
        var delay =
            TimeSpan.FromMilliseconds(_options.Configuration.Get(ListenersConfigs.ConnectionFailedAuthenticationDelayMs));
        _meter ??= new(AuthenticationMetrics.MeterName);
        return new(delay, _options.Configuration.SaslServerMaxReceiveSize, new(_meter, name), _options.Time, _options.Threads, _logger);
    }
}
