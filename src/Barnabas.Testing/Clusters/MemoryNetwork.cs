using System.Net;
using System.Net.Sockets;
using Barnabas.Client.Clusters;
using Barnabas.Network.Connecting;
using Barnabas.Network.Serving;
using Barnabas.Network.Transports;

namespace Barnabas.Testing.Clusters;

/// <summary>Connects the brokers of a cluster with each other through memory, except those that are cut off. Thread-safe.</summary>
/// <param name="time">The clock of the connections.</param>
internal sealed class MemoryNetwork(TimeProvider time)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<(string Host, int Port), MemoryAcceptor> _acceptors = [];
    private readonly HashSet<string> _cutOff = new(StringComparer.Ordinal);
    private readonly List<Link> _links = [];

    /// <summary>Reserves an address of a broker for its listener.</summary>
    public IAcceptor Bind(ListenerEndpoint endpoint) => new MemoryAcceptor(this, endpoint);

    /// <summary>The dialer for a broker's outgoing connections.</summary>
    public IBrokerDialer DialerOf(string host) => new Dialer(this, host);

    /// <summary>Breaks the connections between a broker and all others. Until it is healed, there are no new ones.</summary>
    public void CutOff(string host)
    {
        Link[] broken;
        lock (_gate)
        {
            _cutOff.Add(host);
            broken = [.. _links.Where(link => link.From != link.To && (link.From == host || link.To == host))];
        }

        foreach (Link link in broken)
        {
            link.Near.Dispose();
            link.Far.Dispose();
        }
    }

    public void Heal(string host)
    {
        lock (_gate)
        {
            _cutOff.Remove(host);
        }
    }

    internal void Open(MemoryAcceptor acceptor)
    {
        lock (_gate)
        {
            _acceptors[(acceptor.Endpoint.Host, acceptor.Endpoint.Port)] = acceptor;
        }
    }

    internal void Close(MemoryAcceptor acceptor)
    {
        lock (_gate)
        {
            var address = (acceptor.Endpoint.Host, acceptor.Endpoint.Port);
            if (_acceptors.GetValueOrDefault(address) == acceptor)
            {
                _acceptors.Remove(address);
            }
        }
    }

    private KafkaConnection Connect(string from, string host, int port, KafkaConnectionOptions options)
    {
        lock (_gate)
        {
            if (from != host && (_cutOff.Contains(from) || _cutOff.Contains(host)))
            {
                throw new IOException($"Cannot connect to {host}:{port}: the test has cut off {(_cutOff.Contains(from) ? from : host)}.");
            }

            var (near, far) = InMemoryTransport.CreatePair(new IPEndPoint(IPAddress.Loopback, 0), new IPEndPoint(IPAddress.Loopback, port));
            if (!_acceptors.TryGetValue((host, port), out var acceptor) || !acceptor.TryAccept(far))
            {
                // Brokers use this error to tell an exited process from an unreachable one.
                var refused = new SocketException((int)SocketError.ConnectionRefused);
                throw new IOException($"Cannot connect to {host}:{port}: {refused.Message}", refused);
            }

            var connection = new KafkaConnection(near, options, time);
            _links.RemoveAll(static link => link.Connection.Ended.IsCompleted);
            _links.Add(new(from, host, near, far, connection));
            return connection;
        }
    }

    private sealed record Link(string From, string To, Transport Near, Transport Far, KafkaConnection Connection);

    private sealed class Dialer(MemoryNetwork network, string from) : IBrokerDialer
    {
        public Task<KafkaConnection> ConnectAsync(string host, int port, KafkaConnectionOptions options, CancellationToken cancellation)
        {
            cancellation.ThrowIfCancellationRequested();
            try
            {
                return Task.FromResult(network.Connect(from, host, port, options));
            }
            catch (IOException failure)
            {
                return Task.FromException<KafkaConnection>(failure);
            }
        }
    }
}
