using System.Text.RegularExpressions;
using Barnabas.Tools.EndToEnd.Tests.Running;

namespace Barnabas.Tools.EndToEnd.Tests.Server;

/// <summary>The executable as it is started without a checkout: after <c>dotnet tool install</c>, and in a container.</summary>
public sealed partial class ServerStartTests : IDisposable
{
    private readonly string _home = Directory.CreateTempSubdirectory("barnabas-home-").FullName;

    public void Dispose() => Directory.Delete(_home, recursive: true);

    [Fact]
    public async Task Broker_without_a_configuration_file_says_where_its_data_is()
    {
        await using var broker = Start("server", "start", "--override", "listeners=PLAINTEXT://localhost:0");
        string output = await broker.SeeAsync(Listening().IsMatch, "its address");
        string data = Path.Combine(_home, ".local", "share", "barnabas");
        Assert.StartsWith($"No configuration file was named: this is a single broker for this machine, with its data in {data}\n", output);
        Assert.True(File.Exists(Path.Combine(data, "meta.properties")));
        await using var health = Start("server", "health", "--override", "listeners=" + Listening().Match(output).Groups[1].Value);
        (await health.EndAsync()).Succeeded();
        broker.Terminate();
        (await broker.EndAsync()).Succeeded();
        await using var after = Start("server", "health", "--override", "listeners=" + Listening().Match(output).Groups[1].Value);
        (await after.EndAsync()).Failed();
    }

    /// <summary>
    /// The command of the image, with the variables that Testcontainers gives it, but for addresses and directories. It waits for words of the log.
    /// </summary>
    [Fact]
    public async Task Broker_in_a_container_is_configured_by_its_environment()
    {
        string[] variables =
        [
            "CLUSTER_ID=4L6g3nShT-eMCtK--X86sw", "KAFKA_NODE_ID=1", "KAFKA_PROCESS_ROLES=broker,controller",
            "KAFKA_LISTENERS=PLAINTEXT://127.0.0.1:0,BROKER://127.0.0.1:0,CONTROLLER://127.0.0.1:0", $"KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://localhost:{Ports.Next()},BROKER://localhost:{Ports.Next()},",
            "KAFKA_LISTENER_SECURITY_PROTOCOL_MAP=BROKER:PLAINTEXT,PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT", "KAFKA_INTER_BROKER_LISTENER_NAME=BROKER",
            "KAFKA_CONTROLLER_LISTENER_NAMES=CONTROLLER", $"KAFKA_CONTROLLER_QUORUM_VOTERS=1@localhost:{Ports.Next()}", "KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR=1",
            "KAFKA_HEAP_OPTS=-Xmx1g", $"KAFKA_LOG_DIRS={_home}/data", $"KAFKA_HOME={_home}",
        ];
        Directory.CreateSymbolicLink(Path.Combine(_home, "libs"), RealTool.Folder);
        string run = Path.Combine(Repository.Root, "packaging", "container-run.sh");
        await using var broker = Start([.. variables, run]);
        string output = await broker.SeeAsync("Transitioning from RECOVERY to RUNNING");
        Assert.DoesNotContain("Unknown configuration keys", output);
        Assert.Contains("cluster.id=4L6g3nShT-eMCtK--X86sw", await File.ReadAllTextAsync(Path.Combine(_home, "data", "meta.properties")));
        broker.Terminate();
        (await broker.EndAsync()).Succeeded();

        await using var other = Start([.. variables, run, "CLUSTER_ID=5L6g3nShT-eMCtK--X86sw"]);
        Assert.Contains("belongs to cluster 4L6g3nShT-eMCtK--X86sw", (await other.EndAsync()).Failed().Error);
    }

    /// <summary>One mistake for each stage of a start. The fixtures of the broker's tests compare the two for the others.</summary>
    [Theory]
    [InlineData("broker.rack=\"a\"", "has quotes")]
    [InlineData("retention.ms=-1", "write log.retention.ms")]
    [InlineData("log.dirs=~/data", "home directory")]
    [InlineData("barnabas.http.listener=nowhere", "write host:port")]
    [InlineData("barnabas.http.listener=https://127.0.0.1:0", "has no certificate")]
    [InlineData("listeners=SSL://127.0.0.1:0,C://127.0.0.1:0\ncontroller.listener.names=C\ninter.broker.listener.name=SSL", "anybody's requests")]
    public async Task Check_refuses_a_file_in_the_words_of_the_start(string lines, string words)
    {
        string file = WriteSettings(lines);

        await using var check = Start("server", "check", file);
        string refusal = (await check.EndAsync()).Failed().Error;

        Assert.Contains(words, refusal);
        Assert.False(Directory.Exists(Path.Combine(_home, "data")));
        await using var start = Start("server", "start", file);
        Assert.Equal(refusal, (await start.EndAsync()).Failed().Error);
    }

    [Fact]
    public async Task Check_runs_beside_its_node()
    {
        string file = WriteSettings("");
        await using var broker = Start("server", "start", file);
        await broker.SeeAsync("Barnabas listens on");

        await using var same = Start("server", "check", "--daemon", file, "--override", "delete.topics.enable=true");
        Assert.Contains("It resembles delete.topic.enable", (await same.EndAsync()).Succeeded().Out);
        await using var other = Start("server", "check", file, "--override", "node.id=2");
        Assert.Contains("belongs to node 1", (await other.EndAsync()).Failed().Error);
        await using var unwritable = Start("server", "check", file, "--override", $"log.dirs={file}/data");
        Assert.Contains("The log directories cannot be used", (await unwritable.EndAsync()).Failed().Error);
        await using var info = RealTool.Start("storage", "info", "--config", WriteSettings("authorizer.class.name=org.example.Guard"));
        Assert.Contains("The node would not start", (await info.EndAsync()).Failed().Error);

        broker.Terminate();
        (await broker.EndAsync()).Succeeded();
    }

    private string WriteSettings(string lines)
    {
        string file = Path.Combine(_home, "server.properties");
        File.WriteAllText(file, $"node.id=1\nlisteners=PLAINTEXT://127.0.0.1:0\nlog.dirs={_home}/data\n{lines}\n");
        return file;
    }

    /// <summary>With this test's home directory, and nothing else in the environment than what the arguments begin with.</summary>
    private RealTool Start(params string[] arguments)
    {
        string[] runtime = [.. new[] { "DOTNET_ROOT", "PATH" }.Where(static name => Environment.GetEnvironmentVariable(name) is not null).Select(static name => $"{name}={Environment.GetEnvironmentVariable(name)}")];
        return RealTool.StartCommand("env", ["-i", $"HOME={_home}", .. runtime, .. arguments[0] == "server" ? [RealTool.Executable] : Array.Empty<string>(), .. arguments]);
    }

    [GeneratedRegex(@"Barnabas listens on (PLAINTEXT://localhost:\d+)")]
    private static partial Regex Listening();
}
