using Barnabas.Client.Administration;
using Barnabas.Client.Clusters;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.WebConsole.Tests.Fixtures;

namespace Barnabas.WebConsole.Tests.Api;

public sealed class StreamsGroupPageTests
{
    [Fact]
    public async Task A_streams_group_shows_the_partitions_of_its_active_tasks()
    {
        await using var site = await Site.StartAsync(
            new() { Configuration = new Dictionary<string, string> { ["group.streams.initial.rebalance.delay.ms"] = "0" } });
        await site.FillAsync("in", 1, 5, Shop.Order);
        await site.CommitAsync("counter", "in", 2);
        await using var client = new ClusterClient(new AdminOptions { BootstrapServers = site.Cluster.BootstrapServers }, new Random(1));
        StreamsGroupHeartbeatRequest join = new()
        {
            GroupId = "counter",
            MemberId = "thread",
            ProcessId = "process",
            RebalanceTimeoutMs = 60_000,
            ActiveTasks = [],
            StandbyTasks = [],
            WarmupTasks = [],
            Topology = new() { Subtopologies = [new() { SubtopologyId = "0", SourceTopics = ["in"] }] },
        };
        using var joined = await client.AskAnyAsync(ApiKey.StreamsGroupHeartbeat, _ => join, default);
        Assert.Equal(ErrorCode.None, joined.Response.ErrorCode);

        var listed = Assert.Single((await site.CallAsync("GET groups"))["groups"]!.AsArray())!;
        Assert.Equal(("streams", 3), ((string)listed["type"]!, (int)listed["lag"]!));
        var page = await site.CallAsync("GET group?group=counter");
        Assert.Equal(("Streams", 3), ((string)page["type"]!, (int)page["offsets"]![0]!["lag"]!));
        Assert.Equal("in", (string)page["members"]![0]!["assignment"]![0]!["topic"]!);
    }
}
