using System.Text.Json;
using Barnabas.Cli.LocalClusters;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Topics;
using Barnabas.Tools.EndToEnd.Tests.Running;
using Barnabas.Tools.Tests.LocalClusters;
using Barnabas.Tools.Tests.Running;

namespace Barnabas.Tools.EndToEnd.Tests.LocalClusters;

/// <summary>The processes that <c>barnabas cluster</c> starts, stops and kills.</summary>
public sealed class LocalNodeTests : LocalClusterTestBase
{
    [Fact]
    public async Task Three_nodes_start_die_and_come_back()
    {
        int port = Ports.NextRow(9);
        try
        {
            string started = (await RunAsync($"start --first-port {port}")).Succeeded().Out;
            Assert.Contains("Nodes 1, 2, 3 started.", started);
            Assert.Contains($"localhost:{port},localhost:{port + 1},localhost:{port + 2}", started);
            Assert.Contains($"The console is at http://127.0.0.1:{port + 6} (also http://127.0.0.1:{port + 7}, ", started);
            Assert.Contains($"The schema registry is at http://127.0.0.1:{port + 6} (also http://127.0.0.1:{port + 7}, ", started);
            await using (var admin = new AdminClient(new AdminOptions { BootstrapServers = $"localhost:{port}" }))
            {
                (await admin.CreateTopicsAsync([new NewTopic("orders", 1, null)])).EnsureSuccess();
            }

            Assert.Contains("Nodes 1, 2, 3 of", (await RunAsync("delete")).Failed().Error);

            Assert.Contains("Node 1 is dead.", (await RunAsync("kill 1")).Succeeded().Out);
            Assert.Equal(["stopped", "runs", "runs"], StatesOf(await StatusAsync()).Select(static state => state.Split(',')[0]));
            await Until.ReachedAsync("the others miss a replica of orders", async () => (await StatusAsync()).GetProperty("topics").GetRawText().Contains("orders", StringComparison.Ordinal));
            Assert.Equal(1, (await RunAsync("status")).ExitCode);

            Assert.Contains("Node 1 started.", (await RunAsync("start 1")).Succeeded().Out);
            Assert.DoesNotContain("stopped", StatesOf(await StatusAsync()));
            (await RunAsync("status --wait 1m")).Succeeded();
            Assert.Contains("Node 2 stopped.", (await RunAsync("stop 2")).Succeeded().Out);
            await RunAsync("kill 1");
            Assert.StartsWith("There is no controller: 2 of 3 nodes must be running, but only 1 is.", (await RunAsync("status")).Failed().Out);
            (await RunAsync("status --wait 1ms")).Failed();
        }
        finally
        {
            foreach (int id in (int[])[1, 2, 3])
            {
                await RunAsync($"kill {id}");
            }
        }

        (await RunAsync("delete")).Succeeded();
        Assert.False(Directory.Exists(Cluster));
    }

    /// <summary>After a restart of the machine, the number of a node's process can be that of any other.</summary>
    [Fact]
    public async Task Process_of_somebody_else_is_left_alone()
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "Windows has no sleep program to stand in for the other process.");
        var node = LocalCluster.Create(Cluster, nodes: 1, firstPort: 9092).Nodes[0];
        await using var other = RealTool.StartCommand("sleep", ["60"]);
        foreach (int id in (int[])[other.Id, Environment.ProcessId])
        {
            await File.WriteAllTextAsync(Path.Combine(node.DirectoryPath, "node.pid"), $"{id}\n");
            Assert.Equal(["stopped"], StatesOf(await StatusAsync()));
            Assert.Equal(2, (await RunAsync("status")).ExitCode);
            Assert.Contains("Node 1 was not running.", (await RunAsync("kill 1")).Succeeded().Out);
            Assert.Contains("Node 1: not running.", (await RunAsync("stop")).Succeeded().Out);
        }

        Assert.False(other.HasEnded);
    }

    /// <summary>Both have their data in <c>data</c> of a checkout.</summary>
    [Fact]
    public async Task Single_broker_starts_beside_a_cluster()
    {
        LocalCluster.Create(Cluster, nodes: 3, firstPort: 9092);
        await using var broker = RealTool.Start("server", "start", "--override", $"log.dirs={Home}", "--override", "listeners=PLAINTEXT://localhost:0");
        await broker.SeeAsync("Barnabas listens on");
        broker.Terminate();
        (await broker.EndAsync()).Succeeded();
    }

    [Fact]
    public async Task Node_that_cannot_start_says_why()
    {
        int port = Ports.NextRow(3);
        var node = LocalCluster.Create(Cluster, nodes: 1, port).Nodes[0];
        await File.AppendAllTextAsync(LocalNode.ConfigurationFileOf(node.DirectoryPath), "authorizer.class.name=org.example.Guard\n");
        string error = (await RunAsync("start")).Failed().Error;
        Assert.Contains("Node 1 did not start: barnabas: authorizer.class.name is org.example.Guard", error);
        Assert.Contains(node.Log, error);
    }

    private static string[] StatesOf(JsonElement status) => [.. status.GetProperty("nodes").EnumerateArray().Select(static node => node.GetProperty("state").GetString()!)];

    private async Task<JsonElement> StatusAsync() => JsonDocument.Parse((await RunAsync("status --output json")).Out).RootElement[0];
}
