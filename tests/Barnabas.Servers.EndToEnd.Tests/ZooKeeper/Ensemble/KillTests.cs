using Barnabas.ZooKeeper.Tests;
using Barnabas.ZooKeeper.Tests.Ensemble;
using Barnabas.ZooKeeper.Wire;

namespace Barnabas.Servers.EndToEnd.Tests.ZooKeeper.Ensemble;

/// <summary><c>kill -9</c> loses nothing that was answered.</summary>
public sealed class KillTests : ProcessLab
{
    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task Killing_the_leader_under_load_loses_no_answered_write_session_or_watch(int servers)
    {
        ServerFiles[] files = servers == 1 ? [Configure("snapCount=300")] : ConfigureEnsemble("snapCount=300");
        ChildProcess[] processes = [.. files.Select(Spawn)];
        TestSession owner = await ConnectAsync(AddressOf(files));
        await owner.DoAsync(Operation.Create("/alive", mode: CreateMode.Ephemeral));
        await owner.AskAsync(Operation.Exists("/end", watch: true));
        var random = new Random(servers);
        using var stop = new CancellationTokenSource();
        int answered = 0;
        List<Task> writers = [];
        for (int first = 0; first < 3; first++)
        {
            TestSession writer = await ConnectAsync(AddressOf([.. files.Skip(first), .. files.Take(first)]));
            writers.Add(CheckedWrites.RunAsync(writer, $"/counter{first}", () => Interlocked.Increment(ref answered), stop.Token));
        }

        for (int round = 0; round < (Storm.IsOn ? 25 : 1); round++)
        {
            await ProgressAsync();
            int[] victims = servers == 1 || round % 5 == 4 ? [.. Enumerable.Range(0, servers)] : [await LeaderAsync(files)];
            await Task.WhenAll(victims.Select(victim => processes[victim].DisposeAsync().AsTask()));
            await (victims.Length < servers ? ProgressAsync() : Task.CompletedTask);
            Array.ForEach(victims, victim => processes[victim] = Spawn(files[victim]));
        }

        await ProgressAsync();
        stop.Cancel();
        await Task.WhenAll(writers);
        await owner.DoAsync(Operation.Create("/end"));
        Assert.Equal("NodeCreated /end", await owner.NextEventAsync());
        Assert.Equal(owner.Client.Session.Id, (await owner.DoAsync(Operation.Exists("/alive"))).Stat.EphemeralOwner);
        foreach (ServerFiles server in files)
        {
            Assert.Equal(await owner.DumpAsync(), await (await ConnectAsync(server.Address)).DumpAsync());
        }

        Task ProgressAsync()
        {
            int goal = answered + random.Next(100, 500);
            return UntilAsync(() => Task.FromResult(answered >= goal || writers.Any(writer => writer.IsCompleted)));
        }
    }
}
