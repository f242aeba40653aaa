using System.Net;
using System.Threading.Channels;
using Barnabas.Network.Transports;
using Barnabas.ZooKeeper.Serving;
using Barnabas.ZooKeeper.Tree;
using Barnabas.ZooKeeper.Wire;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.ZooKeeper.Tests.Serving;

/// <summary>An exception that nobody expected costs one connection, and neither the session nor the server.</summary>
public sealed class UnexpectedFailureTests : Lab
{
    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(30);

    [Fact]
    public async Task A_session_outlasts_an_event_handler_that_throws()
    {
        await using var server = await ZooKeeperServer.StartAsync(new(NewPath()));
        var session = new TestSession(server.Address, options => options with { OnEvent = _ => throw new InvalidOperationException("A defect.") });

        Assert.True(await session.Client.Connected.WaitAsync(Bound));
        await session.DoAsync(Operation.Exists("/", watch: true));
        await session.DoAsync(Operation.SetData("/", [1]));
        Assert.Equal(KeeperState.SyncConnected, session.Client.State);
        await session.DisposeAsync();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_client_connects_again_after_a_defect_in_dialling_or_sending(bool dials)
    {
        await using var server = await ZooKeeperServer.StartAsync(new(NewPath()));
        int attempts = 0;
        await using var session = new TestSession(server.Address, options => options with
        {
            Dial = async (host, port, cancellation) => ++attempts > 1 ? await Tcp.DialAsync(host, port, cancellation)
                : dials ? new BadlySending(await Tcp.DialAsync(host, port, cancellation))
                : throw new InvalidOperationException("A defect."),
        });

        Assert.True(await session.Client.Connected.WaitAsync(Bound));
        Assert.Contains("A defect.", session.Client.LastFailure);
    }

    [Fact]
    public async Task A_failure_to_respond_closes_the_connection_and_does_not_reach_the_loop_of_the_server()
    {
        var commands = Channel.CreateUnbounded<Command>();
        await using var service = new ClientService(new(), new(null, TimeProvider.System), TimeProvider.System, NullLogger.Instance)
        {
            Submit = command => commands.Writer.TryWrite(command),
            Mode = "standalone",
        };
        service.Bind("clientPort");
        service.Start();
        await using var session = new TestSession($"127.0.0.1:{service.Endpoints[0].Port}", options => options);
        Command open = await commands.Reader.ReadAsync().AsTask().WaitAsync(Bound);

        lock (service.Gate)
        {
            service.Complete(open, Reply.Ok, []);

            // No request waits for this outcome.
            service.Complete(open with { Kind = CommandKind.Request }, Reply.Ok, []);
            Assert.Empty(service.Connections);
        }
    }

    private sealed class BadlySending(Transport inner) : Transport
    {
        public override EndPoint? LocalEndPoint => inner.LocalEndPoint;

        public override EndPoint? RemoteEndPoint => inner.RemoteEndPoint;

        public override ValueTask<int> ReceiveAsync(Memory<byte> destination) => inner.ReceiveAsync(destination);

        public override ValueTask SendAsync(ReadOnlyMemory<byte> bytes, bool more) => throw new InvalidOperationException("A defect.");

        public override void Dispose() => inner.Dispose();
    }
}
