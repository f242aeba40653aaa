using System.Diagnostics;
using Barnabas.Client.Integration.Tests.Targets;

[assembly: AssemblyFixture(typeof(Barnabas.Apache.Tests.Clients.OlderApacheTarget))]

namespace Barnabas.Apache.Tests.Clients;

/// <summary>Apache Kafka 3.9 on Apache ZooKeeper: no consumer protocol, no quorum.</summary>
public sealed class OlderApacheTarget : TargetCluster
{
    private const string Version = "3.9";

    private Process? _zooKeeper;
    private BrokerProcess? _broker;

    public override string BootstrapServers => _broker!.Bootstrap;

    public override bool IsApache39 => true;

    protected override async Task StartAsync()
    {
        ApacheKafka.Require(Version);
        _broker = new(BrokerKind.Apache39, null, ("broker.id", "0"), ("offsets.topic.num.partitions", "4"), KeepsOldRecords);
        Array.ForEach(["process.roles", "node.id", "controller.quorum.voters", "controller.listener.names"], _broker.Unset);
        _broker.Set("listeners", $"PLAINTEXT://{_broker.Bootstrap}");
        _broker.Set("zookeeper.connect", await StartZooKeeperAsync(_broker.Directory));
        // The broker waits for ZooKeeper, which is still starting.
        _broker.Set("zookeeper.connection.timeout.ms", "120000");
        await _broker.StartAsync();
    }

    protected override async ValueTask StopAsync()
    {
        if (_zooKeeper is not null)
        {
            _zooKeeper.Kill();
            await _zooKeeper.WaitForExitAsync();
            _zooKeeper.Dispose();
        }

        await (_broker?.DisposeAsync() ?? ValueTask.CompletedTask);
    }

    /// <summary>Returns its address.</summary>
    private async Task<string> StartZooKeeperAsync(string directory)
    {
        int port = Ports.Next();
        string file = Path.Combine(directory, "zoo.cfg");
        await File.WriteAllLinesAsync(file, [$"dataDir={directory}/zookeeper", $"clientPort={port}", "clientPortAddress=127.0.0.1", "admin.enableServer=false"]);
        string[] arguments = await JavaCommand.DescribeAsync(Version, "128m", "org.apache.zookeeper.server.ZooKeeperServerMain", file);
        _zooKeeper = Process.Start(Tool.Describe("java", arguments, null))!;
        _zooKeeper.BeginOutputReadLine();
        _zooKeeper.BeginErrorReadLine();
        return $"127.0.0.1:{port}";
    }
}
