using Barnabas.Threading;
using Barnabas.ZooKeeper.Serving;
using Barnabas.ZooKeeper.Wire;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.ZooKeeper.Tests.Serving;

public sealed class ServerTests : Lab
{
    [Fact]
    public async Task An_expired_session_loses_its_znodes_and_its_client_is_told()
    {
        await using var server = await ZooKeeperServer.StartAsync(new(NewPath()));
        TestSession session = await ConnectAsync(server.Address);
        await session.DoAsync(Operation.Create("/e", mode: CreateMode.Ephemeral));

        await server.ExpireAsync(session.Client.Session.Id);

        Assert.Equal(KeeperError.NoNode, (await (await ConnectAsync(server.Address)).AskAsync(Operation.Exists("/e"))).Error);
        Assert.Equal(KeeperError.SessionExpired, (await session.AskAsync(Operation.Exists("/"))).Error);
    }

    [Fact]
    public async Task A_step_of_the_wall_clock_neither_ends_nor_extends_a_session()
    {
        SteppedWallClock clock = new(TimeProvider.System);
        await using var server = await ZooKeeperServer.StartAsync(new(NewPath()) { Time = clock, Serving = new() { TickMs = 50, MaxSessionTimeoutMs = 600_000 } });
        TestSession lasting = await ConnectAsync(server.Address, options => options with { Time = clock });

        foreach (int hours in (int[])[1, -2])
        {
            // The expiry of another session shows that the server has looked at all of them since the step.
            TestSession silent = await ConnectAsync(server.Address, options => options with { SessionTimeout = TimeSpan.FromMilliseconds(500) });
            await silent.AskAsync(Operation.Create("/e", mode: CreateMode.Ephemeral));
            await silent.Client.AbandonAsync();
            await lasting.AskAsync(Operation.Exists("/"));
            clock.Step(TimeSpan.FromHours(hours));
            await UntilAsync(async () => (await lasting.AskAsync(Operation.Exists("/e"))).Error != KeeperError.Ok);
            await lasting.DoAsync(Operation.Sync());
        }
    }

    [Fact]
    public async Task A_wrong_password_neither_takes_a_session_nor_disturbs_it()
    {
        ZooKeeperServer server = await StartAsync(Configure());
        TestSession owner = await ConnectAsync(server.Address);
        TestSession other = await ConnectAsync(server.Address, options => options with { Resume = owner.Client.Session with { Password = new byte[16] } });

        Assert.Equal(KeeperState.Expired, await other.Client.Ended);
        Assert.True((await owner.Client.SendAsync(Operation.Create("/a"))).IsOk);
    }

    [Fact]
    public async Task Thousands_of_pipelined_requests_keep_their_order_and_their_watches_survive_a_reconnect()
    {
        TestSession session = await ConnectAsync((await StartAsync(Configure())).Address);
        string[] paths = [.. Enumerable.Range(0, 1500).Select(number => "/" + $"{number}".PadLeft(1000, '0'))];

        Reply[] replies = await Task.WhenAll(paths.SelectMany(path => new[] { Operation.Create(path), Operation.Exists("/"), Operation.Exists(path, watch: true) }).Select(session.Client.SendAsync));
        await session.CutAsync();
        session.Mend();
        await Task.WhenAll(paths.Select(path => session.DoAsync(Operation.Delete(path))));

        Assert.Equal(Enumerable.Range(2, paths.Length), replies.Chunk(3).Select(three => three[1].Stat.NumChildren));
        Assert.Equal(paths.Select(path => $"NodeDeleted {path}"), await session.EventsAsync());
        var check = new Operation(OpCode.CheckWatches) { Path = paths[0], Kinds = WatchKinds.All };
        Assert.Equal(KeeperError.NoWatcher, (await session.AskAsync(check)).Error);
        await session.AskAsync(Operation.Exists(paths[0], watch: true));
        await session.DoAsync(check);
    }

