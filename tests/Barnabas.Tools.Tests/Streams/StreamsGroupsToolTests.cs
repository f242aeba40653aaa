using System.Text.Json;
using Barnabas.Client.Administration.Groups;
using Barnabas.Client.Clusters;
using Barnabas.Client.Consuming;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Tools.Tests.Embedding;
using Barnabas.Tools.Tests.Running;

namespace Barnabas.Tools.Tests.Streams;

[Slow]
public sealed class StreamsGroupsToolTests : IAsyncLifetime
{
    private const string Tool = "streams-groups";

    private readonly ToolsCluster _cluster = ToolsCluster.Empty(
        ("group.streams.initial.rebalance.delay.ms", "0"),
        ("group.streams.max.session.timeout.ms", "3600000"),
        ("group.streams.session.timeout.ms", "3600000"));

    /// <summary>Whose tool runs. A recording thereby also checks that Apache's tool has the effects that the tests expect.</summary>
    private static string[] Runners => Recording.IsOn ? ["ours", "them"] : ["ours"];

    public async ValueTask InitializeAsync()
    {
        await _cluster.InitializeAsync();
        await _cluster.CreateTopicAsync("in");
        await _cluster.CreateTopicAsync("other");
        (await OurTool.RunAsync("console-producer", $"--bootstrap-server {_cluster.BootstrapServers} --topic in", "a\nb\nc\n")).Succeeded();
    }

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task Groups_are_listed_and_described_as_by_Apaches_tool()
    {
        await StartAsync("counter", stops: false);
        await _cluster.CommitAsync("classic", (new("in", 0), 1));

        await SameAsync("list", "--list");
        await SameAsync("list-state", "--list --state stable,empty");
        await SameAsync("offsets", "--describe --group counter");
        await SameAsync("offsets-verbose", "--describe --all-groups --verbose");
        await SameAsync("members", "--describe --group counter --members");
        await SameAsync("members-verbose", "--describe --group counter --members --verbose");
        await SameAsync("state", "--describe --group counter --state");
        await SameAsync("reset-active", "--reset-offsets --group counter --all-input-topics --to-latest --execute", exitCode: 1);
        await SameAsync("delete-active", "--delete --group counter --delete-all-internal-topics", exitCode: 1);
        await HeartbeatAsync(new() { GroupId = "counter", MemberId = "thread", MemberEpoch = -1 });
        await SameAsync("state-empty", "--describe --group counter --state --verbose");
        await SameAsync("reset-dry", "--reset-offsets --group counter --input-topic in --shift-by 1 --dry-run");

        Assert.Contains("not a streams group", (await RunAsync("--describe --group classic")).Failed().Out);
        Assert.Contains("is not a streams group", (await RunAsync("--delete --group classic")).Out);
        using var json = JsonDocument.Parse((await RunAsync("--list --output json")).Succeeded().Out);
        Assert.Equal("Empty", json.RootElement[0].GetProperty("state").GetString());
        Assert.Contains("counter-store-changelog", await TopicsAsync());
    }

    [Fact]
    public async Task Offsets_and_internal_topics_change_as_with_Apaches_tool()
    {
        foreach (string by in Runners)
        {
            await StartAsync($"reset-by-{by}");
            await StartAsync($"gone-by-{by}");
        }

        await SameAsync("reset", "--reset-offsets --group reset-by-{by} --all-input-topics --to-latest --execute --delete-all-internal-topics");
        Assert.Equal(3, (await _cluster.Admin.ListStreamsGroupOffsetsAsync("reset-by-ours"))[new("in", 0)].Value!.Offset);
        await SameAsync("delete-offsets", "--delete-offsets --group reset-by-{by} --all-input-topics");
        await SameAsync("delete", "--delete --group gone-by-{by} --delete-all-internal-topics");

        foreach (string by in Runners)
        {
            Assert.Empty(await _cluster.Admin.ListStreamsGroupOffsetsAsync($"reset-by-{by}"));
            Assert.Equal(ErrorCode.GroupIdNotFound, (await _cluster.Admin.DescribeStreamsGroupsAsync([$"gone-by-{by}"])).Values.Single().Error?.Code);
        }

        await Wait.UntilAsync(async () => await TopicsAsync() is ["in", "other"]);
    }

    [Fact]
    public async Task A_reset_deletes_the_internal_topics_of_a_group_without_offsets()
    {
        await StartAsync("counter");
        (await RunAsync("--delete-offsets --group counter --all-input-topics")).Succeeded();

        (await RunAsync("--reset-offsets --group counter --all-input-topics --to-earliest --execute --delete-all-internal-topics")).Succeeded();

        await Wait.UntilAsync(async () => await TopicsAsync() is ["in", "other"]);
    }

