using Barnabas.ZooKeeper.Serving;
using Barnabas.ZooKeeper.Tests;
using Barnabas.ZooKeeper.Wire;

namespace Barnabas.Servers.EndToEnd.Tests.ZooKeeper.Ensemble;

/// <summary>Starts no process, but writes 300 MB on each server, which is too much for the first tier.</summary>
public sealed class LargeLogTests : Lab
{
    [Fact]
    public async Task The_log_stays_bounded_and_a_server_that_missed_its_start_catches_up()
    {
        Storm.Require();
        ServerFiles[] files = ConfigureEnsemble("znode.container.checkIntervalMs=100");
        ZooKeeperServer[] servers = await Task.WhenAll(files.Select(server => StartAsync(server)));
        await files[2].ServesAsync();
        await servers[2].DisposeAsync();
        TestSession session = await ConnectAsync(files[0].Address);
        for (int write = 0; write < 300; write++)
        {
            await session.DoAsync(Operation.SetData("/", new byte[1_000_000]));
        }

        await servers[1].DisposeAsync();
        foreach (ServerFiles server in files[1..])
        {
            await StartAsync(server);
            Assert.Equal(await session.DumpAsync(), await (await ConnectAsync(server.Address)).DumpAsync());
        }

        IEnumerable<FileInfo> segments = new DirectoryInfo(files[0].Directory).EnumerateFiles("*.log*", SearchOption.AllDirectories);
        await UntilAsync(() => Task.FromResult(segments.Sum(file => file.Exists ? file.Length : 0) < 150 << 20));
    }
}
