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
}
