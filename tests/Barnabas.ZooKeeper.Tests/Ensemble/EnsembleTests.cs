using Barnabas.ZooKeeper.Configuration;
using Barnabas.ZooKeeper.Ensemble;
using Barnabas.ZooKeeper.Serving;
using Barnabas.ZooKeeper.Tree;
using Barnabas.ZooKeeper.Wire;

namespace Barnabas.ZooKeeper.Tests.Ensemble;

public sealed class EnsembleTests : Lab
{
    [Fact]
    public async Task A_leader_without_a_majority_answers_no_write_and_drops_its_clients()
    {
        ServerFiles[] files = ConfigureEnsemble("syncLimit=4");
        ZooKeeperServer[] servers = [await StartAsync(files[0]), await StartAsync(files[1])];
        int leader = await LeaderAsync(files);
        TestSession session = await ConnectAsync(files[leader].Address);

        await servers[1 - leader].DisposeAsync();

        Assert.Equal(KeeperError.ConnectionLoss, (await session.Client.SendAsync(Operation.Create("/a"))).Error);
        Assert.Equal(KeeperError.ConnectionLoss, (await session.Client.SendAsync(Operation.Exists("/"))).Error);
        await StartAsync(files[2]);
        await session.DoAsync(Operation.Create("/b"));
    }

    [Fact]
    public async Task A_follower_whose_last_batch_has_several_writes_rejoins()
    {
        ServerFiles[] files = ConfigureEnsemble();
        ZooKeeperServer[] servers = [await StartAsync(files[0]), await StartAsync(files[1]), await StartAsync(files[2])];
        int follower = (await LeaderAsync(files) + 1) % 3;
        TestSession writer = await ConnectAsync(files[follower].Address);
        await Task.WhenAll(Enumerable.Range(0, 50).Select(number => writer.DoAsync(Operation.Create($"/node{number}"))));

        await servers[follower].DisposeAsync();
        await StartAsync(files[follower]);

        TestSession reader = await ConnectAsync(files[follower].Address);
        Assert.Equal(KeeperError.NodeExists, (await reader.Client.SendAsync(Operation.Create("/node49"))).Error);
    }

    [Fact]
    public async Task An_observer_that_comes_late_gets_a_snapshot_and_keeps_its_sessions_alive()
    {
        ServerFiles[] files = ConfigureEnsemble("snapCount=2", $"server.3=127.0.0.1:{Ports.Next()}:{Ports.Next()}:observer");
        await StartAsync(files[0]);
        await StartAsync(files[1]);
        TestSession writer = await ConnectAsync(files[0].Address);
        await Task.WhenAll(Enumerable.Range(0, 5).Select(number => writer.DoAsync(Operation.Create($"/large{number}", new byte[500_000]))));

        ZooKeeperServer observer = await StartAsync(files[2]);
        TestSession idle = await ConnectAsync(files[2].Address, options => options with { SessionTimeout = TimeSpan.FromSeconds(8) });
        TestSession dead = await ConnectAsync(files[2].Address, options => options with { SessionTimeout = TimeSpan.FromSeconds(9) });
        await dead.DoAsync(Operation.Create("/dead", mode: CreateMode.Ephemeral));
        await idle.DoAsync(Operation.Exists("/dead", watch: true));
        await dead.CutAsync();

        Assert.Equal("NodeDeleted /dead", await idle.NextEventAsync());
        Assert.Equal(await writer.DumpAsync(), await idle.DumpAsync());
        Assert.Equal("observer", observer.Mode);
        dead.Mend();
        Assert.Equal(KeeperState.Expired, await dead.Client.Ended.WaitAsync(Patience));
    }

