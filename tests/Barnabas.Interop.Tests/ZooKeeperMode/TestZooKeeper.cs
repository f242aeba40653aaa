using System.Diagnostics;
using System.Text;
using System.Text.Json.Nodes;
using Barnabas.Threading;
using Barnabas.ZooKeeper.Serving;
using Barnabas.ZooKeeper.Sessions;
using Barnabas.ZooKeeper.Wire;

namespace Barnabas.Interop.Tests.ZooKeeperMode;

/// <summary>The original ZooKeeper as a process or ours in this one, and a client that looks at the cluster under <c>/kafka</c>. Owned by one test.</summary>
internal sealed class TestZooKeeper : IAsyncDisposable
{
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(120);

    private const int TickMs = 1000;

    private readonly string _directory = Directory.CreateTempSubdirectory("barnabas-zookeeper-").FullName;
    private readonly int _port = Ports.Next();
    private ZooKeeperServer? _ours;
    private Process? _original;
    private ZooKeeperClient _client = null!;

    public string Connect => $"127.0.0.1:{_port}/kafka";

    /// <summary>Of the brokers. Kafka's default, because Apache Kafka exits if a busy machine makes it miss a shorter one while it starts.</summary>
    public int SessionTimeoutMs { get; set; } = 18_000;

    public static async Task<TestZooKeeper> StartAsync(bool isOriginal)
    {
        ApacheKafka.Require("3.9");
        var server = new TestZooKeeper();
        if (isOriginal)
        {
            string file = Path.Combine(server._directory, "zoo.cfg");
            await File.WriteAllTextAsync(file, $"dataDir={server._directory}\nclientPort={server._port}\nclientPortAddress=127.0.0.1\ntickTime={TickMs}\nadmin.enableServer=false\n");
            server._original = Process.Start(Tool.Describe("java", await JavaCommand.DescribeAsync("3.9", "128m", "org.apache.zookeeper.server.ZooKeeperServerMain", file), null))!;
            server._original.BeginOutputReadLine();
            server._original.BeginErrorReadLine();
        }
        else
        {
            server._ours = await ZooKeeperServer.StartAsync(new(server._directory) { Serving = new() { Port = server._port, TickMs = TickMs } });
        }

        server._client = new(new(ConnectString.Parse(server.Connect)) { Threads = Threads.System });
        await server._client.Connected.WaitAsync(Patience);
        return server;
    }

    /// <summary>Gives the cluster its id before the first broker would make one up.</summary>
    public async Task FoundAsync(string clusterId)
    {
        await SendAsync(Operation.Create("/"));
        await SendAsync(Operation.Create("/cluster"));
        await SendAsync(Operation.Create("/cluster/id", Encoding.UTF8.GetBytes($$"""{"version":"1","id":"{{clusterId}}"}""")));
    }

    /// <summary>Puts a node in ZooKeeper mode for its next start.</summary>
    public void Enroll(BrokerProcess node, int id)
    {
        Array.ForEach(["process.roles", "node.id", "controller.quorum.voters", "controller.listener.names", "zookeeper.metadata.migration.enable"], node.Unset);
        node.Set("broker.id", $"{id}");
        node.Set("listeners", $"PLAINTEXT://{node.Bootstrap}");
        node.Set("transaction.state.log.num.partitions", "3");
        node.Set("transaction.state.log.replication.factor", "3");
        node.Set("zookeeper.connect", Connect);
        node.Set("zookeeper.session.timeout.ms", $"{SessionTimeoutMs}");
        node.Set("zookeeper.connection.timeout.ms", "60000");

        // Apache Kafka allocates this after it has connected. With the default of 128 MiB, the JVM of a busy machine may pause for a whole session.
        node.Set("log.cleaner.dedupe.buffer.size", "4194304");
    }

    /// <summary>Returns null if there is no such znode.</summary>
    public async Task<JsonNode?> GetAsync(string path) => await SendAsync(Operation.GetData(path)) is { IsOk: true } reply ? JsonNode.Parse(reply.Data) : null;

    public Task DeleteAsync(string path) => SendAsync(Operation.Delete(path));

    public async Task<int> ControllerAsync() => (int?)(await GetAsync("/controller"))?["brokerid"] ?? -1;

    public Task UntilGoneAsync(string path) => Poll.UntilAsync($"{path} is gone", Patience, async () => !(await SendAsync(Operation.Exists(path))).IsOk, 100);

    /// <summary>Waits until a broker is in the ISR of all these partitions. Brokers cannot be asked, because one that was frozen still believes that it never left.</summary>
    public Task UntilInSyncAsync(int id, string topic, int partitions) => Task.WhenAll(Enumerable.Range(0, partitions).Select(partition => Poll.UntilAsync(
        $"broker {id} is in sync for {topic}-{partition}",
        Patience,
        async () => (await GetAsync($"/brokers/topics/{topic}/partitions/{partition}/state"))!["isr"]!.AsArray().GetValues<int>().Contains(id),
        100)));

    /// <summary>Lets one broker win an election, by freezing the others for that moment.</summary>
    public async Task ElectAsync(BrokerProcess[] nodes, int id)
    {
        BrokerProcess[] others = [.. nodes.Except([nodes[id - 1]])];
        await Task.WhenAll(others.Select(static node => node.FreezeAsync()));
        await Poll.UntilAsync($"broker {id} is the controller", Patience, async () =>
        {
            int controller = await ControllerAsync();
            await (controller is -1 || controller == id ? Task.CompletedTask : DeleteAsync("/controller"));
            return controller == id;
        });
        await Task.WhenAll(others.Select(static node => node.WakeAsync()));
    }

    public async ValueTask DisposeAsync()
    {
        await _client.DisposeAsync();
        await (_ours?.DisposeAsync() ?? ValueTask.CompletedTask);
        _original?.Kill();
        await (_original?.WaitForExitAsync() ?? Task.CompletedTask);
        _original?.Dispose();
        Directory.Delete(_directory, recursive: true);
    }

    private async Task<Reply> SendAsync(Operation operation)
    {
        Reply reply = Reply.Ok;
        await Poll.UntilAsync($"ZooKeeper answers {operation}", Patience, async () => (reply = await _client.SendAsync(operation)).Error is KeeperError.Ok or KeeperError.NoNode);
        return reply;
    }
}