    [Fact]
    public async Task Mistakes_change_nothing()
    {
        await StartAsync("counter");
        const string Reset = "--reset-offsets --group counter --to-latest";

        foreach (var (arguments, message) in ((string, string)[])
        [
            ($"{Reset} --all-input-topics", "needs --dry-run or --execute"),
            ($"{Reset} --execute", "needs --input-topic, or --all-input-topics"),
            ($"{Reset} --execute --input-topic other --delete-all-internal-topics", "not part of the group"),
            ($"{Reset} --execute --all-input-topics --delete-internal-topic other", "not an internal topic"),
            ($"{Reset} --dry-run --all-input-topics --delete-all-internal-topics", "deleted only by"),
            ("--delete --group counter --all-input-topics", "--all-input-topics"),
            ("--delete-offsets --group counter", "needs --group and --input-topic"),
            ("--list --state preparingrebalance", "a Streams group is"),
        ])
        {
            Assert.Contains(message, (await RunAsync(arguments)).Failed().Error);
        }

        Assert.Equal(1, (await _cluster.Admin.ListStreamsGroupOffsetsAsync("counter"))[new("in", 0)].Value!.Offset);
        Assert.Equal(["counter-store-changelog", "in", "other"], await TopicsAsync());
    }

    [Fact]
    public async Task The_application_reset_waits_until_the_group_is_empty()
    {
        await StartAsync("counter", stops: false);
        string arguments = $"--bootstrap-server {_cluster.BootstrapServers} --application-id counter --input-topics in --force";
        Assert.Contains("still active", (await OurTool.RunAsync("streams-application-reset", arguments)).Failed().Error);
        StreamsGroupDescription group = (await _cluster.Admin.DescribeStreamsGroupsAsync(["counter"]))["counter"].Value;
        Assert.Equal([new("in", 0)], group.PartitionsOf(group.Members.Single().Assignment.ActiveTasks));

        await HeartbeatAsync(new() { GroupId = "counter", MemberId = "thread", MemberEpoch = -1 });
        (await OurTool.RunAsync("streams-application-reset", arguments)).Succeeded();

        Assert.Equal(0, (await _cluster.Admin.ListStreamsGroupOffsetsAsync("counter"))[new("in", 0)].Value!.Offset);
        await Wait.UntilAsync(async () => await TopicsAsync() is ["in", "other"]);
    }

    [Fact]
    public async Task Top_shows_a_streams_group_with_its_lag()
    {
        await StartAsync("counter", stops: false);
        var top = await OurTool.RunAsync("top", $"--bootstrap-server {_cluster.BootstrapServers} --once --interval 0.1");
        Assert.Matches(@"\ncounter +\w+ +1 +1 +2 ", top.Succeeded().Out);
    }

    private async Task<string[]> TopicsAsync() =>
        [.. (await _cluster.Admin.ListTopicsAsync()).Select(static topic => topic.Name).Order(StringComparer.Ordinal)];

    private Task<ToolResult> RunAsync(string arguments) => OurTool.RunAsync(Tool, $"--bootstrap-server {_cluster.BootstrapServers} {arguments}");

    private Task<ToolResult> SameAsync(string name, string arguments, int? exitCode = null) =>
        Comparison.SameAsync(_cluster, $"{Tool}-{name}", Tool, arguments, exitCode: exitCode);

    /// <summary>Runs an application with one thread and one store, which has committed offset 1.</summary>
    private async Task StartAsync(string group, bool stops = true)
    {
        await _cluster.CreateTopicAsync($"{group}-store-changelog");
        await _cluster.CommitAsync(group, (new("in", 0), 1));
        await HeartbeatAsync(new()
        {
            GroupId = group,
            MemberId = "thread",
            ProcessId = "process",
            RebalanceTimeoutMs = 60_000,
            ActiveTasks = [],
            StandbyTasks = [],
            WarmupTasks = [],
            Topology = new()
            {
                Subtopologies = [new() { SubtopologyId = "0", SourceTopics = ["in"], StateChangelogTopics = [new() { Name = $"{group}-store-changelog" }] }],
            },
        });
        if (stops)
        {
            await HeartbeatAsync(new() { GroupId = group, MemberId = "thread", MemberEpoch = -1 });
        }
    }

    private async Task HeartbeatAsync(StreamsGroupHeartbeatRequest request)
    {
        await using var client = new ClusterClient(new ConsumerOptions { BootstrapServers = _cluster.BootstrapServers, ClientId = "app" }, new Random(1));
        using var answer = await client.AskAnyAsync(ApiKey.StreamsGroupHeartbeat, _ => request, TestContext.Current.CancellationToken);
        Assert.Equal((ErrorCode.None, 0), (answer.Response.ErrorCode, answer.Response.Status!.Count));
    }
}