    [Fact]
    public async Task A_single_server_grows_by_one_server_at_a_time_and_not_faster()
    {
        ServerFiles[] files = ConfigureEnsemble();
        ZooKeeperServer[] running = [await StartWithAsync(files[0], 0)];
        TestSession session = await ConnectAsync(files[0].Address);
        await session.DoAsync(Operation.Create("/kept", mode: CreateMode.Ephemeral));
        await running[0].DisposeAsync();
        // A step that never had a leader does not count.
        await (await StartWithAsync(files[0], 2)).DisposeAsync();
        Assert.Contains("one server at a time", (await Assert.ThrowsAsync<InvalidDataException>(() => StartAsync(files[0]))).Message);

        for (int size = 2; size <= 3; size++)
        {
            running = await Task.WhenAll(files[..size].Select(server => StartWithAsync(server, size)));
            Assert.Equal(await session.DumpAsync(), await (await ConnectAsync(files[size - 1].Address)).DumpAsync());
            await session.DoAsync(Operation.Exists("/kept"));
            await Task.WhenAll(running.Select(server => server.DisposeAsync().AsTask()));
        }
    }

    [Fact]
    public async Task Servers_that_lost_their_disks_do_not_overwrite_the_last_copy_and_can_be_restored_from_it()
    {
        ServerFiles[] files = ConfigureEnsemble();
        string[] data = [.. files.Select(server => Path.Combine(server.Directory, "barnabas"))];
        ZooKeeperServer[] running = [await StartAsync(files[0]), await StartAsync(files[1])];
        await (await ConnectAsync(files[0].Address)).DoAsync(Operation.Create("/kept"));
        await Task.WhenAll(running.Select(server => server.DisposeAsync().AsTask()));
        Directory.Delete(data[1], recursive: true);
        running = [await StartAsync(files[1]), await StartAsync(files[2])];
        await Task.WhenAll(files[1].ServesAsync(), files[2].ServesAsync());

        ZooKeeperServerOptions options = ZooKeeperConfiguration.Read(files[0].Configuration, _ => null).Options;
        var links = new PeerLinks();
        ZooKeeperServer survivor = Own(await ZooKeeperServer.StartAsync(options with { Ensemble = options.Ensemble with { Dial = links.From(0) } }));
        await UntilAsync(() => Task.FromResult(links.Count > 10 || survivor.Mode is not null));

        Assert.Null(survivor.Mode);
        await Task.WhenAll(running.Append(survivor).Select(server => server.DisposeAsync().AsTask()));
        Directory.Delete(data[1], recursive: true);
        TemporaryDirectory.Copy(data[0], data[1]);
        await Task.WhenAll(StartAsync(files[0]), StartAsync(files[1]));
        await (await ConnectAsync(files[1].Address)).DoAsync(Operation.Exists("/kept"));
    }

    [Fact]
    public void A_write_from_a_connection_that_the_session_has_left_has_no_effect()
    {
        var machine = KeeperMachine.Empty();
        var open = new Command(CommandKind.Open, Origin: 1) { Caller = new(7, []), Data = new Session(1000, 7, [1]).ToFrame(), Operation = Operation.Create("/late") };
        machine.Apply(open);
        machine.Apply(open with { Kind = CommandKind.Resume, Origin = 2 });

        Assert.Equal(KeeperError.SessionMoved, machine.Apply(open with { Kind = CommandKind.Request }).Reply.Error);
        Assert.Equal(KeeperError.Ok, machine.Apply(open with { Kind = CommandKind.Request, Origin = 2 }).Reply.Error);
    }

    [Fact]
    public void A_pause_of_the_leader_expires_no_session()
    {
        var expiry = new SessionExpiry(tickMs: 1000);
        Session[] sessions = [new(2000, 7, [])];
        Assert.Empty(expiry.Check(0, sessions));
        Assert.Empty(expiry.Check(60_000, sessions));
        Assert.Equal(sessions, expiry.Check(61_000, sessions));
    }

    private async Task<ZooKeeperServer> StartWithAsync(ServerFiles server, int members)
    {
        ZooKeeperServerOptions options = ZooKeeperConfiguration.Read(server.Configuration, _ => null).Options;
        return Own(await ZooKeeperServer.StartAsync(options with { Ensemble = members == 0 ? new() : options.Ensemble with { Members = [.. options.Ensemble.Members.Take(members)] } }));
    }
}
