using System.Collections.Immutable;
using System.Net.Sockets;
using Barnabas.Broker.Authentication;
using Barnabas.Broker.Configuration;
using Barnabas.Broker.Parts;
using Barnabas.Broker.Tls;
using Barnabas.Network.Serving;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Listeners;

/// <summary>
/// Opens and closes a broker's listeners when <c>listeners</c> changes. Advertised and controller listeners stay as the file has them, because the cluster
/// knows their addresses from the registration. A change sent straight to a controller is not validated, so the checks are repeated before a port is opened.
/// Thread-safe.
/// </summary>
internal sealed partial class DynamicListeners
{
    private readonly NodeContext _node;
    private readonly NodeTls _tls;
    private readonly BrokerSasl _sasl;
    private readonly ILogger _logger;
    private readonly ListenerEndpoint[] _fixed;
    private readonly Lock _gate = new();

    /// <summary>The other listeners that are open, as they were configured: a port may be 0.</summary>
    private volatile ImmutableList<ListenerEndpoint> _open;
    private volatile SocketServer? _server;
    private ListenerEndpoint[] _ignored = [];

    public DynamicListeners(NodeContext node, NodeTls tls, BrokerSasl sasl)
    {
        (_node, _tls, _sasl, _logger) = (node, tls, sasl, node.Logging.CreateLogger<DynamicListeners>());
        _fixed = [.. ProtectiveSettings.FixedListeners(node.Configuration)];
        _open = [.. Changeable(node.Configuration)];
        var others = node.Current.ErrorOf;
        node.Current.ErrorOf = changed => ErrorOf(changed) ?? others(changed);
    }

    /// <summary>Takes over a server that has bound the file's listeners and accepts no connections yet.</summary>
    public void Follow(SocketServer server)
    {
        _server = server;
        _node.Current.Changed += _ => Apply(server);
        Apply(server);
    }

    private IEnumerable<ListenerEndpoint> Changeable(BrokerConfiguration configuration) => configuration.Listeners
        .Where(listener => !configuration.ControllerListenerNames.Contains(listener.Name) && Array.TrueForAll(_fixed, other => other.Name != listener.Name));

    private string? ErrorOf(BrokerConfiguration changed)
    {
        var present = _node.Current.Value.Listeners;
        if (_server is not { } server || changed.Listeners.SequenceEqual(present))
        {
            return null;
        }

        if (_open.Find(open => changed.Listeners.Any(next => next.Name == open.Name && next.SecurityProtocol != open.SecurityProtocol)) is { } altered)
        {
            return $"Security protocol cannot be updated for existing listener {altered.Name}. Add a listener with another name.";
        }

        return Changeable(changed).Except(_open).Select(added => ErrorOfNew(added, changed) ?? ErrorOfPort(added, server))
            .FirstOrDefault(static fault => fault is not null);
    }

    private string? ErrorOfNew(ListenerEndpoint listener, BrokerConfiguration changed) =>
        (listener.SecurityProtocol.HasTls ? _tls.ErrorOfNew(listener.Name, changed) : null)
            ?? (listener.SecurityProtocol.HasSasl ? _sasl.ErrorOf(changed) : null);

    /// <summary>Binds the port on trial, unless the same change frees it.</summary>
    private string? ErrorOfPort(ListenerEndpoint listener, SocketServer server)
    {
        try
        {
            if (_open.TrueForAll(open => open.Port != listener.Port))
            {
                server.Options.Bind(listener, server.Options).Dispose();
            }

            return null;
        }
        catch (SocketException failure)
        {
            return failure.Message;
        }
    }

    private void Apply(SocketServer server)
    {
        lock (_gate)
        {
            var configuration = _node.Current.Value;
            ListenerEndpoint[] wanted = [.. Changeable(configuration)], ignored = [.. _fixed.Except(configuration.Listeners)];
            foreach (ListenerEndpoint listener in ignored.Except(_ignored))
            {
                LogKept(listener);
            }

            _ignored = ignored;
            foreach (ListenerEndpoint listener in _open.Except(wanted))
            {
                server.RemoveListener(listener.Name);
                _tls.Forget(listener.Name);
                _open = _open.Remove(listener);
                LogClosed(listener);
            }

            foreach (ListenerEndpoint listener in wanted.Except(_open))
            {
                if (((configuration.Errors is [var error, ..] ? error : null) ?? ErrorOfNew(listener, configuration) ?? Open(listener, server)) is { } fault)
                {
                    LogNotOpened(listener, fault);
                }
            }
        }
    }

    /// <summary>Returns why the listener cannot be opened, or null.</summary>
    private string? Open(ListenerEndpoint listener, SocketServer server)
    {
        try
        {
            _tls.Forget(listener.Name);
            server.AddListener(listener);
            _open = _open.Add(listener);
            return null;
        }
        catch (Exception failure) when (failure is SocketException or ConfigurationException)
        {
            _tls.Forget(listener.Name);
            return failure.Message;
        }
    }

    [LoggerMessage(Level = LogLevel.Information, Message = "No longer listening on {Listener}")]
    private partial void LogClosed(ListenerEndpoint listener);

    [LoggerMessage(
        Level = LogLevel.Error, Message = "{Listener} cannot be opened, and is tried again at the next change of the broker's configuration: {Fault}")]
    private partial void LogNotOpened(ListenerEndpoint listener, string fault);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "{Listener} stays open as it is, although the dynamic value of listeners differs: advertised and controller "
            + "listeners are taken from the broker's file")]
    private partial void LogKept(ListenerEndpoint listener);
}
