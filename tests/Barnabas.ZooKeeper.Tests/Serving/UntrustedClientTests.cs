using Barnabas.Memory;
using Barnabas.Threading;
using Barnabas.ZooKeeper.Serving;
using Barnabas.ZooKeeper.Wire;

namespace Barnabas.ZooKeeper.Tests.Serving;

public sealed class UntrustedClientTests : Lab
{
    private static readonly Operation Ping = new(OpCode.Ping);

    private readonly MemoryBudget _budget = new(256 << 20, Threads.System, TimeProvider.System);

    [Fact]
    public async Task A_renewed_watch_reports_a_change_only_once_its_client_may_read_the_znode()
    {
        ZooKeeperServer server = await StartAsync();
        using FrameChannel owner = await OpenAsync(server);
        using FrameChannel other = await OpenAsync(server);
        var login = Operation.AddAuth("digest", "owner:secret");
        await AskAsync(owner, login);
        await AskAsync(owner, Operation.Create("/private", acls: [Acl.Open[0] with { Identity = new("auth", "") }]));
        var renewal = new Operation(OpCode.SetWatches)
        {
            Watches = [("/private", WatchKinds.Data), ("/private", WatchKinds.Existence), ("/private", WatchKinds.Children)],
        };

        Assert.Equal(0, await AskAsync(other, renewal));
        Assert.Equal(0, await AskAsync(other, Operation.AddAuth("digest", "owner:guess")) + await AskAsync(other, Ping));
        Assert.Equal(3, await AskAsync(other, login) + await AskAsync(other, Ping));
    }

    [Fact]
    public async Task Unread_replies_of_all_connections_share_the_budget_and_return_it()
    {
        ZooKeeperServer server = await StartAsync();
        using FrameChannel ordinary = await OpenAsync(server);
        using FrameChannel stalled = await OpenAsync(server);
        using FrameChannel refused = await OpenAsync(server);
        await AskAsync(ordinary, Operation.Create("/large", new byte[500_000]));
        var read = new Operation(OpCode.MultiRead) { Parts = [.. Enumerable.Repeat(Operation.GetData("/large"), 50)] };

        stalled.Send(OperationCodec.ToFrame(1, read));
        await stalled.PeekLengthAsync();

        await AssertDroppedAsync(refused, read);
        await AskAsync(ordinary, Operation.GetData("/large"));
        stalled.Dispose();
        await Wait.UntilAsync(() => Task.FromResult(_budget.Holdings() is []));
    }

    [Fact]
    public async Task Without_room_pings_pass_large_requests_wait_and_watches_are_refused()
    {
        ZooKeeperServer server = await StartAsync();
        using FrameChannel writer = await OpenAsync(server);
        using FrameChannel watcher = await OpenAsync(server);
        using MemoryLease all = _budget.Open("others", MemoryUse.ZooKeeper);
        all.ForceGrow(_budget.Limit);
        _budget.Open("others", MemoryUse.Watches).ForceGrow(2 * _budget.Limit);

        await AskAsync(writer, Ping);
        var watches = Enumerable.Range(0, 100).Select(number => ($"/{number}", WatchKinds.Existence));
        await AssertDroppedAsync(watcher, new Operation(OpCode.SetWatches) { Watches = [.. watches] });
        Task written = AskAsync(writer, Operation.Create("/large", new byte[100_000]));
        await Wait.UntilAsync(() => Task.FromResult(_budget.Waits == 1));
        Assert.False(written.IsCompleted);
        all.Dispose();
        await written;
    }

    [Fact]
    public async Task A_read_waits_for_room_for_its_reply()
    {
        using FrameChannel reader = await OpenAsync(await StartAsync());
        await AskAsync(reader, Operation.Create("/large", new byte[100_000]));
        using MemoryLease all = _budget.Open("others", MemoryUse.ZooKeeper);
        all.ForceGrow(_budget.Limit);

        Task read = AskAsync(reader, Operation.GetData("/large"));
        await Wait.UntilAsync(() => Task.FromResult(_budget.Waits > 0 || read.IsCompleted));
        all.Dispose();
        await read;
    }

    private static async Task AssertDroppedAsync(FrameChannel channel, Operation operation)
    {
        channel.Send(OperationCodec.ToFrame(1, operation));
        Assert.True(FrameChannel.IsLoss(await Assert.ThrowsAnyAsync<Exception>(async () => await channel.PeekLengthAsync())));
    }

    /// <summary>Requires success, and returns the number of events before the reply.</summary>
    private static async Task<int> AskAsync(FrameChannel channel, Operation operation)
    {
        channel.Send(OperationCodec.ToFrame(1, operation));
        for (int events = 0; ; events++)
        {
            JuteReader frame = await channel.ReceiveAsync(1 << 20);
            if (frame.Int() == 1)
            {
                frame.Long();
                Assert.Equal(KeeperError.Ok, (KeeperError)frame.Int());
                return events;
            }
        }
    }

    private static async Task<FrameChannel> OpenAsync(ZooKeeperServer server)
    {
        FrameChannel channel = await FrameChannel.OpenAsync(Tcp.DialAsync, null, "127.0.0.1", server.Port, Threads.System, default);
        channel.Send(new ConnectRequest(0, 300_000, 0, []).ToFrame());
        await channel.ReceiveAsync(100);
        return channel;
    }

    private async Task<ZooKeeperServer> StartAsync()
    {
        var serving = new ServingOptions { Memory = _budget, MaxSessionTimeoutMs = 300_000 };
        return Own(await ZooKeeperServer.StartAsync(new ZooKeeperServerOptions(NewPath()) { Serving = serving }));
    }
}
