using Barnabas.Tools.Tests.Embedding;
using Barnabas.Tools.Tests.Running;

namespace Barnabas.Tools.EndToEnd.Tests.Running;

[Collection(SharedCluster.Name)]
public sealed class HangUpTests(ToolsCluster cluster)
{
    private string[] Producer => [RealTool.Executable, .. OurTool.Words(
        $"verifiable-producer --bootstrap-server {cluster.BootstrapServers} --topic hung-up --throughput 200")];

    [Fact]
    public async Task A_tool_cleans_up_after_sighup()
    {
        // The tests themselves may run under nohup.
        await using var tool = RealTool.StartCommand("env", ["--default-signal=HUP", .. Producer]);
        await tool.SeeAsync("producer_send_success");

        tool.HangUp();

        ToolResult result = await tool.EndAsync();
        Assert.Equal(129, result.ExitCode);
        Assert.Contains("shutdown_complete", result.Out);
    }

    [Fact]
    public async Task A_tool_under_nohup_goes_on()
    {
        await using var tool = RealTool.StartCommand("nohup", Producer);
        await tool.SeeAsync("producer_send_success");

        tool.HangUp();

        int printed = tool.Output.Length;
        await tool.SeeAsync(output => output.Length > printed + 10_000, "more records");
        tool.Terminate();
        Assert.Equal(143, (await tool.EndAsync()).ExitCode);
    }

    [Fact]
    public async Task Standard_error_that_cannot_be_written_does_not_crash_a_tool()
    {
        await using var tool = RealTool.StartCommand("sh", ["-c", "exec \"$0\" topics --no-such-flag 2>/dev/full", RealTool.Executable]);

        Assert.Equal(1, (await tool.EndAsync()).ExitCode);
    }
}
