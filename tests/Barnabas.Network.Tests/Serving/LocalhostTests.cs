using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Barnabas.Network.Serving;
using Barnabas.Network.Tests.Support;

namespace Barnabas.Network.Tests.Serving;

public sealed class LocalhostTests
{
    /// <summary>Both loopback addresses, or only IPv4's on a machine that lacks the other.</summary>
    private static readonly IPAddress[] Loopbacks = HasIPv6Loopback() ? [IPAddress.Loopback, IPAddress.IPv6Loopback] : [IPAddress.Loopback];

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Localhost_serves_every_loopback_address_on_one_port_and_sees_127_0_0_1(bool choosesPort)
    {
        ConcurrentQueue<IPAddress> peers = [];
        var processor = new ScriptedProcessor(request =>
        {
            peers.Enqueue(((IPEndPoint)request.Connection.RemoteEndPoint!).Address);
            ScriptedProcessor.Answer(request);
        });
        await using var server = new TestServer(processor, endpoints: Localhost(choosesPort ? 0 : Ports.Next()));
        foreach (IPAddress address in (IPAddress[])[.. Loopbacks, .. Loopbacks, Loopbacks[^1]])
        {
            await EchoAsync(address, server.Port);
        }

        Assert.Equal([IPAddress.Loopback], peers.Distinct());
    }

    [Fact]
    public async Task Localhost_whose_port_is_taken_on_IPv6_still_serves_IPv4()
    {
        int port = Ports.Next();
        using TcpListener? other = Loopbacks.Length > 1 ? new(IPAddress.IPv6Loopback, port) : null;
        other?.Start();
        await using var server = new TestServer(ScriptedProcessor.Echo, endpoints: Localhost(port));

        await EchoAsync(IPAddress.Loopback, port);
    }

    [Fact]
    public async Task Second_address_that_the_machine_lacks_is_left_out()
    {
        // An address that is reserved for documentation, which is only bound here.
        using var sockets = ListeningSockets.Bind(IPAddress.Loopback, IPAddress.Parse("2001:db8::1"), port: 0, receiveBufferBytes: -1);
        sockets.Listen(backlog: 1);
        using FrameClient client = await FrameClient.ConnectAsync("127.0.0.1", sockets.Port);
        using Socket accepted = await sockets.AcceptAsync(CancellationToken.None).AsTask().Bounded();

        Assert.Equal((false, false), (sockets.HasSecond, sockets.IsSecondTaken));
    }

    private static ListenerEndpoint Localhost(int port) => new("A", "localhost", port, SecurityProtocol.Plaintext);

    private static async Task EchoAsync(IPAddress address, int port)
    {
        using FrameClient client = await FrameClient.ConnectAsync(address.ToString(), port);
        await client.SendAsync([1]);
        Assert.Equal([1], await client.ReceiveAsync());
    }

    private static bool HasIPv6Loopback()
    {
        try
        {
            using var listener = new TcpListener(IPAddress.IPv6Loopback, 0);
            listener.Start();
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }
}