    [Fact]
    public async Task A_creation_within_a_multi_returns_the_stat_if_it_asks_for_it()
    {
        using FrameChannel channel = await FrameChannel.OpenAsync(
            Tcp.DialAsync, null, "127.0.0.1", (await StartAsync(Configure())).Port, Threads.System, default);
        channel.Send(new ConnectRequest(0, 300_000, 0, []).ToFrame());
        await channel.ReceiveAsync(100);

        // Our client never asks, so the frame is written by hand.
        JuteWriter multi = new JuteWriter().Int(1).Int((int)OpCode.Multi).Int((int)OpCode.Create2).Bool(false).Int(-1);
        channel.Send(OperationCodec.Write(multi, Operation.Create("/a", [1, 2, 3])).Int(-1).Bool(true).Int(-1).ToArray());

        JuteReader frame = await channel.ReceiveAsync(1000);
        (_, long zxid, _) = (frame.Int(), frame.Long(), frame.Int());
        Reply created = Assert.Single(ReplyCodec.Read(OpCode.Multi, frame).Parts);
        Assert.Equal(("/a", zxid, 3), (created.Path, created.Stat.Czxid, created.Stat.DataLength));
    }

    [Fact]
    public async Task Emptied_containers_and_znodes_past_their_ttl_are_deleted()
    {
        TestSession session = await ConnectAsync((await StartAsync(Configure("znode.container.checkIntervalMs=1"))).Address);
        await session.DoAsync(Operation.Multi(
            Operation.Create("/never-filled", mode: CreateMode.Container),
            Operation.Create("/young", mode: CreateMode.PersistentWithTtl) with { TtlMs = 1_000_000 },
            Operation.Create("/box", mode: CreateMode.Container),
            Operation.Create("/box/old", mode: CreateMode.PersistentWithTtl) with { TtlMs = 1 }));

        await UntilAsync(async () => !(await session.AskAsync(Operation.Exists("/box"))).IsOk);

        Assert.Equal(["never-filled", "young", "zookeeper"], (await session.DoAsync(Operation.GetChildren("/"))).Children);
    }

    [Theory]
    [InlineData("ruok", "^imok$")]
    [InlineData("stat", @"(?s)^Zookeeper version: 3\.8.*Clients:\n /127.*Zxid: 0x2\nMode: standalone\nNode count: 6\n$")]
    [InlineData("mntr", "zk_watch_count\t1\nzk_ephemerals_count\t1\n")]
    [InlineData("dump", @"Sessions with Ephemerals \(1\):\n0x\w+:\n\t/e\n")]
    [InlineData("wchp", @"^/e\n\t0x\w+\n")]
    [InlineData("conf", "tickTime=500\n")]
    [InlineData("envi", "^envi is not executed because it is not in the whitelist")]
    public async Task A_four_letter_word_reports_the_state(string word, string expected)
    {
        ServerFiles files = Configure("4lw.commands.whitelist=ruok, stat, mntr, dump, wchp, conf");
        TestSession session = await ConnectAsync((await StartAsync(files)).Address);
        await session.DoAsync(Operation.Create("/e", mode: CreateMode.Ephemeral));
        await session.DoAsync(Operation.Exists("/e", watch: true));

        Assert.Matches(expected, await files.AskAsync(word));
    }

    [Fact]
    public async Task Damaged_and_oversized_requests_cost_only_their_connection()
    {
        ServerFiles files = Configure("skipACL=yes");
        ZooKeeperServer server = await StartAsync(files);
        TestSession session = await ConnectAsync(server.Address);
        var random = new Random(1);
        var operations = new RandomOperations(random);
        for (int round = 0; round < Tier.Choose(50, 200, 5000); round++)
        {
            using FrameChannel channel = await FrameChannel.OpenAsync(Tcp.DialAsync, null, "127.0.0.1", files.Port, Threads.System, default);
            byte[] frame = OperationCodec.ToFrame(1, operations.Next());
            frame[random.Next(frame.Length)] = (byte)random.Next(256);
            channel.Send(new ConnectRequest(0, 300_000, 0, []).ToFrame().AsSpan(..^1));
            await channel.ReceiveAsync(100);
            channel.Send(frame);
            Assert.True(await Record.ExceptionAsync(() => channel.ReceiveAsync(1 << 20).AsTask().WaitAsync(Patience)) is not { } failure || FrameChannel.IsLoss(failure));
        }

        Assert.Equal(KeeperError.ConnectionLoss, (await session.Client.SendAsync(Operation.Create("/large", new byte[1 << 20]))).Error);
        List<string> before = await session.DumpAsync();
        await server.DisposeAsync();
        await StartAsync(files);
        Assert.Equal(before, await session.DumpAsync());
    }

