using Barnabas.ZooKeeper.Wire;

namespace Barnabas.ZooKeeper.Tests.Serving;

public sealed class WatchTests : Lab
{
    [Fact]
    public async Task A_reconnect_fires_exactly_the_watches_whose_change_was_missed_also_below_a_chroot()
    {
        string address = (await StartAsync(Configure())).Address;
        TestSession writer = await ConnectAsync(address);
        await writer.DoAsync(Operation.Multi(
            Operation.Create("/app"), Operation.Create("/app/same"), Operation.Create("/app/set"), Operation.Create("/app/gone")));
        TestSession watcher = await ConnectAsync(address + "/app");
        await Task.WhenAll(((string[])["/same", "/set", "/gone", "/new"]).Select(path => watcher.AskAsync(Operation.Exists(path, watch: true))));
        await Task.WhenAll(((string[])["/", "/same", "/gone"]).Select(path => watcher.DoAsync(Operation.GetChildren(path, watch: true))));

        await watcher.CutAsync();
        await writer.DoAsync(Operation.Multi(Operation.SetData("/app/set", []), Operation.Delete("/app/gone"), Operation.Create("/app/new")));
        watcher.Mend();

        Assert.Equal(["NodeChildrenChanged /", "NodeCreated /new", "NodeDataChanged /set", "NodeDeleted /gone"], (await watcher.EventsAsync()).Order());
        await watcher.DoAsync(Operation.Multi(Operation.SetData("/same", []), Operation.SetData("/set", [])));
        Assert.Equal(["NodeDataChanged /same"], await watcher.EventsAsync());
    }

    [Fact]
    public async Task Watches_of_different_kinds_on_one_path_fire_and_are_removed_independently()
    {
        TestSession session = await ConnectAsync((await StartAsync(Configure())).Address);
        await session.DoAsync(Operation.AddWatch("/", recursive: true));
        await session.DoAsync(Operation.GetChildren("/", watch: true));
        await session.DoAsync(Operation.Create("/a"));
        await session.DoAsync(Operation.Create("/b"));
        Assert.Equal(["NodeCreated /a", "NodeChildrenChanged /", "NodeCreated /b"], await session.EventsAsync());

        await session.DoAsync(Operation.GetData("/", watch: true));
        await session.DoAsync(new(OpCode.RemoveWatches) { Kinds = WatchKinds.Data | WatchKinds.Existence });
        await session.DoAsync(Operation.Delete("/a"));
        await session.DoAsync(Operation.GetData("/", watch: true));
        await session.DoAsync(new(OpCode.RemoveWatches) { Kinds = WatchKinds.Recursive });
        await session.DoAsync(Operation.Delete("/b"));
        await session.DoAsync(Operation.SetData("/", []));

        Assert.Equal(["DataWatchRemoved /", "NodeDeleted /a", "PersistentWatchRemoved /", "NodeDataChanged /"], await session.EventsAsync());
    }

    [Fact]
    public async Task A_recursive_watch_reports_only_znodes_that_its_client_may_read_even_after_a_reconnect()
    {
        string address = (await StartAsync(Configure())).Address;
        (TestSession owner, TestSession other) = (await ConnectAsync(address), await ConnectAsync(address));
        await owner.DoAsync(Operation.AddAuth("digest", "ann:secret"));
        await owner.DoAsync(Operation.AddAuth("digest", "bob:other"));
        await Task.WhenAll(owner.DoAsync(Operation.AddWatch("/", recursive: true)), other.DoAsync(Operation.AddWatch("/", recursive: true)));
        await owner.CutAsync();
        owner.Mend();

        await owner.DoAsync(Operation.Create("/own", acls: Acl.CreatorOnly));
        await owner.DoAsync(Operation.Create("/open"));

        Assert.Equal(["ann", "bob"], (await owner.DoAsync(Operation.GetAcl("/own"))).Acls.Select(acl => acl.Identity.User));
        Assert.Equal(["NodeCreated /own", "NodeCreated /open"], await owner.EventsAsync());
        Assert.Equal(["NodeCreated /open"], await other.EventsAsync());
    }

    [Fact]
    public async Task The_watches_of_an_expired_session_are_forgotten()
    {
        ServerFiles files = Configure("4lw.commands.whitelist=mntr");
        var server = await StartAsync(files);
        TestSession session = await ConnectAsync(server.Address);
        await session.DoAsync(Operation.Exists("/", watch: true));
        Assert.Contains("zk_watch_count\t1\n", await files.AskAsync("mntr"));

        await server.ExpireAsync(session.Client.Session.Id);

        Assert.Contains("zk_watch_count\t0\n", await files.AskAsync("mntr"));
    }
}
