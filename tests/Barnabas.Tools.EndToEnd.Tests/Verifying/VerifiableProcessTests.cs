using System.Text.Json;
using Barnabas.Client;
using Barnabas.Tools.EndToEnd.Tests.Running;
using Barnabas.Tools.Tests.Embedding;
using Barnabas.Tools.Tests.Running;
using static Barnabas.Tools.Tests.Verifying.VerifiableEvents;

namespace Barnabas.Tools.EndToEnd.Tests.Verifying;

[Collection(SharedCluster.Name)]
public sealed class VerifiableProcessTests(ToolsCluster cluster)
{
    [Fact]
    public async Task The_real_producer_ends_in_order_on_sigterm_and_leaves_no_record_untold()
    {
        await using var tool = RealTool.Start(OurTool.Words($"verifiable-producer --bootstrap-server {cluster.BootstrapServers} --topic endless --throughput 200"));
        await tool.SeeAsync("producer_send_success");
        tool.Terminate();
        var result = await tool.EndAsync();
        Assert.Equal(143, result.ExitCode);
        var events = Events(result);
        Assert.Equal(["shutdown_complete", "tool_data"], events.TakeLast(2).Select(NameOf));
        int successes = events.Count(static e => NameOf(e) == "producer_send_success");
        Assert.Equal(successes, events[^1].GetProperty("sent").GetInt32());
        Assert.Equal(successes, events[^1].GetProperty("acked").GetInt32());
        Assert.Equal(successes, await cluster.CountAsync("endless"));
    }

    [Fact]
    public async Task The_real_consumer_ends_in_order_on_sigterm_commits_and_leaves_its_group()
    {
        await using var tool = RealTool.Start(OurTool.Words($"verifiable-consumer --bootstrap-server {cluster.BootstrapServers} --topic orders --group-id checkers"));
        await tool.SeeAsync(static text => text.LastIndexOf("offsets_committed", StringComparison.Ordinal) > text.LastIndexOf("records_consumed", StringComparison.Ordinal) && Consumed(text) == 6, "six records and their commit");
        tool.Terminate();
        var result = await tool.EndAsync();
        Assert.Equal(143, result.ExitCode);
        var events = Events(result);
        Assert.Equal(["shutdown_requested", "partitions_revoked", "shutdown_complete"], events.TakeLast(3).Select(NameOf));
        Assert.Empty((await cluster.Admin.DescribeConsumerGroupsAsync(["checkers"]))["checkers"].Value.Members);
        var committed = (await cluster.Admin.ListConsumerGroupOffsetsAsync("checkers")).EnsureSuccess();
        Assert.Equal([3L, 3L], [committed[new TopicPartition("orders", 0)]!.Offset, committed[new TopicPartition("orders", 1)]!.Offset]);
    }

    [Fact]
    public async Task Replicas_are_compared_until_somebody_stops_it()
    {
        await using var tool = RealTool.Start(
            OurTool.Words($"replica-verification --broker-list {cluster.BootstrapServers} --topics-include orders --time -2 --report-interval-ms 10 --max-wait-ms 50"));
        await tool.SeeAsync(static text => text.Contains(": verification process is started\n", StringComparison.Ordinal)
            && text.Contains(": max lag is 0 for partition orders-0 at offset 3 among 3 partitions\n", StringComparison.Ordinal), "the replicas are equal");
        tool.Terminate();
        Assert.Equal(143, (await tool.EndAsync()).ExitCode);
    }

    /// <summary>Of whole lines only: the last may be under way.</summary>
    private static int Consumed(string output) => output[..(output.LastIndexOf('\n') + 1)].Split('\n', StringSplitOptions.RemoveEmptyEntries)
        .Select(static line => JsonDocument.Parse(line).RootElement).Where(static e => NameOf(e) == "records_consumed").Sum(static e => e.GetProperty("count").GetInt32());
}
