using Barnabas.Threading;
using Barnabas.ZooKeeper.Serving;
using Barnabas.ZooKeeper.Wire;

namespace Barnabas.ZooKeeper.Tests.Serving;

public sealed class HandshakeTests : Lab
{
    [Theory]
    [InlineData(true, 0, 37)]
    [InlineData(false, 0, 36)]
    [InlineData(false, 99, 36)]
    public async Task The_response_has_the_read_only_flag_only_if_the_request_had_it(bool hasFlag, long unknownSession, int responseBytes)
    {
        using FrameChannel channel = await OpenAsync(await StartAsync(Configure()));
        byte[] request = new ConnectRequest(0, 300_000, unknownSession, []).ToFrame();

        channel.Send(hasFlag ? request : request[..^1]);

        Assert.Equal(responseBytes, (await channel.ReceiveAsync(100)).Remaining);
    }

    [Fact]
    public async Task A_client_that_has_seen_a_later_zxid_is_dropped_and_keeps_its_session_until_the_server_has_caught_up()
    {
        ZooKeeperServer server = await StartAsync(Configure());
        TestSession owner = await ConnectAsync(server.Address);
        long zxid = (await owner.DoAsync(Operation.Create("/a"))).Zxid;
        Session session = owner.Client.Session;
        byte[] request = new ConnectRequest(zxid + 1, session.TimeoutMs, session.Id, session.Password).ToFrame();

        using FrameChannel early = await OpenAsync(server);
        early.Send(request);
        Assert.True(FrameChannel.IsLoss(await Assert.ThrowsAnyAsync<Exception>(async () => await early.ReceiveAsync(100))));

        Assert.True((await owner.Client.SendAsync(Operation.Create("/b"))).IsOk);
        await owner.Client.AbandonAsync();
        using FrameChannel late = await OpenAsync(server);
        late.Send(request);
        Assert.Equal(session.Id, Session.Read(await late.ReceiveAsync(100)).Id);
    }

    [Fact]
    public async Task A_session_that_moves_loses_its_old_connection_and_keeps_its_znodes()
    {
        ZooKeeperServer server = await StartAsync(Configure());
        using FrameChannel old = await OpenAsync(server);
        old.Send(new ConnectRequest(0, 300_000, 0, []).ToFrame());
        var session = Session.Read(await old.ReceiveAsync(100));
        old.Send(OperationCodec.ToFrame(1, Operation.Create("/e", mode: CreateMode.Ephemeral)));
        await old.ReceiveAsync(1000);

        TestSession moved = await ConnectAsync(server.Address, options => options with { Resume = session });

        Assert.True(FrameChannel.IsLoss(await Assert.ThrowsAnyAsync<Exception>(() => old.ReceiveAsync(100).AsTask().WaitAsync(Patience))));
        Assert.Equal(session.Id, (await moved.DoAsync(Operation.Exists("/e"))).Stat.EphemeralOwner);
    }

    private static Task<FrameChannel> OpenAsync(ZooKeeperServer server) => FrameChannel.OpenAsync(Tcp.DialAsync, null, "127.0.0.1", server.Port, Threads.System, default);
}
