using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Barnabas.Threading;
using Microsoft.Extensions.Logging;

namespace Barnabas.Network.Serving;

/// <summary>
/// Counts open connections in total, by listener and by address, and checks them against max.connections and max.connections.per.ip. Thread-safe: one short
/// lock.
/// </summary>
internal sealed class ConnectionQuotas
{
    private readonly ILogger _logger;
    private readonly Lock _gate = new();
    private readonly Dictionary<string, int> _byListener = [];
    private readonly Dictionary<IPAddress, int> _byAddress = [];
    private SocketServerOptions _options;
    private Dictionary<IPAddress, int> _overrides;
    private Completion? _closed;
    private int _total;

    public ConnectionQuotas(SocketServerOptions options, TimeProvider time, ILogger logger)
    {
        _logger = logger;
        _options = options;
        _overrides = OverridesOf(options);
        Rates = new(() => Volatile.Read(ref _options).Rates, time);
    }

    public ConnectionRates Rates { get; }

    public int Total => Volatile.Read(ref _total);

    /// <summary>Changes the limits. Open connections above the new limits stay open.</summary>
    public void Change(SocketServerOptions options)
    {
        var overrides = OverridesOf(options);
        lock (_gate)
        {
            (_options, _overrides) = (options, overrides);
        }

        WakeAcceptors();
    }

    /// <summary>
    /// Returns null if the listener may accept a connection, otherwise a task that completes when a connection closes or the limits change; then call again.
    /// </summary>
    public Task? WaitForRoom(ListenerEndpoint listener)
    {
        lock (_gate)
        {
            if (_total < _options.MaxConnections && _byListener.GetValueOrDefault(listener.Name) < _options.MaxConnectionsOfListeners.GetValueOrDefault(listener.Name, int.MaxValue))
            {
                return null;
            }

            return (_closed ??= new Completion(_options.Threads)).Task;
        }
    }

    /// <summary>Counts a connection. Returns false, without counting it, if its address has reached its limit.</summary>
    public bool TryAdd(ListenerEndpoint listener, EndPoint? remote, out int ofAddress)
    {
        lock (_gate)
        {
            ofAddress = 0;
            if (AddressOf(remote) is { } address)
            {
                ref int count = ref CollectionsMarshal.GetValueRefOrAddDefault(_byAddress, address, out _);
                ofAddress = count;
                if (count >= _overrides.GetValueOrDefault(address, _options.MaxConnectionsPerIp))
                {
                    if (count == 0)
                    {
                        _byAddress.Remove(address);
                    }

                    return false;
                }

                count++;
            }

            CollectionsMarshal.GetValueRefOrAddDefault(_byListener, listener.Name, out _)++;
            _total++;
            return true;
        }
    }

    public void Remove(ListenerEndpoint listener, EndPoint? remote)
    {
        lock (_gate)
        {
            if (AddressOf(remote) is { } address && --CollectionsMarshal.GetValueRefOrNullRef(_byAddress, address) == 0)
            {
                _byAddress.Remove(address);
            }

            _byListener[listener.Name]--;
            _total--;
        }

        WakeAcceptors();
    }

    private void WakeAcceptors()
    {
        Completion? closed;
        lock (_gate)
        {
            closed = _closed;
            _closed = null;
        }

        closed?.Complete();
    }

    /// <summary>Resolves the overrides to addresses; a host name stands for all of its addresses.</summary>
    private Dictionary<IPAddress, int> OverridesOf(SocketServerOptions options)
    {
        Dictionary<IPAddress, int> overrides = [];
        foreach ((string host, int count) in options.MaxConnectionsPerIpOverrides)
        {
            try
            {
                foreach (IPAddress address in IPAddress.TryParse(host, out IPAddress? known) ? [known] : Dns.GetHostAddresses(host))
                {
                    overrides[Canonical(address)] = count;
                }
            }
            catch (SocketException e)
            {
                _logger.UnknownHostOfOverride(e, host);
            }
        }

        return overrides;
    }

    private static IPAddress? AddressOf(EndPoint? remote) => remote is IPEndPoint ip ? Canonical(ip.Address) : null;

    private static IPAddress Canonical(IPAddress address) => address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address;
}
