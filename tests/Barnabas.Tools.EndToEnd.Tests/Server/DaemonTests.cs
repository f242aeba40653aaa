using System.Net;
using System.Net.Sockets;
using System.Text.RegularExpressions;
using Barnabas.Tools.EndToEnd.Tests.Documentation;
using Barnabas.Tools.Tests.Running;

namespace Barnabas.Tools.EndToEnd.Tests.Server;

/// <summary>Servers in the background. Every stop names its own server, because other tests run theirs as the same user.</summary>
public sealed class DaemonTests : IAsyncDisposable
{
    private const string Logrotate = "/usr/sbin/logrotate";

    private readonly Checkout _checkout = new();

    public async ValueTask DisposeAsync()
    {
        await RunAsync("bin/barnabas server stop config/server.properties --signal KILL");
        await RunAsync("bin/barnabas zookeeper stop config/zookeeper.properties --signal KILL");
        _checkout.Dispose();
    }

    [Fact]
    public async Task Broker_prints_its_console_and_has_stopped_cleanly_when_the_stop_returns()
    {
        string started = (await RunAsync($"bin/kafka-server-start.sh -daemon config/server.properties {FreePorts("auto:0")}")).Succeeded().Out;
        Assert.Contains("Barnabas listens on PLAINTEXT://localhost:", started);
        Assert.Contains(Path.Combine(_checkout.Root, "logs", "kafkaServer.out"), started);
        using var http = new HttpClient();
        string console = Regex.Match(started, @"The console is at (http://127\.0\.0\.1:\d+)").Groups[1].Value;
        Assert.Contains("<title>Barnabas</title>", await http.GetStringAsync(console));

        Assert.Contains("No kafka server", (await RunAsync("bin/kafka-server-stop.sh config/server.properties --process-role=controller")).Failed().Error);
        Assert.Contains("'--node' is neither", (await RunAsync("bin/kafka-server-stop.sh --node-id=90211 --node")).Failed().Error);
        (await RunAsync("ln -s config link && bin/barnabas server stop link/server.properties --process-role broker,controller")).Succeeded();
        Assert.True(File.Exists(Path.Combine(_checkout.Root, "data", ".kafka_cleanshutdown")));
    }

    [Fact]
    public async Task Log_and_data_have_no_rights_for_others_and_keep_those_of_the_group()
    {
        (await RunAsync($"umask 002 && bin/kafka-server-start.sh -daemon config/server.properties {FreePorts("")}")).Succeeded();
        (await RunAsync("bin/barnabas server stop config/server.properties")).Succeeded();

        string[] files = [Path.Combine(_checkout.Root, "logs", "kafkaServer.out"), Path.Combine(_checkout.Root, "data", "bootstrap.checkpoint")];
        Assert.All(files, static file => Assert.Equal("660", Convert.ToString((int)Rights.Of(file), 8)));
    }

    [Fact]
    public async Task Hangup_stops_a_broker_in_the_foreground_cleanly()
    {
        const string Stop = "bin/barnabas server stop config/server.properties --signal HUP";
        string log = Path.Combine(_checkout.Root, "foreground.out");
        await File.WriteAllTextAsync(log, "");
        await using var broker = _checkout.Start(
            $"env --default-signal=HUP bin/barnabas server start config/server.properties {FreePorts("")} >> foreground.out");
        await Until.ReachedAsync("it is ready", async () => (await File.ReadAllTextAsync(log)).Contains("Barnabas listens", StringComparison.Ordinal));

        Assert.Contains("No kafka server", (await RunAsync($"{Stop} --no-config")).Failed().Error);
        (await RunAsync(Stop)).Succeeded();

        (await broker.EndAsync()).Succeeded();
        Assert.True(File.Exists(Path.Combine(_checkout.Root, "data", ".kafka_cleanshutdown")));
    }

    [Fact]
    public async Task Log_continues_at_the_start_of_its_file_after_logrotate_has_truncated_it()
    {
        Assert.SkipUnless(File.Exists(Logrotate), "logrotate is not installed; ./test.sh --all --install installs it.");
        string log = Path.Combine(_checkout.Root, "logs", "kafkaServer.out");
        await File.WriteAllTextAsync(Path.Combine(_checkout.Root, "rotation"), $"{log} {{\n  copytruncate\n  rotate 1\n}}\n");
        (await RunAsync($"BARNABAS_LOG_FILES=0 bin/kafka-server-start.sh -daemon config/server.properties {FreePorts("")}")).Succeeded();

        (await RunAsync($"chmod go-w rotation logs && {Logrotate} --force --state rotation.state rotation")).Succeeded();
        (await RunAsync("bin/barnabas server stop config/server.properties")).Succeeded();

        Assert.Contains("Barnabas listens on", await File.ReadAllTextAsync($"{log}.1"));
        string later = await File.ReadAllTextAsync(log);
        Assert.NotEmpty(later);
        Assert.DoesNotContain("Barnabas listens on", later);

        // A writer that kept its position would leave a hole.
        Assert.DoesNotContain('\0', later);
    }

    [Fact]
    public async Task Taken_port_stops_the_start_only_if_the_operator_chose_it()
    {
        using var other = new TcpListener(IPAddress.Loopback, 0);
        other.Start();
        int port = ((IPEndPoint)other.LocalEndpoint).Port;
        const string Start = "bin/barnabas server start config/server.properties --daemon";
        Assert.Contains($"barnabas: Cannot listen on 127.0.0.1:{port}", (await RunAsync($"{Start} {FreePorts($"127.0.0.1:{port}")}")).Failed().Error);
        string started = (await RunAsync($"{Start} {FreePorts($"auto:{port}")}")).Succeeded().Out;
        Assert.Contains($"The console is off: Cannot listen on 127.0.0.1:{port}", started);
        Assert.Contains("Barnabas listens on", started);
    }

    [Fact]
    public async Task ZooKeeper_started_as_a_class_logs_where_it_is_told_and_is_stopped_by_its_script()
    {
        await File.WriteAllTextAsync(
            Path.Combine(_checkout.Root, "config", "zookeeper.properties"), $"dataDir=zookeeper\nclientPortAddress=127.0.0.1\nclientPort={Ports.Next()}\n");
        const string Class = "org.apache.zookeeper.server.quorum.QuorumPeerMain";
        (await RunAsync($"LOG_DIR=elsewhere bin/kafka-run-class.sh -daemon -name keeper -loggc {Class} config/zookeeper.properties")).Succeeded();
        string log = Path.Combine(_checkout.Root, "elsewhere", "keeper.out");
        await Until.ReachedAsync("it is ready", async () => (await File.ReadAllTextAsync(log)).Contains("ZooKeeper listens on", StringComparison.Ordinal));
        Assert.Contains("did not start", (await RunAsync("bin/zookeeper-server-start.sh -daemon config/zookeeper.properties")).Failed().Error);
        (await RunAsync("bin/kafka-server-stop.sh config/zookeeper.properties")).Failed();
        Assert.Contains("Stopping the ZooKeeper server", (await RunAsync("bin/zookeeper-server-stop.sh config/zookeeper.properties")).Succeeded().Out);
    }

    private static string FreePorts(string console) => $"--override listeners=PLAINTEXT://localhost:0 --override barnabas.http.listener={console}";

    private async Task<ToolResult> RunAsync(string command)
    {
        await using var shell = _checkout.Start(command);
        return await shell.EndAsync();
    }
}
