using Barnabas.Client;
using Barnabas.Tools.EndToEnd.Tests.Running;
using Barnabas.Tools.EndToEnd.Tests.Terminal;
using Barnabas.Tools.Tests.Embedding;
using Barnabas.Tools.Tests.Running;

namespace Barnabas.Tools.EndToEnd.Tests.Watching;

[Collection(SharedCluster.Name)]
public sealed class TopProcessTests(ToolsCluster cluster)
{
    [Fact]
    public async Task A_pipe_gets_plain_text_of_what_goes_on()
    {
        var result = (await RealTool.RunAsync($"top --bootstrap-server {cluster.BootstrapServers} --interval 0.2 --rows 500")).Succeeded();
        Assert.DoesNotContain("\e", result.Out);
        Assert.Matches("^Cluster [\\w-]{22}: 1 brokers, ", result.Lines[0]);
        Assert.Contains(result.Lines, static line => line.StartsWith("BROKER  ADDRESS ", StringComparison.Ordinal));
        Assert.Contains(result.Lines, static line => line.StartsWith("orders ", StringComparison.Ordinal));
        Assert.Contains(result.Lines, static line => line.StartsWith("orders-0 ", StringComparison.Ordinal));
        Assert.Matches("^readers +Empty +0 +1 +2 ", Assert.Single(result.Lines, static line => line.StartsWith("readers ", StringComparison.Ordinal)));
        Assert.DoesNotContain("__consumer_offsets", result.Out);
    }

    [Fact]
    public async Task A_terminal_shows_what_goes_on_live_until_q_is_pressed()
    {
        await cluster.CreateTopicAsync("live");
        await using var tool = TerminalRun.Start($"top --bootstrap-server {cluster.BootstrapServers} --interval 0.2");
        await tool.SeeAsync("Topics");
        await using (var producer = RealTool.Start(OurTool.Words($"verifiable-producer --bootstrap-server {cluster.BootstrapServers} --topic live --throughput 100")))
        {
            // A rate is green: records arrive, and the busiest topic is the first.
            await tool.SeeAsync(static text => FrameOf(text) is { } frame && RowOf(frame, "live") is { } row && row.Contains("\e[38;5;2m", StringComparison.Ordinal), "a rate of the topic");
        }

        await cluster.CommitAsync("watchers", (new TopicPartition("live", 0), 0));
        await tool.SeeAsync("watchers");
        await tool.WriteAsync("q");
        var result = (await tool.EndAsync()).Succeeded();
        Assert.Contains("\e[?1049h\e[?25l", result.Out);
        Assert.Contains("\e[?25h\e[?1049l", result.Out);
        Assert.Contains("q quits", result.Out);
    }

    [Fact]
    public async Task Ctrl_c_gives_the_terminal_back()
    {
        await using var tool = TerminalRun.Start($"top --bootstrap-server {cluster.BootstrapServers} --interval 30");
        await tool.SeeAsync("q quits");
        await tool.WriteAsync(TerminalRun.CtrlC);
        var result = await tool.EndAsync();
        Assert.Equal(130, result.ExitCode);
        Assert.Contains("\e[?25h\e[?1049l", result.Out);
    }

    /// <summary>The last frame that is complete.</summary>
    private static string? FrameOf(string output) => output.Split("\e[H") is { Length: > 2 } frames ? frames[^2] : null;

    private static string? RowOf(string frame, string topic) => frame.Split('\n').FirstOrDefault(line => line.StartsWith(topic + " ", StringComparison.Ordinal));
}
