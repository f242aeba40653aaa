using System.Diagnostics;
using Barnabas.ZooKeeper.Tests;
using Barnabas.ZooKeeper.Wire;

namespace Barnabas.Servers.EndToEnd.Tests.ZooKeeper.Differential;

/// <summary>Run by hand: docs/design/zookeeper-server.md has the command.</summary>
public sealed class Measurements(ITestOutputHelper output) : ProcessLab
{
    [Theory(Explicit = true)]
    [InlineData(1)]
    [InlineData(3)]
    public async Task Start_memory_and_writes_beside_Apache(int servers)
    {
        ApacheKafka.Require(ApacheVersion);
        foreach (bool isApache in new[] { true, false, true, false })
        {
            ServerFiles[] files = servers == 1 ? [Configure("preAllocSize=65536")] : ConfigureEnsemble("preAllocSize=65536");
            var clock = Stopwatch.StartNew();
            // The heap and the collector are those of Apache Kafka's zookeeper-server-start.sh.
            string[] java = ["-Xms512m", "-Xmx512m", "-XX:+UseG1GC", "-XX:MaxGCPauseMillis=20", "-cp", $"{ApacheKafka.Libraries(ApacheVersion)}/*", ApacheServer];
            ChildProcess[] processes = [.. files.Select(server => isApache ? Own(new ChildProcess("java", [.. java, server.Configuration])) : Spawn(server))];
            await Task.WhenAll(files.Select(server => server.ServesAsync()));
            string idle = $"start {clock.ElapsedMilliseconds} ms, idle {Megabytes(processes[0])} MB";
            TestSession session = await ConnectAsync(files[servers == 1 ? 0 : (await LeaderAsync(files) + 1) % servers].Address);
            await RateAsync(session, 100, seconds: 8);
            string rates = $"{await RateAsync(session, 1, seconds: 2)} writes/s one by one, {await RateAsync(session, 100, seconds: 3)} with 100 under way";
            output.WriteLine($"{servers} of {(isApache ? "Apache" : "ours")}: {idle}, {rates}, then {Megabytes(processes[0])} MB");
            await Task.WhenAll(processes.Select(process => process.DisposeAsync().AsTask()).Append(session.DisposeAsync().AsTask()));
        }
    }

    private static long Megabytes(ChildProcess server) => Process.GetProcessById(server.Id).WorkingSet64 >> 20;

    private static async Task<int> RateAsync(TestSession session, int underWay, int seconds)
    {
        (var clock, int writes) = (Stopwatch.StartNew(), 0);
        await Task.Run(() => Task.WhenAll(Enumerable.Range(0, underWay).Select(async _ =>
        {
            for (; clock.Elapsed.TotalSeconds < seconds; Interlocked.Increment(ref writes))
            {
                Assert.True((await session.Client.SendAsync(Operation.SetData("/", new byte[100]))).IsOk);
            }
        })));
        return (int)(writes / clock.Elapsed.TotalSeconds);
    }
}
