using System.Net;
using System.Net.Sockets;
using Barnabas.Network.Serving;
using Barnabas.Network.Tests.Support;

namespace Barnabas.Network.Tests.Serving;

/// <summary>Ports on Windows and macOS, whose table of listeners the tests supply.</summary>
public sealed class SharedPortsTests
{
    [Theory]
    [InlineData("0.0.0.0:9092", "127.0.0.1", true)]
    [InlineData("[::]:9092", "127.0.0.1", true)]
    [InlineData("[::]:9092", "::1", true)]
    [InlineData("127.0.0.1:9092", "::", true)]
    [InlineData("0.0.0.0:9092", "::", true)]
    [InlineData("0.0.0.0:9093", "127.0.0.1", false)]
    [InlineData("0.0.0.0:9092", "::1", false)]
    [InlineData("0.0.0.0:9092", "0.0.0.0", false)]
    [InlineData("127.0.0.2:9092", "127.0.0.1", false)]
    public void Listeners_share_a_port_if_the_addresses_of_one_include_the_other(string other, string own, bool isShared)
    {
        var ports = new SharedPorts(() => [IPEndPoint.Parse(other)]);

        Assert.Equal(isShared ? other : null, ports.Find(IPAddress.Parse(own), 9092)?.ToString());
    }

    [Fact]
    public async Task Listener_on_a_shared_port_opens_with_a_warning()
    {
        int port = Ports.Next();
        var options = new SocketServerOptions { SharedPorts = new SharedPorts(() => [new IPEndPoint(IPAddress.Any, port)]) };
        var endpoint = new ListenerEndpoint("A", "localhost", port, SecurityProtocol.Plaintext);

        await using var server = new TestServer(ScriptedProcessor.Echo, options, endpoints: endpoint);

        await server.Log.LineAsync($"Listener A shares its port with another process, which listens on 0.0.0.0:{port}.");
        using FrameClient client = await server.ConnectAsync(TransportKind.Socket);
        await client.SendAsync([1]);
        Assert.Equal([1], await client.ReceiveAsync());
    }

    [Theory]
    [InlineData(true, "netsh int ipv4 show excludedportrange tcp")]
    [InlineData(false, "choose port 1024 or higher")]
    public void Denied_port_has_the_remedy_of_the_system(bool isWindows, string remedy)
    {
        var endpoint = new ListenerEndpoint("A", "localhost", 9092, SecurityProtocol.Plaintext);
        var failure = new SocketException((int)SocketError.AccessDenied);

        Assert.Contains(remedy, ListenFailure.Reason(endpoint, failure, isWindows));
    }
}
