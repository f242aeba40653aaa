using Barnabas.ZooKeeper.Serving;
using Barnabas.ZooKeeper.Sessions;
using Barnabas.ZooKeeper.Wire;

namespace Barnabas.ZooKeeper.Tests.Sessions;

public sealed class ClientTests : Lab
{
    [Fact]
    public async Task An_empty_multi_an_invalid_path_and_an_unknown_request_each_get_a_reply()
    {
        TestSession session = await ConnectAsync((await StartAsync(Configure())).Address);

        Assert.Empty((await session.DoAsync(Operation.Multi())).Parts);
        Assert.Equal(KeeperError.BadArguments, (await session.AskAsync(Operation.Multi(Operation.Create("/a/")))).Error);
        Assert.Equal(KeeperError.Unimplemented, (await session.AskAsync(new((OpCode)999))).Error);
    }

    [Fact]
    public async Task The_paths_of_a_multi_and_of_its_reply_are_relative_to_the_chroot()
    {
        string address = (await StartAsync(Configure())).Address;
        TestSession outside = await ConnectAsync(address);
        await outside.DoAsync(Operation.Create("/app"));
        TestSession inside = await ConnectAsync(address + "/app");

        Reply reply = await inside.DoAsync(Operation.Multi(Operation.Create("/a"), Operation.Create("/", mode: CreateMode.PersistentSequential)));

        Assert.Equal(["/a", "/0000000001"], reply.Parts.Select(part => part.Path));
        Assert.Equal(["0000000001", "a"], (await outside.DoAsync(Operation.GetChildren("/app"))).Children);
    }

    [Fact]
    public void A_chroot_is_removed_only_as_a_whole_name() =>
        Assert.Equal("/zookeeper/config", ConnectString.Parse("localhost/zoo").ToClient("/zookeeper/config"));

    [Fact]
    public async Task After_a_long_outage_a_client_expires_its_session_itself_or_resumes_it_as_it_was_told()
    {
        ServerFiles files = Configure();
        ZooKeeperServer server = await StartAsync(files);
        var clock = new ShiftedTime();
        TestSession expiring = await ConnectAsync(files.Address, options => options with { Time = clock, ExpiresWhenUnreachable = true });
        TestSession waiting = await ConnectAsync(files.Address, options => options with { Time = clock });
        await waiting.DoAsync(Operation.Create("/e", mode: CreateMode.Ephemeral));
        await server.DisposeAsync();
        await FailsToConnectAsync(expiring);

        clock.Skip(seconds: 600);

        Assert.Equal(KeeperState.Expired, await expiring.Client.Ended.WaitAsync(Patience));
        await FailsToConnectAsync(waiting);
        await StartAsync(files);
        Assert.Equal(waiting.Client.Session.Id, (await waiting.DoAsync(Operation.Exists("/e"))).Stat.EphemeralOwner);

        // The first request may fail with the old connection.
        static async Task FailsToConnectAsync(TestSession session)
        {
            Assert.Equal(KeeperError.ConnectionLoss, (await session.Client.SendAsync(Operation.Exists("/"))).Error);
            Assert.Equal(KeeperError.ConnectionLoss, (await session.Client.SendAsync(Operation.Exists("/"))).Error);
        }
    }
}
