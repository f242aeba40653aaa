using Barnabas.ZooKeeper.Tests;
using Barnabas.ZooKeeper.Wire;

namespace Barnabas.Servers.EndToEnd.Tests.ZooKeeper.Differential;

/// <summary>A broker of Apache Kafka 3.9 on our server.</summary>
public sealed class ApacheKafkaTests : ProcessLab
{
    private readonly int _port = Ports.Next();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_broker_runs_and_the_shell_shows_it_and_it_keeps_its_session_when_our_server_takes_over(bool beginsOnApache)
    {
        Storm.Require(!beginsOnApache);
        Assert.SkipUnless(Tool.OnPath("kcat"), "kcat is not installed (Debian: kcat).");
        ServerFiles files = Configure();
        ChildProcess first = beginsOnApache ? SpawnApache(files) : Spawn(files);
        await files.ServesAsync();
        string[] keys = ["broker.id=0", "zookeeper.session.timeout.ms=120000", "log.cleaner.enable=false"];
        Java([], "kafka.Kafka", [Write([.. keys, $"listeners=PLAINTEXT://127.0.0.1:{_port}", $"log.dirs={NewPath()}", $"zookeeper.connect={files.Address}"])]);
        TestSession session = await ConnectAsync(files.Address);
        await UntilAsync(async () => (await session.AskAsync(Operation.Exists("/controller"))).IsOk);
        await RoundTripAsync("orders");
        await ShowAsync(files, "orders");
        Stat registered = (await session.DoAsync(Operation.Exists("/brokers/ids/0"))).Stat;

        await first.DisposeAsync();
        await StartAsync(files);

        await RoundTripAsync("payments");
        await ShowAsync(files, "orders, payments");
        Assert.Equal(registered, (await session.DoAsync(Operation.Exists("/brokers/ids/0"))).Stat);
        await session.DoAsync(Operation.Create("/admin/delete_topics/orders"));
        await UntilAsync(async () => (await session.DoAsync(Operation.GetChildren("/brokers/topics"))).Children is ["payments"]);
    }

    private async Task RoundTripAsync(string topic)
    {
        await UntilAsync(async () => (await KcatAsync("-L")).Out.Contains("leader 0"));
        (await KcatAsync("-P", "one\ntwo\n")).Succeeded();
        Assert.Equal("one\ntwo\n", (await KcatAsync("-C -c 2")).Out);

        Task<ToolResult> KcatAsync(string mode, string? input = null) =>
            Tool.RunAsync("kcat", [.. mode.Split(' '), "-b", $"127.0.0.1:{_port}", "-t", topic, "-m", "120"], input, bound: Patience);
    }

    private async Task ShowAsync(ServerFiles server, string topics)
    {
        var shown = await Own(new ChildProcess(Executable, ["zookeeper", "shell", server.Address], "ls /\nget /brokers/ids/0\nget /controller\nls /brokers/topics\n")).ResultAsync();
        Assert.Equal((0, ""), (shown.ExitCode, shown.Error));
        Assert.Equal(
            $$"""
            Connecting to {{server.Address}}
            Welcome to ZooKeeper!
            JLine support is disabled

            WATCHER::

            WatchedEvent state:SyncConnected type:None path:null
            [admin, brokers, cluster, config, consumers, controller, controller_epoch, feature, isr_change_notification, latest_producer_id_block, log_dir_event_notification, zookeeper]
            {"features":{},"listener_security_protocol_map":{"PLAINTEXT":"PLAINTEXT"},"endpoints":["PLAINTEXT://127.0.0.1:{{_port}}"],"jmx_port":-1,"port":{{_port}},"host":"127.0.0.1","version":5,"timestamp":"T"}
            {"version":2,"brokerid":0,"timestamp":"T","kraftControllerEpoch":-1}
            [{{topics}}]

            """,
            System.Text.RegularExpressions.Regex.Replace(shown.Out, @"\d{13}", "T"));
    }
}