    [Fact]
    public async Task A_small_request_makes_neither_a_huge_acl_nor_a_huge_reply()
    {
        TestSession session = await ConnectAsync((await StartAsync(Configure())).Address);
        await session.DoAsync(Operation.AddAuth("digest", new string('u', 10_000) + ":password"));
        await session.DoAsync(Operation.SetData("/", new byte[1_000_000]));

        Reply created = await session.AskAsync(Operation.Multi([.. Enumerable.Repeat(Operation.Create("/", null, CreateMode.PersistentSequential, Acl.CreatorOnly), 200)]));
        Reply read = await session.Client.SendAsync(new(OpCode.MultiRead) { Parts = [.. Enumerable.Repeat(Operation.GetData("/"), 10_000)] });

        Assert.Equal((KeeperError.InvalidAcl, KeeperError.ConnectionLoss), (created.Error, read.Error));
    }

    [Fact]
    public async Task A_port_or_a_directory_in_use_and_a_missing_log_are_refused()
    {
        ServerFiles files = Configure();
        ZooKeeperServer first = await StartAsync(files);
        Assert.Contains("change clientPort", (await Assert.ThrowsAsync<IOException>(() => StartAsync(files))).Message);
        Assert.Contains("Another server uses", (await Assert.ThrowsAsync<IOException>(() => StartAsync(Configure($"dataDir={files.Directory}")))).Message);
        await first.DisposeAsync();
        files.Add($"dataLogDir={NewPath()}");
        Assert.Contains("check dataLogDir", (await Assert.ThrowsAsync<InvalidDataException>(() => StartAsync(files))).Message);
    }

    [Fact]
    public async Task New_and_existing_data_is_hidden_from_other_users()
    {
        string data = NewPath(), log = NewPath();
        ServerFiles files = Configure($"dataDir={data}", $"dataLogDir={log}");
        ZooKeeperServer first = await StartAsync(files);
        await ConnectAsync(first.Address);
        await first.DisposeAsync();
        Assert.Empty(Rights.GivenToOthers(data).Concat(Rights.GivenToOthers(log)));

        Rights.OpenToOthers(data);
        Rights.OpenToOthers(log);
        await StartAsync(files);

        Assert.Empty(Rights.ReadableByOthers(data).Concat(Rights.ReadableByOthers(log)));
    }

    [Fact]
    public async Task Swapped_directories_are_refused()
    {
        string data = NewPath(), log = NewPath();
        ZooKeeperServer first = await StartAsync(Configure($"dataDir={data}", $"dataLogDir={log}"));
        await ConnectAsync(first.Address);
        await first.DisposeAsync();

        var refusal = await Assert.ThrowsAsync<InvalidDataException>(() => StartAsync(Configure($"dataDir={log}", $"dataLogDir={data}")));

        Assert.Contains("swapped", refusal.Message);
    }

    [Fact]
    public async Task A_read_only_endpoint_shows_what_is_published_and_refuses_writes()
    {
        await using var endpoint = new ReadOnlyEndpoint(new(), TimeProvider.System, NullLogger.Instance);
        endpoint.Publish(10, [new("/brokers/ids/1", [1]), new("/brokers/topics/t/state", [2], 4)], []);
        endpoint.Start();
        TestSession session = await ConnectAsync($"127.0.0.1:{endpoint.Port}/brokers");
        Assert.Equal(4, (await session.DoAsync(Operation.GetData("/topics/t/state"))).Stat.Version);
        await session.DoAsync(Operation.AddWatch("/", recursive: true));
        await session.CutAsync();
        session.Mend();
        Assert.Equal(KeeperError.NotReadOnly, (await session.AskAsync(Operation.Multi(Operation.Delete("/ids/1")))).Error);

        endpoint.Publish(11, [new("/brokers/ids/1", [1]), new("/brokers/ids/2", [3])], ["/brokers/topics/t", "/none"]);

        Assert.Equal(["NodeDeleted /topics/t/state", "NodeDeleted /topics/t", "NodeCreated /ids/2"], await session.EventsAsync());
    }
}
