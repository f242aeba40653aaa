using System.Net;
using System.Net.Sockets;
using System.Security.Authentication;
using Barnabas.Network.Connecting;
using Barnabas.Network.Tests.Support;
using Barnabas.Network.Tls;
using Barnabas.Network.Transports;
using Barnabas.Testing.Security;
using Microsoft.Extensions.Time.Testing;

namespace Barnabas.Network.Tests.Tls;

/// <summary>In TLS 1.3, a broker refuses a certificate when the client has already finished its handshake.</summary>
public sealed class LateRefusalTests
{
    private readonly TlsBench _bench = new();
    private readonly FakeTimeProvider _time = new();

    [Fact]
    public async Task Refusal_is_reported_even_if_sending_fails_before_the_alert_is_read()
    {
        TlsBench.Show(_bench.Client, new TestAuthority("CN=other").Issue("bad"));

        Exception failure = await FailToSendAsync(static transport => transport.ResumeReceiving());

        Assert.IsType<AuthenticationException>(failure as AuthenticationException ?? failure.InnerException);
        Assert.Contains("refused the certificate 'CN=bad'", failure.Message);
    }

    [Fact]
    public async Task Failure_to_send_is_reported_within_a_second_if_no_alert_follows()
    {
        Exception failure = await FailToSendAsync(transport =>
        {
            transport.ResumeReceiving();
            _time.Advance(TimeSpan.FromSeconds(1));
        });

        Assert.StartsWith("The request could not be sent", failure.Message);
        Assert.IsType<SocketException>(failure.InnerException);
    }

    /// <summary>Returns the failure of a connection's first request, which the transport cannot send.</summary>
    private async Task<Exception> FailToSendAsync(Action<BreakingTransport> afterSending)
    {
        await using TestServer server = _bench.Start(ClientAuth.Requested);
        TlsSettings settings = TlsBench.Settings(_bench.Client);
        var client = new TlsClient(settings, TlsIdentity.Load(settings), TlsTrust.Load(settings));
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(IPAddress.Loopback, server.Port);
        using var transport = new BreakingTransport(new SocketTransport(socket));
        await using var connection = new KafkaConnection(transport, new() { Handshake = HandshakeAsync }, _time);

        return await Assert.ThrowsAnyAsync<Exception>(async () =>
        {
            await connection.Secured!.Bounded();
            Task asking = TlsBench.AskAsync(connection, []);
            afterSending(transport);
            await asking;
        });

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
