using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using Barnabas.Client.Clusters;
using Barnabas.Network.Connecting;
using Barnabas.Network.Transports;
using Barnabas.Protocol.Apis;

namespace Barnabas.Simulation.Services.Totals;

/// <summary>The connections of some clients of one instance. They can stand still, or be cut for good. Thread-safe.</summary>
internal sealed class Line(TimeProvider time) : IBrokerDialer
{
    private readonly Gate _gate = new();
    private readonly CancellationTokenSource _cut = new();
    private volatile StrongBox<ApiKey>? _stallsAt;

    public bool IsStalled => !_gate.Opened.IsCompleted;

    /// <summary>No bytes pass in either direction, but the connections stay open.</summary>
    public void Stall() => _gate.Close();

    /// <summary>Stalls just before the next request of an API is sent.</summary>
    public void StallAt(ApiKey key) => _stallsAt = new(key);

    public void Resume()
    {
        _stallsAt = null;
        _gate.Open();
    }

    public void Cut() => _cut.Cancel();

    async Task<KafkaConnection> IBrokerDialer.ConnectAsync(
        string host, int port, KafkaConnectionOptions options, CancellationToken cancellation)
    {
        await PassAsync(cancellation);
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            await socket.ConnectAsync(host, port, cancellation);
            return new KafkaConnection(new Wire(this, new SocketTransport(socket)), options, time);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    private async Task PassAsync(CancellationToken closed)
    {
        if (IsStalled)
        {
            using var either = CancellationTokenSource.CreateLinkedTokenSource(closed, _cut.Token);
            await _gate.Opened.WaitAsync(either.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        if (closed.IsCancellationRequested || _cut.IsCancellationRequested)
        {
            throw new IOException("The connection is closed.");
        }
    }

    private sealed class Wire : Transport
    {
        /// <summary>The API's key follows the length of the frame.</summary>
        private const int KeyPosition = 4;

        private readonly Line _line;
        private readonly SocketTransport _socket;
        private readonly CancellationTokenSource _closed = new();
        private readonly CancellationTokenRegistration _cutting;

        public Wire(Line line, SocketTransport socket)
        {
            _line = line;
            _socket = socket;
            _cutting = line._cut.Token.Register(socket.Dispose);
        }

        public override EndPoint? LocalEndPoint => _socket.LocalEndPoint;

        public override EndPoint? RemoteEndPoint => _socket.RemoteEndPoint;

        public override async ValueTask<int> ReceiveAsync(Memory<byte> destination)
        {
            int received = await _socket.ReceiveAsync(destination);
            await _line.PassAsync(_closed.Token);
            return received;
        }

        public override async ValueTask SendAsync(ReadOnlyMemory<byte> bytes, bool more)
        {
            if (_line._stallsAt is { } stop
                && BinaryPrimitives.TryReadInt16BigEndian(bytes.Span[Math.Min(KeyPosition, bytes.Length)..], out short key)
                && (ApiKey)key == stop.Value)
            {
                _line.Stall();
            }

            await _line.PassAsync(_closed.Token);
            await _socket.SendAsync(bytes, more);
            CountSent(bytes.Length);
        }

        public override void Dispose()
        {
            _cutting.Unregister();
            _closed.Cancel();
            _socket.Dispose();
        }
    }
}
