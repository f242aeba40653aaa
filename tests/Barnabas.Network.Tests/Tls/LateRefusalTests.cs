using System.Net;
using System.Net.Sockets;
using System.Security.Authentication;
using Barnabas.Network.Connecting;
using Barnabas.Network.Tests.Support;
using Barnabas.Network.Tls;
using Barnabas.Network.Transports;
using Barnabas.Testing.Security;

namespace Barnabas.Network.Tests.Tls;

/// <summary>In TLS 1.3, a broker refuses a certificate when the client has already finished its handshake.</summary>
public sealed class LateRefusalTests
{
    [Fact]
    public async Task Refusal_is_reported_even_if_sending_fails_before_the_alert_is_read()
    {
        var bench = new TlsBench();
        TlsBench.Show(bench.Client, new TestAuthority("CN=other").Issue("bad"));
        await using TestServer server = bench.Start(ClientAuth.Required);
        TlsSettings settings = TlsBench.Settings(bench.Client);
        var client = new TlsClient(settings, TlsIdentity.Load(settings), TlsTrust.Load(settings));
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(IPAddress.Loopback, server.Port);
        using var transport = new BreakingTransport(new SocketTransport(socket));
        await using var connection = new KafkaConnection(transport, new() { Handshake = HandshakeAsync }, TimeProvider.System);

        Exception failure = await Assert.ThrowsAnyAsync<Exception>(async () =>
        {
            await connection.Secured!.Bounded();
            Task asking = TlsBench.AskAsync(connection, []);
            transport.ResumeReceiving();
            await asking;
        });

        Assert.IsType<AuthenticationException>(failure as AuthenticationException ?? failure.InnerException);
        Assert.Contains("refused the certificate 'CN=bad'", failure.Message);

        async Task HandshakeAsync(TlsTransport tls)
        {
            await client.ConnectAsync(tls, "127.0.0.1", server.Port);
            transport.IsBroken = true;
        }
    }

    /// <summary>Once broken, the transport fails each send, and receives only after <see cref="ResumeReceiving"/>.</summary>
    private sealed class BreakingTransport(Transport inner) : Transport
    {
        private readonly TaskCompletionSource _resumed = new();

        public bool IsBroken { get; set; }

        public override EndPoint? LocalEndPoint => inner.LocalEndPoint;

        public override EndPoint? RemoteEndPoint => inner.RemoteEndPoint;

        public void ResumeReceiving() => _resumed.SetResult();

        public override async ValueTask<int> ReceiveAsync(Memory<byte> destination)
        {
            if (IsBroken)
            {
                await _resumed.Task;
            }

            return await inner.ReceiveAsync(destination);
        }

        public override ValueTask SendAsync(ReadOnlyMemory<byte> bytes, bool more) =>
            IsBroken ? throw new SocketException((int)SocketError.Shutdown) : inner.SendAsync(bytes, more);

        public override void Dispose() => inner.Dispose();
    }
}
