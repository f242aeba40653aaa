using Barnabas.Cli.Processes;

namespace Barnabas.Tools.Tests.Server;

public sealed class ServerProcessTests : IDisposable
{
    private readonly string _directory = CanonicalPath.Of(Directory.CreateTempSubdirectory("barnabas-processes-").FullName);

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Theory]
    [InlineData("server start a.properties", "a.properties", "5")]
    [InlineData("server start --override node.id=6 a.properties --override=node.id=7", "a.properties", "7")]
    [InlineData("run-class -name x kafka.Kafka a.properties", "a.properties", "5")]
    [InlineData("server start gone.properties", "gone.properties", null)]
    [InlineData("server start", null, "1")]
    [InlineData("server start --override broker.id=3", null, "3")]
    [InlineData("server start --container", null, null)]
    public void Command_line_tells_file_and_node_id(string line, string? file, string? nodeId)
    {
        File.WriteAllText(Path.Combine(_directory, "a.properties"), "node.id = 5\n");
        var server = ServerProcess.Parse(1, 0, line.Split(' '), _directory)!;
        Assert.Equal((ServerKind.Broker, file is null ? null : Path.Combine(_directory, file), nodeId), (server.Kind, server.File, server.Setting("node.id")));
    }

    [Theory]
    [InlineData("server start a.properties --daemon")]
    [InlineData("zookeeper start -daemon a.properties")]
    [InlineData("run-class -daemon kafka.Kafka a.properties")]
    [InlineData("server stop a.properties")]
    [InlineData("console-producer --topic server start")]
    public void Other_commands_are_not_servers(string line) => Assert.Null(ServerProcess.Parse(1, 0, line.Split(' '), _directory));

    [Fact]
    public void Registry_ignores_a_process_that_only_has_the_id_of_a_server()
    {
        var registry = new ServerRegistry(_directory);
        string exited = Path.Combine(_directory, $"{int.MaxValue}");
        File.WriteAllText(exited, "");
        registry.Register(["zookeeper", "start", "zoo.cfg"], "stop");
        var server = Assert.Single(registry.All());
        Assert.Equal((Environment.ProcessId, ServerKind.ZooKeeper, "stop"), (server.Id, server.Kind, server.StopEvent));
        Assert.True(server.HasFile("zoo.cfg"));
        Assert.True(registry.IsRunning(server));
        Assert.False(File.Exists(exited));

        // What a server with this id left when it was killed a second before this process started.
        var earlier = server with { Started = server.Started - TimeSpan.TicksPerSecond };
        string file = Path.Combine(_directory, $"{server.Id}");
        File.WriteAllText(file, File.ReadAllText(file).Replace($"{server.Started}", $"{earlier.Started}", StringComparison.Ordinal));
        Assert.Empty(registry.All());
        Assert.False(registry.IsRunning(earlier));
        registry.Unregister();
        Assert.Empty(Directory.GetFiles(_directory));
    }
}
