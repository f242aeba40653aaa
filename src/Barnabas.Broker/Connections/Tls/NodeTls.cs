using System.Collections.Concurrent;
using Barnabas.Broker.Configuration;
using Barnabas.Network.Sasl;
using Barnabas.Network.Security;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Tls;

/// <summary>
/// The TLS of all listeners of a node, reloaded when their dynamic configuration changes. Open connections keep the stores that they started with. A listener's
/// stores are first read when it is bound, because by then the metadata may name other stores than the file does. Thread-safe.
/// </summary>
internal sealed partial class NodeTls
{
    private readonly ConcurrentDictionary<string, ListenerTls> _listeners = [];
    private readonly Lock _loading = new();
    private readonly CurrentConfiguration _current;
    private readonly ILogger _logger;
    private readonly SystemProperties? _properties;

    public NodeTls(CurrentConfiguration current, ILogger logger, SystemProperties? properties = null)
    {
        _properties = properties;
        _current = current;
        _logger = logger;
        current.Changed += Reload;
        current.ErrorOf = ErrorOf;
    }

    /// <exception cref="ConfigurationException">The listener's stores cannot be used.</exception>
    public ListenerTls Of(string name)
    {
        if (_listeners.TryGetValue(name, out ListenerTls? loaded))
        {
            return loaded;
        }

        lock (_loading)
        {
            return _listeners.GetOrAdd(name, Load);
        }
    }

    /// <summary>Says why a listener that is not open yet cannot use its stores; null if it can.</summary>
    public string? ErrorOfNew(string name, BrokerConfiguration changed)
    {
        try
        {
            _ = new ListenerTls(changed, name, _properties);
            return null;
        }
        catch (Exception e) when (e is SettingException or ConfigurationException)
        {
            return e.Message;
        }
    }

    /// <summary>Drops the stores of a listener that is not open.</summary>
    public void Forget(string name)
    {
        lock (_loading)
        {
            _listeners.TryRemove(name, out _);
        }
    }

    /// <summary>Reloads a listener's stores if the change requires it. Returns the new stores, why they are rejected, or neither.</summary>
    private static (ListenerTls? Next, string? Error) Successor(string name, ListenerTls present, BrokerConfiguration changed)
    {
        changed = ProtectiveSettings.ConfigurationOf(name, changed);
        if (present.Server is not null && changed.Listeners.All(listener => listener.Name != name))
        {
            // The change removes the listener, and perhaps its stores with it.
            return (null, null);
        }

        try
        {
            ListenerTls? next = present.IsOutdatedBy(changed) ? new(changed, name, present.Properties) : null;
            return next?.ErrorAfter(present) is { } fault ? (null, fault) : (next, null);
        }
        catch (Exception e) when (e is SettingException or ConfigurationException)
        {
            return (null, e.Message);
        }
    }

    private ListenerTls Load(string name)
    {
        try
        {
            var tls = new ListenerTls(ProtectiveSettings.ConfigurationOf(name, _current.Value), name, _properties);
            return tls.IsBetweenBrokers && tls.ErrorBefore(tls) is { } fault ? throw new ConfigurationException(fault) : Announce(name, tls);
        }
        catch (SettingException e)
        {
            throw new ConfigurationException(e.Message);
        }
    }

    private string? ErrorOf(BrokerConfiguration changed) => _listeners
        .Select(listener => Successor(listener.Key, listener.Value, changed) switch
        {
            // Nodes change one at a time, so old and new stores must accept each other, unless the old ones are already unusable.
            ({ } next, _) when listener.Value is var present && present.ErrorBefore(present) is null => next.ErrorBefore(present) ?? present.ErrorBefore(next),
            (_, var fault) => fault,
        })
        .FirstOrDefault(static fault => fault is not null);

    private void Reload(BrokerConfiguration changed)
    {
        lock (_loading)
        {
            foreach ((string name, ListenerTls present) in _listeners)
            {
                (ListenerTls? next, string? fault) = Successor(name, present, changed);
                if (next is not null)
                {
                    _listeners[name] = Announce(name, next);
                }
                else if (fault is not null)
                {
                    LogKept(name, fault);
                }
            }
        }
    }

    private ListenerTls Announce(string name, ListenerTls tls)
    {
        if (tls.Identity is { } identity)
        {
            LogLoaded(name, identity.ToString(), identity.Certificate.NotAfter.ToUniversalTime());
        }

        foreach (string warning in tls.Warnings())
        {
            LogWarning(name, warning);
        }

        return tls;
    }

    [LoggerMessage(Level = LogLevel.Information, Message = "Listener {Listener} uses the certificate {Certificate}, valid until {End:u}")]
    private partial void LogLoaded(string listener, string certificate, DateTime end);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Listener {Listener}: {Warning}")]
    private partial void LogWarning(string listener, string warning);

    [LoggerMessage(Level = LogLevel.Error, Message = "Listener {Listener} keeps its former certificates. {Fault}")]
    private partial void LogKept(string listener, string fault);
}
