using System.Text.RegularExpressions;
using Barnabas.Tools.EndToEnd.Tests.Running;
using Barnabas.Tools.Tests.Running;

namespace Barnabas.Tools.EndToEnd.Tests.Terminal;

/// <summary>A day's commands in a shell, against Barnabas and Apache Kafka, in a pipe and at a terminal.</summary>
public sealed partial class EverydayCommandTests
{
    private const int Columns = 80;

    private string _home = "";
    private bool _isTerminal;

    public static MatrixTheoryData<BrokerKind, bool> Places => new([BrokerKind.Barnabas, BrokerKind.Apache44], [false, true]);

    [Theory]
    [MemberData(nameof(Places))]
    public async Task The_examples_work(BrokerKind kind, bool isTerminal)
    {
        await using var broker = await BrokerProcess.StartAsync(kind);
        _home = broker.Directory;
        _isTerminal = isTerminal;
        await File.WriteAllTextAsync(Path.Combine(_home, "prod.properties"), "client.id=ann\n");
        await RunAsync($"barnabas profile add prod --bootstrap-server {broker.Bootstrap} --command-config prod.properties >saved");
        await RunAsync("barnabas profile use prod");
        Assert.Contains($"prod yes no {broker.Bootstrap}", await RunAsync("barnabas profile list"));

        await CreateAsync();
        await MoveRecordsAsync();
        await MoveGroupAsync();
        await CompleteAsync();

        await DestroyAsync("barnabas topics empty orders", $"On prod ({broker.Bootstrap}), this deletes the 1 record of orders");
        Assert.Empty(await RunAsync("barnabas consume orders --last 10"));
        await DestroyAsync("barnabas topics delete orders", "deletes the topic orders");
        await SoonAsync("barnabas topics list --profile prod", static lines => lines.Length == 2);
        Assert.Equal(["Removed profile prod."], await RunAsync("barnabas profile remove prod"));
    }

    [GeneratedRegex(@"^[\d-]{10} [\d:]{8}Z ")]
    private static partial Regex Time();

    private async Task CreateAsync()
    {
        await RunAsync("barnabas topics create copy");
        Assert.Equal(
            ["Created topic orders with 6 partitions and 1 replica."],
            await RunAsync("barnabas topics create orders -p 6 --set retention=7d"));
        await SoonAsync("barnabas topics list", static lines => lines.Contains("orders 6 1 0 0 B"));
        Assert.Equal(["Set retention.ms of orders to 86400000 (was 604800000)."], await RunAsync("barnabas topics set orders retention=1d"));
    }

    private async Task MoveRecordsAsync()
    {
        // kafka-python chooses this partition too.
        Assert.Equal(
            ["Sent 1 record to orders, partition 3, at offset 0."],
            await RunAsync("echo 'a book' | barnabas produce orders -k alice -H source:web"));
        string[] record = [_isTerminal ? "3@0 alice: a book [source:web]" : "a book"];
        Assert.Equal(record, await RunAsync("barnabas consume orders --last 10"));
        Assert.Equal(record, await RunAsync("barnabas consume orders --since 1h --until now"));
        Assert.Equal(record, await RunAsync("barnabas consume orders --until end --key alice"));

        await using var waiting = Start("exec barnabas consume copy");
        await RunAsync("barnabas consume orders --until end --output json | barnabas produce copy --input json");
        await waiting.SeeAsync("a book");
        await RunAsync("echo 'a pen' | barnabas produce copy");
        await waiting.SeeAsync("a pen");
    }

    private async Task MoveGroupAsync()
    {
        await RunAsync("barnabas consume orders --until end --group billing");
        Assert.Contains("orders 3 1 0", await RunAsync("barnabas groups seek billing --to start --yes"));
        Assert.Matches(@"^billing \w+ Empty 1 orders \d+(s|min)$", (await RunAsync("barnabas groups list"))[1]);
        string[] group = await RunAsync("barnabas groups describe billing");
        Assert.Equal(6, group.Count(static line => line.StartsWith("orders ", StringComparison.Ordinal)));
        Assert.Equal("Total lag: 1", group[^1]);

        string[] topic = await RunAsync("barnabas topics describe orders");
        Assert.Contains("retention.ms 86400000", topic);
        Assert.Contains("billing Empty 1", topic);
        Assert.StartsWith("__consumer_offsets", (await RunAsync("barnabas topics list --all"))[^1]);

        await DestroyAsync("barnabas groups seek billing --to end", "makes billing skip 1 record");
        Assert.Contains("orders 3 1 0", await RunAsync("barnabas groups seek billing --to 2h ago --yes"));
    }

    private async Task CompleteAsync() => Assert.Equal(["orders", "billing", "prod"], await RunAsync("""
        source <(barnabas completion bash)
        tab() { COMP_WORDS=("$@") COMP_CWORD=$(($# - 1)); _barnabas "$1" "${!#}" "${COMP_WORDS[-2]}"; echo "${COMPREPLY[@]}"; }
        tab barnabas consume or; tab barnabas groups describe b; tab barnabas top --profile p
        """));

    private async Task DestroyAsync(string command, string question)
    {
        await using var shell = Start(command);
        if (_isTerminal)
        {
            Assert.Contains(question, await shell.SeeAsync("[y/N]"));
            await shell.WriteAsync("y\n");
            (await shell.EndAsync()).Succeeded();
            return;
        }

        Assert.Contains(question, (await shell.EndAsync()).Failed().Error);
        await RunAsync($"{command} --yes");
    }

    /// <summary>Apache's broker learns of a change after its controller has responded.</summary>
    private Task SoonAsync(string command, Func<string[], bool> shows) =>
        Until.ReachedAsync($"'{command}' shows the change", async () => shows(await RunAsync(command)));

    /// <summary>The lines of the output, without padding and times.</summary>
    private async Task<string[]> RunAsync(string command)
    {
        await using var shell = Start(command);
        string[] lines = TerminalRun.Shown((await shell.EndAsync()).Succeeded().Out).Split('\n', StringSplitOptions.RemoveEmptyEntries);

        // A terminal also shows the client's warnings, such as those about a slow broker.
        lines = Array.FindAll(lines, static line => !line.StartsWith("WARN ", StringComparison.Ordinal));

        // The same goes for the notes that name the cluster.
        lines = Array.FindAll(lines, line => !(_isTerminal && line.Contains(" prod (", StringComparison.Ordinal)));
        Assert.DoesNotContain(lines, line => _isTerminal && line.Length > Columns);
        return Array.ConvertAll(lines, static line => Time().Replace(string.Join(' ', OurTool.Words(line)), ""));
    }

    private RealTool Start(string command)
    {
        string script = $"""
            set -o pipefail; cd '{_home}'; unset BARNABAS_BOOTSTRAP_SERVER BARNABAS_PROFILE
            export XDG_CONFIG_HOME=$PWD PATH='{RealTool.Folder}':$PATH
            {command}
            """;
        return _isTerminal ? TerminalRun.StartCommand("/bin/bash", ["-c", script], Columns) : RealTool.StartCommand("/bin/bash", ["-c", script]);
    }
}
