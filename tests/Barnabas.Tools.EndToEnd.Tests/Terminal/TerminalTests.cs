using Barnabas.Client;
using Barnabas.Tools.EndToEnd.Tests.Running;
using Barnabas.Tools.Tests.Embedding;
using Barnabas.Tools.Tests.Running;

namespace Barnabas.Tools.EndToEnd.Tests.Terminal;

[Collection(SharedCluster.Name)]
public sealed class TerminalTests(ToolsCluster cluster)
{
    private const string Escape = "\e[";

    [Fact]
    public async Task A_person_at_a_terminal_gets_a_coloured_table_and_a_pipe_gets_plain_text()
    {
        string arguments = $"topics --bootstrap-server {cluster.BootstrapServers} --describe --topic orders";
        await using var tool = TerminalRun.Start(arguments);
        var shown = (await tool.EndAsync()).Succeeded();
        Assert.Contains("╭", shown.Out);
        Assert.Contains($"{Escape}38;5;", shown.Out);
        var piped = (await RealTool.RunAsync(arguments)).Succeeded();
        Assert.DoesNotContain("\e", piped.Out);
        Assert.StartsWith("Topic: orders\t", piped.Out);
    }

    [Fact]
    public async Task A_terminal_without_colour_gets_a_table_without_colour()
    {
        await using var tool = TerminalRun.StartCommand("env", ["NO_COLOR=1", RealTool.Executable, "topics", "--bootstrap-server", cluster.BootstrapServers, "--list"]);
        var shown = (await tool.EndAsync()).Succeeded();
        Assert.Contains("orders", shown.Out);
        Assert.DoesNotContain($"{Escape}38;5;", shown.Out);
    }

    [Fact]
    public async Task A_measurement_tells_on_its_way_how_it_goes()
    {
        await using var tool = TerminalRun.Start(
            $"producer-perf-test --bootstrap-server {cluster.BootstrapServers} --topic watched --num-records 200 --record-size 10 --throughput 400 --reporting-interval 100 --command-property linger.ms=0");
        await tool.SeeAsync("ms max latency.");
        Assert.Contains("Records sent", (await tool.EndAsync()).Succeeded().Out);
    }

    [Fact]
    public async Task Ctrl_c_in_the_console_consumer_commits_what_was_printed_and_leaves_the_group()
    {
        await using var tool = TerminalRun.Start($"console-consumer --bootstrap-server {cluster.BootstrapServers} --topic orders --group at-terminal --from-beginning --command-property auto.commit.interval.ms=3600000");
        await tool.SeeAsync(static text => new[] { "value0", "value1", "value2", "value3", "value5" }.All(text.Contains), "the records");
        await tool.WriteAsync(TerminalRun.CtrlC);
        var result = await tool.EndAsync();
        Assert.Equal(130, result.ExitCode);
        Assert.Contains("Processed a total of 6 messages", result.Out);
        Assert.Empty((await cluster.Admin.DescribeConsumerGroupsAsync(["at-terminal"]))["at-terminal"].Value.Members);
        var committed = (await cluster.Admin.ListConsumerGroupOffsetsAsync("at-terminal")).EnsureSuccess();
        Assert.Equal([3L, 3L], [committed[new TopicPartition("orders", 0)]!.Offset, committed[new TopicPartition("orders", 1)]!.Offset]);
    }

    [Fact]
    public async Task The_console_producer_prompts_a_person_for_each_line()
    {
        await using var tool = TerminalRun.Start($"console-producer --bootstrap-server {cluster.BootstrapServers} --topic typed");
        await tool.SeeAsync(">");
        await tool.WriteAsync("hello\n");
        await tool.SeeAsync(static text => text.LastIndexOf('>') > text.IndexOf("hello", StringComparison.Ordinal), "the next prompt");
        await tool.WriteAsync("\u0004");
        (await tool.EndAsync()).Succeeded();
        Assert.Equal(1, await cluster.CountAsync("typed"));
    }

    [Theory]
    [InlineData("verifiable-producer --topic piped --throughput 200", "startup_complete")]
    [InlineData("producer-perf-test --topic piped --num-records 1000000 --record-size 10 --throughput 200 --reporting-interval 50", "records/sec")]
    [InlineData("console-consumer --topic piped --from-beginning", "0")]
    public async Task Nobody_at_the_end_of_a_pipe_ends_the_tool(string arguments, string first)
    {
        await using var feed = RealTool.Start(OurTool.Words($"verifiable-producer --bootstrap-server {cluster.BootstrapServers} --topic piped --throughput 100"));
        string command = $"'{RealTool.Executable}' {arguments} --bootstrap-server {cluster.BootstrapServers} | head -n 1";
        await using var tool = RealTool.StartCommand("/bin/bash", ["-c", command]);
        string line = Assert.Single((await tool.EndAsync()).Succeeded().Lines);
        Assert.Contains(first, line);
    }
}
