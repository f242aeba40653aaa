using Barnabas.ZooKeeper.Tests;
using Barnabas.ZooKeeper.Wire;

namespace Barnabas.Servers.EndToEnd.Tests.ZooKeeper.Differential;

public sealed class ApacheEnsembleTests : ProcessLab
{
    [Fact]
    public async Task Client_and_shell_outlive_the_leader_of_Apache_and_our_ensemble_imports_the_newest_of_its_copies()
    {
        ServerFiles[] files = ConfigureEnsemble();
        ChildProcess[] apache = [.. files.Select(server => SpawnApache(server))];
        await Task.WhenAll(files.Select(server => server.ServesAsync()));
        int leader = await LeaderAsync(files);
        TestSession root = await ConnectAsync(AddressOf(files));
        await root.DoAsync(Operation.Create("/kafka"));
        TestSession session = await ConnectAsync(AddressOf([files[leader], .. files]) + "/kafka");
        await session.DoAsync(Operation.Create("/alive", mode: CreateMode.Ephemeral));
        await session.AskAsync(Operation.Exists("/late", watch: true));

        await apache[leader].DisposeAsync();
        await root.DoAsync(Operation.Create("/kafka/late"));

        Assert.Equal("NodeCreated /late", await session.NextEventAsync());
        Assert.EndsWith("[alive, late]\n", (await ShellAsync([AddressOf(files) + "/kafka", "-waitforconnection", "ls", "/"])).Out);
        List<string> before = await root.DumpAsync();
        await Task.WhenAll(apache.Select(server => server.DisposeAsync().AsTask()));

        // The old leader, which lacks the last write, is part of the first majority.
        await StartAsync(files[leader]);
        await StartAsync(files[(leader + 1) % 3]);
        Assert.Equal(before, await root.DumpAsync());
        await StartAsync(files[(leader + 2) % 3]);
        foreach (ServerFiles server in files)
        {
            Assert.Equal(before, await (await ConnectAsync(server.Address)).DumpAsync());
        }

        Assert.Equal(["/alive"], (await session.DoAsync(new(OpCode.GetEphemerals))).Children);
        await RefusesDamageAndLaterWritesAsync(files[(leader + 1) % 3]);
    }

    private async Task RefusesDamageAndLaterWritesAsync(ServerFiles source)
    {
        (ServerFiles damaged, ServerFiles used) = (Configure(), Configure());
        await (await StartAsync(used)).DisposeAsync();
        foreach (string file in Directory.GetFiles(Path.Combine(source.Directory, "version-2")))
        {
            byte[] bytes = File.ReadAllBytes(file);
            Save(used);
            bytes[Math.Min(40, bytes.Length - 1)] ^= 0x40;
            Save(damaged);

            void Save(ServerFiles to) => File.WriteAllBytes(Path.Combine(Directory.CreateDirectory(Path.Combine(to.Directory, "version-2")).FullName, Path.GetFileName(file)), bytes);
        }

        Assert.Contains("Cannot import", (await Assert.ThrowsAsync<InvalidDataException>(() => StartAsync(damaged))).Message);
        Assert.Contains("after Barnabas had taken over", (await Assert.ThrowsAsync<InvalidDataException>(() => StartAsync(used))).Message);
    }
}
