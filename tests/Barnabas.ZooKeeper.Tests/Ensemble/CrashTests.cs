using Barnabas.ZooKeeper.Configuration;
using Barnabas.ZooKeeper.Serving;
using Barnabas.ZooKeeper.Wire;

namespace Barnabas.ZooKeeper.Tests.Ensemble;

/// <summary>Nothing that was answered is lost.</summary>
public sealed class CrashTests : Lab
{
    [Fact]
    public async Task Cutting_servers_off_under_load_loses_no_answered_write()
    {
        ServerFiles[] files = ConfigureEnsemble("syncLimit=4", "snapCount=300");
        var links = new PeerLinks();
        using var stop = new CancellationTokenSource();
        ZooKeeperServerOptions[] options = [.. files.Select(server => ZooKeeperConfiguration.Read(server.Configuration, _ => null).Options)];
        await Task.WhenAll(options.Select(async own => Own(await ZooKeeperServer.StartAsync(own with { Ensemble = own.Ensemble with { Dial = links.From(own.Ensemble.Self!.Port) } }))));
        TestSession[] sessions = await Task.WhenAll(files.Select(server => ConnectAsync(server.Address)));
        int[] answered = new int[files.Length];
        Task[] writers = [.. sessions.Select((session, at) => CheckedWrites.RunAsync(session, $"/counter{at}", () => answered[at]++, stop.Token))];

        for (int round = 0; round < Tier.Choose(2, 2, 40); round++)
        {
            await ProgressAsync(without: -1);
            int victim = (await LeaderAsync(files) + (round % 2)) % files.Length;
            links.Isolate(options[victim].Ensemble.Self!.Port);
            await ProgressAsync(without: victim);
            links.Isolate(null);
        }

        stop.Cancel();
        await Task.WhenAll(writers);
        List<string>[] trees = await Task.WhenAll(sessions.Select(session => session.DumpAsync()));
        Assert.All(trees, tree => Assert.Equal(trees[0], tree));

        Task ProgressAsync(int without)
        {
            int[] before = [.. answered];
            return UntilAsync(() => Task.FromResult(answered.Index().All(now => now.Index == without || now.Item > before[now.Index] + 50 || writers[now.Index].IsCompleted)));
        }
    }

    [Fact]
    public async Task A_power_cut_at_any_change_of_the_disk_loses_no_answered_write()
    {
        for (int changes = 1; changes < Tier.Choose(90, 90, 300); changes += Tier.Choose(4, 1, 1))
        {
            var disk = new PowerCutDisk(TimeProvider.System) { ChangesLeft = changes };
            var options = new ZooKeeperServerOptions("/data") { Disk = disk, SnapshotRecords = 5, Serving = new() { Port = Ports.Next() } };
            int answered = 0;
            await Assert.ThrowsAnyAsync<Exception>(async () =>
            {
                await using var doomed = await ZooKeeperServer.StartAsync(options);
                await using var writer = new TestSession(doomed.Address, same => same);
                while ((await writer.Client.SendAsync(Operation.SetData("/", [], answered))).IsOk)
                {
                    answered++;
                }

                await doomed.Stopped;
            }).WaitAsync(Patience);

            await using var server = await ZooKeeperServer.StartAsync(options with { Disk = disk.AfterPowerCut(new(changes)) });
            await using var reader = new TestSession(server.Address, same => same);
            Assert.InRange((await reader.DoAsync(Operation.Exists("/"))).Stat.Version, answered, answered + 1);
            Assert.True(answered > 0 || changes < 80, "The power always failed before the first write.");
        }
    }
}
