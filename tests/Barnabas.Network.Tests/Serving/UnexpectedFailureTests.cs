using System.Net;
using Barnabas.Network.Serving;
using Barnabas.Network.Tests.Support;
using Barnabas.Network.Transports;
using Microsoft.Extensions.Time.Testing;

namespace Barnabas.Network.Tests.Serving;

/// <summary>An exception that nobody expected costs one connection, and neither the listener nor the process.</summary>
public sealed class UnexpectedFailureTests
{
    [Fact]
    public async Task Listener_goes_on_accepting_and_frees_the_place_of_the_connection()
    {
        int calls = 0;
        SocketServerOptions options = new()
        {
            MaxConnections = 1,
            Rates = new() { OfAddress = _ => Interlocked.Increment(ref calls) == 1 ? throw new InvalidOperationException("A defect.") : null },
        };
        await using var server = new TestServer(ScriptedProcessor.Echo, options);

        using FrameClient first = await server.ConnectAsync(TransportKind.Socket);
        await server.Log.LineAsync("could not accept a connection");
        Assert.Null(await first.ReceiveAsync());

        using FrameClient second = await server.ConnectAsync(TransportKind.Socket);
        await second.SendAsync([1]);
        Assert.Equal([1], await second.ReceiveAsync());
    }

    [Fact]
    public async Task Connection_that_cannot_be_disposed_is_closed_by_the_timer_all_the_same()
    {
        FakeTimeProvider time = new();
        await using var server = new TestServer(ScriptedProcessor.Echo, new() { ConnectionsMaxIdle = TimeSpan.FromSeconds(100) }, time);
        (InMemoryTransport client, InMemoryTransport end) = InMemoryTransport.CreatePair(FrameClient.Address(1), FrameClient.Address(0));
        using var _ = client;
        server.Server.Serve(server.Server.Endpoints[0], new BadlyClosing(end));

        // The callbacks of this clock run within the call, so their exceptions arrive here.
        for (int sweep = 0; sweep < 6; sweep++)
        {
            time.Advance(TimeSpan.FromSeconds(25));
        }

        await server.Log.LineAsync("A defect.");
        Assert.Equal(0, server.Server.ConnectionCount);
    }

    private sealed class BadlyClosing(Transport inner) : Transport
    {
        public override EndPoint? LocalEndPoint => inner.LocalEndPoint;

        public override EndPoint? RemoteEndPoint => inner.RemoteEndPoint;

        public override ValueTask<int> ReceiveAsync(Memory<byte> destination) => inner.ReceiveAsync(destination);

        public override ValueTask SendAsync(ReadOnlyMemory<byte> bytes, bool more) => inner.SendAsync(bytes, more);

        public override void Dispose()
        {
            inner.Dispose();
            throw new InvalidOperationException("A defect.");
        }
    }
}
