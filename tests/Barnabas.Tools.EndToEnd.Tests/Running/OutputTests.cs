using Barnabas.Tools.Tests.Embedding;

namespace Barnabas.Tools.EndToEnd.Tests.Running;

/// <summary>An output that takes no more, as on a full disk. Linux has a device for it.</summary>
[Collection(SharedCluster.Name)]
public sealed class OutputTests(ToolsCluster cluster)
{
    [Fact]
    public async Task A_result_that_was_not_written_is_told_of()
    {
        var result = (await RunAsync("topics --list")).Failed();
        Assert.Equal("Cannot write to standard output: No space left on device.\n", result.Error);
    }

    [Fact]
    public async Task Records_that_were_not_written_are_not_committed()
    {
        var result = (await RunAsync("console-consumer --topic orders --group disk-full --from-beginning")).Failed();
        Assert.Equal("Cannot write to standard output: No space left on device.\nProcessed a total of 0 messages\n", result.Error);
        var committed = (await cluster.Admin.ListConsumerGroupOffsetsAsync("disk-full")).EnsureSuccess();
        Assert.Equal(0, committed.Values.Sum(static offset => offset?.Offset ?? 0));
    }

    private async Task<ToolResult> RunAsync(string command)
    {
        Assert.SkipUnless(File.Exists("/dev/full"), "There is no /dev/full.");
        await using var tool = RealTool.StartCommand("sh", ["-c", $"exec {RealTool.Executable} {command} --bootstrap-server {cluster.BootstrapServers} >/dev/full"]);
        tool.EndInput();
        return await tool.EndAsync();
    }
}
