using System.Text.RegularExpressions;
using Barnabas.Tools.EndToEnd.Tests.Running;
using Barnabas.Tools.Mirroring;
using Barnabas.Tools.Tests.Mirroring;
using Barnabas.Tools.Tests.Running;

namespace Barnabas.Tools.EndToEnd.Tests.SecureClusters;

/// <summary>The commands of docs/operate/standby.md, between two clusters from <c>cluster init</c>.</summary>
public sealed class FailbackTests : IAsyncDisposable
{
    private const string Main = "main";
    private const string Standby = "standby";
    private const string ShortRetention = "--config retention.ms=7d";

    private static readonly TimeSpan Bound = TimeSpan.FromMinutes(2);
    private static readonly MirrorTiming Quick = new() { TickMs = 100, RoundMs = 500, SurveyMs = 2000, StandstillMs = 500 };

    private readonly TemporaryDirectory _home = new();
    private readonly List<RealTool> _nodes = [];
    private readonly Dictionary<string, string> _flags = [];

    public async ValueTask DisposeAsync()
    {
        foreach (RealTool node in _nodes)
        {
            await node.DisposeAsync();
        }

        _home.Dispose();
    }

    [Fact]
    public async Task Two_failovers_and_failbacks_keep_the_records_settings_and_replicas_of_the_main_cluster()
    {
        Storm.Require();
        await StartAsync(Main, retentionMs: -1);
        await StartAsync(Standby, retentionMs: 604_800_000);
        await ToolAsync(Main, "topics", "--create --topic orders --replica-assignment 3:1 --config flush.messages=1");
        await ToolAsync(Main, "topics", "--create --topic ledger --partitions 1");
        await ToolAsync(Main, "produce", "ledger --input json", """{"value":"history","timestamp":1000}""");
        await ToolAsync(Main, "produce", "orders", "first");
        string[] before = await DefinitionsAsync();
        await FollowAsync(Standby, ShortRetention);
        await Poll.UntilAsync("the standby has deleted the history", Bound, async () =>
            (await ToolAsync(Standby, "get-offsets", "--topic ledger --time earliest")).Contains("ledger:0:1"), everyMilliseconds: 500);
        await MirrorAsync($"access {_flags[Standby]} --source {ProfileOf(Main)} --execute");

        foreach (string round in (string[])["one", "two"])
        {
            await ToolAsync(Main, "produce", "orders", $"uncopied-{round}");
            await MirrorAsync($"failover {_flags[Standby]} --topics .* --execute");
            await ToolAsync(Standby, "produce", "orders", round);
            await ToolAsync(Standby, "produce", "ledger", round);

            await MirrorAsync($"rejoin {Into(Main)} --save {_home.Combine(round)} --execute");
            await FollowAsync(Main, "");
            await MirrorAsync($"finish {Into(Main)} --execute");
            await MirrorAsync($"rejoin {Into(Standby)} --as-standby --save {_home.Combine(round)} --execute");
            await ToolAsync(Main, "produce", "orders", $"after-{round}");
            await FollowAsync(Standby, ShortRetention);
            Assert.Contains($"uncopied-{round}", File.ReadAllText(Assert.Single(Directory.GetFiles(_home.Combine(round)))));
        }

        Assert.Equal(before, await DefinitionsAsync());
        Assert.Equal(["history", "one", "two"], await ReadAsync(Main, "ledger"));
        Assert.Equal(["one", "two"], await ReadAsync(Standby, "ledger"));
        Assert.Equal(["first", "one", "after-one", "two", "after-two"], await ReadAsync(Main, "orders"));
        Assert.Equal(await ReadAsync(Main, "orders"), await ReadAsync(Standby, "orders"));
    }

    private static RunningMirror Start(string arguments) =>
        new(arguments, new MirrorEnvironment(static _ => { }) { Timing = Quick }, static _ => null);

    private static async Task MirrorAsync(string arguments)
    {
        await using RunningMirror command = Start(arguments);
        (await command.ExitAsync()).Succeeded();
    }

    private string ProfileOf(string cluster) => Path.Combine(_home.Path, cluster, "admin.properties");

    private string Into(string cluster) => $"{_flags[cluster]} --source {ProfileOf(cluster == Main ? Standby : Main)} --topics .*";

    private async Task<string> ToolAsync(string cluster, string tool, string arguments, string line = "") =>
        (await OurTool.RunAsync(tool, $"{arguments} {_flags[cluster]}", $"{line}\n")).Succeeded().Out;

    private async Task<string[]> ReadAsync(string cluster, string topic) =>
        (await ToolAsync(cluster, "consume", $"{topic} --until end")).Split('\n', StringSplitOptions.RemoveEmptyEntries);

    /// <summary>Every setting with its origin, and the brokers of each partition.</summary>
    private async Task<string[]> DefinitionsAsync()
    {
        List<string> lines = [];
        foreach (string topic in (string[])["orders", "ledger"])
        {
            lines.AddRange((await ToolAsync(Main, "configs", $"--describe --all --topic {topic}")).Split('\n').Order());
            lines.Add(Assert.Single(Regex.Matches(await ToolAsync(Main, "topics", $"--describe --topic {topic}"), @"Replicas: [\d,]+")).Value);
        }

        return [.. lines.Where(static line => !line.Contains("barnabas.mirror"))];
    }

    private async Task FollowAsync(string cluster, string flags)
    {
        await using RunningMirror run = Start($"run {Into(cluster)} {flags}");
        await run.UntilAsync(RunningMirror.Complete);
        await Poll.UntilAsync("the status check passes", Bound, async () =>
            (await OurTool.RunAsync("mirror", $"status {_flags[cluster]} --max-age-seconds 60")).ExitCode == 0, everyMilliseconds: 500);
    }

    private async Task StartAsync(string cluster, long retentionMs)
    {
        int port = Ports.NextRow(12);
        string hosts = $"127.0.0.1:{port},127.0.0.1:{port + 4},127.0.0.1:{port + 8}";
        (await RealTool.RunAsync($"cluster init {_home.Combine(cluster)} --hosts {hosts}")).Succeeded();
        _flags[cluster] = $"--bootstrap-server {hosts} --command-config {ProfileOf(cluster)}";
        foreach (string file in Directory.GetDirectories(_home.Combine(cluster), "node-*").Select(static node => Path.Combine(node, "server.properties")))
        {
            File.AppendAllLines(
                file, [$"log.retention.ms={retentionMs}", "log.retention.check.interval.ms=500", "log.initial.task.delay.ms=0", "offsets.topic.num.partitions=1"]);

            // The test imitates a history by its timestamps.
            File.AppendAllLines(file, ["barnabas.log.keep.late.records=false"]);
            _nodes.Add(RealTool.Start("server", "start", file));
        }

        await Task.WhenAll(_nodes.Select(static node => node.SeeAsync("Barnabas listens on")));
    }
}
