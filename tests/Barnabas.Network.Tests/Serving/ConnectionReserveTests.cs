using System.Text;
using Barnabas.Network.Serving;
using Barnabas.Network.Tests.Support;
using Microsoft.Extensions.Time.Testing;

namespace Barnabas.Network.Tests.Serving;

public sealed class ConnectionReserveTests
{
    private static readonly ReserveOptions Shared = new(Size: 2, ["PLAINTEXT"], AreShared: true);

    [Theory]
    [InlineData("broker-2-fetcher-0", true)]
    [InlineData("broker-2", true)]
    [InlineData("node-10", true)]
    [InlineData("raft-client-3", true)]
    [InlineData("7", true)]
    [InlineData("7-eleven", false)]
    [InlineData("broker-app", false)]
    [InlineData("broker-", false)]
    [InlineData("consumer-1", false)]
    [InlineData("", false)]
    public void Nodes_are_known_by_their_client_ids(string id, bool isOfNode)
    {
        Assert.Equal(isOfNode, NodeClientIds.IsOfNode(RequestOf(id)));
        Assert.False(NodeClientIds.IsOfNode(RequestOf(id).AsSpan(..^1)));
    }

    [Fact]
    public async Task Node_passes_the_clients_that_wait_on_a_shared_listener()
    {
        await using var server = new TestServer(ScriptedProcessor.Echo, new SocketServerOptions { MaxConnections = 1, Reserve = Shared });
        using FrameClient first = await ServedAsync(server, "app");
        using FrameClient waiting = await server.ConnectAsync(TransportKind.Socket);
        await waiting.SendAsync(RequestOf("app"));
        Task<byte[]?> response = waiting.ReceiveAsync();

        using FrameClient node = await ServedAsync(server, "broker-2-fetcher");

        Assert.False(response.IsCompleted);
        first.Dispose();
        Assert.Equal(RequestOf("app"), await response);
        await server.Log.LineAsync("accepts no more connections");
    }

    [Fact]
    public async Task Full_reserve_closes_its_oldest_client_and_keeps_the_nodes()
    {
        await using var server = new TestServer(ScriptedProcessor.Echo, new SocketServerOptions { MaxConnections = 1, Reserve = Shared });
        using FrameClient first = await ServedAsync(server, "app");
        using FrameClient node = await ServedAsync(server, "broker-2-fetcher");
        using FrameClient silent = server.Attach(1);

        using FrameClient secondNode = await ServedAsync(server, "broker-3-fetcher");

        Assert.Null(await silent.ReceiveAsync());
        await node.SendAsync([1]);
        Assert.Equal([1], await node.ReceiveAsync());
        Assert.Equal(3, server.Server.ConnectionCount);
    }

    [Fact]
    public async Task Raised_limit_admits_a_waiting_client()
    {
        await using var server = new TestServer(ScriptedProcessor.Echo, new SocketServerOptions { MaxConnections = 0, Reserve = Shared });
        using FrameClient waiting = server.Attach(1);
        await waiting.SendAsync([1]);

        server.Server.ChangeConnectionLimits(new SocketServerOptions { MaxConnections = 1, Reserve = Shared });

        Assert.Equal([1], await waiting.ReceiveAsync());
        Assert.Equal(1, server.Server.ConnectionCount);
    }

    [Fact]
    public async Task Limit_of_an_address_holds_for_all_but_the_nodes()
    {
        var time = new FakeTimeProvider();
        var options = new SocketServerOptions
        {
            MaxConnectionsPerIp = 1,
            MaxConnectionsPerIpOverrides = new Dictionary<string, int> { ["10.0.0.8"] = 0 },
            Reserve = Shared with { Size = 10 },
        };
        await using var server = new TestServer(ScriptedProcessor.Echo, options, time);
        using FrameClient first = await ServedAsync(server, "app");
        using FrameClient node = await ServedAsync(server, "broker-2-fetcher");
        using FrameClient second = await server.ConnectAsync(TransportKind.Socket);
        using FrameClient banned = server.Attach(8);

        await second.SendAsync(RequestOf("app"));
        await server.Log.LineAsync("max.connections.per.ip allows");
        time.Advance(TimeSpan.FromSeconds(5));

        Assert.Null(await banned.ReceiveAsync());
        await node.SendAsync([1]);
        Assert.Equal([1], await node.ReceiveAsync());
    }

    [Theory]
    [InlineData(1, int.MaxValue)]
    [InlineData(int.MaxValue, 1)]
    public async Task Clients_of_another_listener_do_not_fill_that_of_the_nodes(int total, int ofAddress)
    {
        var options = new SocketServerOptions
        {
            MaxConnections = total,
            MaxConnectionsPerIp = ofAddress,
            Reserve = new ReserveOptions(Size: 2, ["NODES"], AreShared: false),
        };
        ListenerEndpoint[] endpoints =
            [new("PLAINTEXT", "127.0.0.1", 0, SecurityProtocol.Plaintext), new("NODES", "127.0.0.1", 0, SecurityProtocol.Plaintext)];
        await using var server = new TestServer(ScriptedProcessor.Echo, options, null, endpoints);
        using FrameClient client = await ServedAsync(server, "app");

        using FrameClient node = await FrameClient.ConnectAsync("127.0.0.1", server.Server.Endpoints[1].Port);
        await node.SendAsync([1]);

        Assert.Equal([1], await node.ReceiveAsync());
    }

    private static async Task<FrameClient> ServedAsync(TestServer server, string clientId)
    {
        FrameClient client = await server.ConnectAsync(TransportKind.Socket);
        await client.SendAsync(RequestOf(clientId));
        Assert.Equal(RequestOf(clientId), await client.ReceiveAsync());
        return client;
    }

    /// <summary>ApiVersions v0.</summary>
    private static byte[] RequestOf(string clientId) => [0, 18, 0, 0, 0, 0, 0, 0, 0, (byte)clientId.Length, .. Encoding.UTF8.GetBytes(clientId)];
}
