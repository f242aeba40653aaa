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

    /// <summary>The nodes' listeners count separately, so that a client on a node's host cannot use up that node's share.</summary>
    private readonly Dictionary<(IPAddress Address, bool IsForNodes), int> _byAddress = [];

    private readonly IReadOnlyCollection<string> _nodeListeners;
    private SocketServerOptions _options;
    private Dictionary<IPAddress, int> _overrides;
    private Completion? _closed;
    private int _total;

    public ConnectionQuotas(SocketServerOptions options, TimeProvider time, ILogger logger)
    {
        _logger = logger;
        _options = options;
        _nodeListeners = options.Reserve.Listeners;
        _overrides = OverridesOf(options);
        Rates = new(() => Volatile.Read(ref _options).Rates, time);
    }

    public ConnectionRates Rates { get; }

    public int Total => Volatile.Read(ref _total);

    public ReserveOptions Reserve => Volatile.Read(ref _options).Reserve;

    public bool IsForNodes(ListenerEndpoint listener) => _nodeListeners.Contains(listener.Name);

    /// <summary>Whether the limits of the server and of the listener allow another connection.</summary>
    public bool HasRoom(ListenerEndpoint listener)
    {
        lock (_gate)
        {
            return _total < _options.MaxConnections
                && _byListener.GetValueOrDefault(listener.Name) < _options.MaxConnectionsOfListeners.GetValueOrDefault(listener.Name, int.MaxValue);
        }
    }

    /// <summary>Whether an address may have no connection at all.</summary>
    public bool IsBanned(EndPoint? remote)
    {
        lock (_gate)
        {
            return AddressOf(remote) is { } address && LimitOf(address) == 0;
        }
    }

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
            if (IsForNodes(listener) || HasRoom(listener))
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
                var key = (address, IsForNodes(listener));
                ref int count = ref CollectionsMarshal.GetValueRefOrAddDefault(_byAddress, key, out _);
                ofAddress = count;
                if (count >= LimitOf(address))
                {
                    if (count == 0)
                    {
                        _byAddress.Remove(key);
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
            if (AddressOf(remote) is { } address
                && --CollectionsMarshal.GetValueRefOrNullRef(_byAddress, (address, IsForNodes(listener))) == 0)
            {
                _byAddress.Remove((address, IsForNodes(listener)));
            }

            _byListener[listener.Name]--;
            _total--;
        }

        WakeAcceptors();
    }

    private int LimitOf(IPAddress address) => _overrides.GetValueOrDefault(address, _options.MaxConnectionsPerIp);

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
