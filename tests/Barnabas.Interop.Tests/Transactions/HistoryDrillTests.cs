using System.Diagnostics;
using System.Text.Json;

namespace Barnabas.Interop.Tests.Transactions;

/// <summary>
/// Three nodes back up to SeaweedFS with the default interval. A bad deployment overwrites a compacted topic, and is undone with
/// the commands of docs/operate/undo.md. Then all disks are lost.
/// </summary>
public sealed class HistoryDrillTests(ITestOutputHelper output)
{
    private const int Partitions = CrashingCluster.Partitions;
    private const int Keys = 20;

    private static readonly TimeSpan MaxLoss = TimeSpan.FromMinutes(2);

    private readonly Stopwatch _clock = Stopwatch.StartNew();

    /// <summary>When each tick, which is one record in every partition, was acknowledged.</summary>
    private readonly List<TimeSpan> _ticks = [];

    [Fact]
    public async Task A_bad_deployment_is_undone_and_lost_disks_cost_at_most_two_minutes()
    {
        Storm.Require();
        await using var store = new SeaweedFs();
        await store.StartAsync();
        await using CrashingCluster cluster = new(3, output, BrokerKind.Barnabas,
            [.. store.BrokerSettings("history"), ("log.cleaner.backoff.ms", "500"), ("broker.session.timeout.ms", "30000")]);
        await cluster.StartAsync("ticks");
        await RunAsync(cluster, "topics --create --topic prices --partitions 1 --replication-factor 3 "
            + "--config cleanup.policy=compact --config segment.ms=100 --config min.cleanable.dirty.ratio=0");
        await DeployAsync(cluster, "good");
        await TickUntilSavedAsync(cluster);

        DateTimeOffset deployedAt = TimeProvider.System.GetUtcNow();
        await cluster.UntilAsync("compaction has removed the good prices", async () =>
        {
            await DeployAsync(cluster, "bad");
            return !(await ReadAsync(cluster, "prices", 1)).Contains("good");
        });
        await TickUntilSavedAsync(cluster);

        output.WriteLine(await RestoreAsync(cluster.Nodes[0], "--list"));
        await RunAsync(cluster, "topics --delete --topic prices");
        output.WriteLine(await RestoreAsync(cluster.Nodes[0], $"--topic prices --at {deployedAt:O} --bootstrap-server {cluster.Bootstrap}"));
        Assert.Equal(Enumerable.Repeat("good", Keys), await ReadAsync(cluster, "prices", 1));
        await TickUntilSavedAsync(cluster);

        TimeSpan savedAt = _clock.Elapsed;
        await TickUntilAsync(cluster, "the next point is almost due", () => Task.FromResult(_clock.Elapsed > savedAt + (MaxLoss / 3)));
        TimeSpan lostAt = _clock.Elapsed;
        await LoseAndRestoreAsync(cluster);

        int restored = (await ReadAsync(cluster, "ticks", Partitions)).Length / Partitions;
        TimeSpan loss = lostAt - _ticks[restored - 1];
        output.WriteLine($"{restored} of {_ticks.Count} ticks came back, and the last {loss.TotalSeconds:0} s are lost.");
        Assert.InRange(loss, TimeSpan.Zero, MaxLoss);
        Assert.Equal(Enumerable.Repeat("good", Keys), await ReadAsync(cluster, "prices", 1));
    }

    private static async Task LoseAndRestoreAsync(CrashingCluster cluster)
    {
        await Task.WhenAll(cluster.Nodes.Select(static node => node.KillAsync()));
        foreach (BrokerProcess node in cluster.Nodes)
        {
            Directory.Delete(node.DataDirectory, recursive: true);
        }

        await Task.WhenAll(cluster.Nodes.Select(static node => RestoreAsync(node, "--cluster-id tUhPDcXgTYqq51kyxS8Cjg --force")));
        await cluster.StartRestoredAsync();
    }

    private static async Task RunAsync(CrashingCluster cluster, string command, string? input = null) => (await Tool.RunAsync(
        BrokerProcess.Executable(), [.. command.Split(' '), "--bootstrap-server", cluster.Bootstrap], input, bound: CrashingCluster.Patience)).Succeeded();

    private static async Task<string> RestoreAsync(BrokerProcess node, string flags) => (await Tool.RunAsync(
        BrokerProcess.Executable(), ["restore", "--config", node.WriteConfiguration(), .. flags.Split(' ')], bound: CrashingCluster.Patience)).Succeeded().Out;

    private static Task DeployAsync(CrashingCluster cluster, string price) => RunAsync(
        cluster,
        "console-producer --topic prices --reader-property parse.key=true",
        string.Concat(Enumerable.Range(0, Keys).Select(key => $"{key}\t{price}\n")));

    private static async Task<string[]> ReadAsync(CrashingCluster cluster, string topic, int partitions)
    {
        await using CommittedReader reader = new(cluster.Bootstrap, topic, partitions);
        return [.. (await reader.FinishAsync()).Select(static record => record.Value)];
    }

    /// <summary>Once there is a point, none may be older than the bound.</summary>
    private Task TickUntilSavedAsync(CrashingCluster cluster)
    {
        DateTimeOffset since = TimeProvider.System.GetUtcNow();
        return TickUntilAsync(cluster, "a new restore point", async () =>
        {
            DateTimeOffset now = TimeProvider.System.GetUtcNow();
            string[] dryRun = ["restore", "--config", cluster.Nodes[0].WriteConfiguration(), "--dry-run", "--output", "json"];
            ToolResult result = await Tool.RunAsync(BrokerProcess.Executable(), dryRun, bound: CrashingCluster.Patience);
            if (result.ExitCode != 0 || !JsonElement.Parse(result.Out)[0].GetProperty("consistent").GetBoolean())
            {
                return false;
            }

            var savedAt = DateTimeOffset.FromUnixTimeMilliseconds(JsonElement.Parse(result.Out)[0].GetProperty("backupTime").GetInt64());
            Assert.True(now - savedAt <= MaxLoss, $"The newest restore point is {now - savedAt} old.");
            return savedAt > since;
        });
    }

    private Task TickUntilAsync(CrashingCluster cluster, string what, Func<Task<bool>> isReached) =>
        Poll.UntilAsync(what, CrashingCluster.Patience, async () =>
        {
            await cluster.WriteAsync("ticks", _ticks.Count * Partitions, Partitions, static number => $"{number}");
            _ticks.Add(_clock.Elapsed);
            return await isReached();
        }, everyMilliseconds: 8000);
}
