using System.Text.Json;
using System.Text.RegularExpressions;
using Barnabas.Client;
using Barnabas.Client.Administration.Groups;
using Barnabas.Protocol.Errors;
using Barnabas.Tools.Tests.Running;

namespace Barnabas.Tools.Tests.Queues;

public sealed partial class ShareGroupsToolTests(QueueCluster queues) : IClassFixture<QueueCluster>
{
    [Fact]
    public async Task A_group_without_members_is_described_and_reset_as_by_apaches_tool()
    {
        await queues.FillAsync("a-topic-with-a-long-name", 5, partitions: 2);
        await queues.StartAsync("idle", "a-topic-with-a-long-name");
        await SameAsync("describe", "--describe --group idle");
        await SameAsync("describe-verbose", "--describe --offsets --verbose --group idle");
        await SameAsync("describe-state", "--describe --state --group idle");
        await SameAsync("describe-state-verbose", "--describe --state --verbose --group idle");
        await SameAsync("describe-no-members", "--describe --members --group idle");

        const string Reset = "--reset-offsets --group idle --dry-run";
        await SameAsync("reset-latest", $"{Reset} --all-topics --to-latest");
        await SameAsync("reset-current", $"{Reset} --topic a-topic-with-a-long-name:0 --to-current");
        await SameAsync("reset-offset", $"{Reset} --topic a-topic-with-a-long-name:0 --to-offset 99");
        await SameAsync("reset-datetime", $"{Reset} --topic a-topic-with-a-long-name:0 --to-datetime 2023-11-14T22:13:22.000Z");
        await SameAsync("reset-export", $"{Reset} --topic a-topic-with-a-long-name:0 --to-earliest --export");
        await SameAsync("reset-nothing", "--reset-offsets --group nobody --dry-run --all-topics --to-latest");
        Assert.Equal(5, await queues.LagAsync("idle", "a-topic-with-a-long-name"));
    }

    [Fact]
    public async Task A_group_is_created_emptied_and_deleted_as_by_apaches_tool()
    {
        await queues.FillAsync("chores", 5);
        await SameAsync("reset-execute", "--reset-offsets --group new-by-{by} --topic chores --to-offset 2 --execute");
        Assert.Equal(3, await queues.LagAsync("new-by-ours", "chores"));

        string file = Path.Combine(queues.Tools.LogDirectory, "plan.csv");
        await File.WriteAllTextAsync(file, "chores,0,4\n");
        await SameAsync("reset-file", $"--reset-offsets --group new-by-{{by}} --from-file {file} --execute");
        var offsets = await queues.Tools.Admin.ListShareGroupOffsetsAsync("new-by-ours", [new("chores", 0)]);
        Assert.Equal((4, 1), (offsets[new("chores", 0)].Value!.StartOffset, offsets[new("chores", 0)].Value!.Lag));

        await SameAsync("delete-offsets", "--delete-offsets --group new-by-{by} --topic missing --topic chores", exitCode: 1, WithoutMessages);
        await SameAsync("describe-no-offsets", "--describe --group new-by-{by}");
        await SameAsync("delete", "--delete --group new-by-{by}");
        Assert.Equal(ErrorCode.GroupIdNotFound, (await queues.Tools.Admin.DescribeShareGroupsAsync(["new-by-ours"]))["new-by-ours"].Error?.Code);
        Assert.Contains("Share group 'new-by-ours' does not exist.", (await RunAsync("--describe --group new-by-ours")).Succeeded().Out);
    }

    [Fact]
    public async Task A_group_with_members_shows_them_and_refuses_changes()
    {
        await queues.FillAsync("mail", 3);
        await queues.StartAsync("mailers", "mail");
        await using var consumer = queues.Join("mailers", "mail");
        await (await consumer.ReadAllAsync().FirstAsync()).AcceptAsync();

        await SameAsync("describe-members", "--describe --members --group mailers", shape: WithoutMemberIds);
        await SameAsync("describe-members-verbose", "--describe --members --verbose --group mailers", shape: WithoutMemberIds);
        await SameAsync("list-stable", "--list --state stable");
        await SameAsync("reset-active", "--reset-offsets --group mailers --topic mail --to-latest --execute");
        await SameAsync("delete-offsets-active", "--delete-offsets --group mailers --topic mail", exitCode: 1, WithoutMessages);
        await SameAsync("delete-active", "--delete --group mailers", exitCode: 1);
        var offsets = JsonDocument.Parse((await RunAsync("--describe --group mailers --output json")).Succeeded().Out).RootElement;
        Assert.Equal(2, offsets[0].GetProperty("lag").GetInt64());
    }

    [Fact]
    public async Task Each_tool_keeps_to_its_type_of_group()
    {
        await queues.FillAsync("mixed", 1);
        await queues.StartAsync("sharing", "mixed");
        await queues.Tools.CommitAsync("committing", (new TopicPartition("mixed", 0), 1));

        await SameAsync("delete-other-type", "--delete --group committing");
        string[] shares = (await RunAsync("--list")).Succeeded().Lines;
        Assert.Equal((true, false), (shares.Contains("sharing"), shares.Contains("committing")));
        Assert.Equal(["committing"], (await queues.RunAsync("consumer-groups", "--list")).Succeeded().Lines);
        Assert.DoesNotContain("sharing", (await queues.RunAsync("consumer-groups", "--describe --all-groups")).Succeeded().Out);
        Assert.Contains("sharing", (await RunAsync("--describe --all-groups")).Succeeded().Out);
        Assert.Matches("sharing +Share +share", (await queues.RunAsync("groups", "--list --share")).Succeeded().Out);
        Assert.Contains("committing", (await queues.RunAsync("top", "--once --interval 0.1")).Succeeded().Out);
        var described = (await queues.Tools.Admin.DescribeShareGroupsAsync(["sharing"], new() { IncludeAuthorizedOperations = true }))["sharing"].Value;
        Assert.Equal((GroupType.Share, GroupState.Empty), (described.Type, described.State));
        Assert.NotEmpty(described.AuthorizedOperations!.Value);
    }

    [Theory]
    [InlineData("--reset-offsets --group g --topic t --to-latest", "needs --dry-run or --execute")]
    [InlineData("--reset-offsets --all-groups --topic t --to-latest --execute", "exactly one --group")]
    [InlineData("--reset-offsets --group g --topic t --from-file f --execute", "--topic cannot be used with --from-file")]
    [InlineData("--reset-offsets --group g --topic t --shift-by 1 --execute", "--shift-by")]
    [InlineData("--delete-offsets --group g --group h --topic t", "exactly one --group")]
    [InlineData("--delete-offsets --group g --topic t:0", "only for whole topics")]
    [InlineData("--delete --group g --topic t", "--topic cannot be used with --delete")]
    [InlineData("--list --state reconciling", "Empty, Stable or Dead")]
    public async Task A_wrong_flag_gets_a_sentence_and_exit_code_1(string arguments, string sentence) =>
        Assert.Contains(sentence, (await RunAsync(arguments)).Failed().Error);

    private static string WithoutMemberIds(string text) => Epoch().Replace(MemberId().Replace(text, "{member}"), "#");

    /// <summary>Both tools repeat the broker's message, whatever it is.</summary>
    private static string WithoutMessages(string text) => Message().Replace(text, "{message}");

    [GeneratedRegex("(?<=Error: ).*")]
    private static partial Regex Message();

    [GeneratedRegex(@"(?<=worker +1 +)\d(?= )")]
    private static partial Regex Epoch();

    [GeneratedRegex(@"(?<= )[\w-]{22}(?= )")]
    private static partial Regex MemberId();

    private Task<ToolResult> RunAsync(string arguments) => queues.RunAsync("share-groups", arguments);

    private Task<ToolResult> SameAsync(string name, string arguments, int? exitCode = null, Func<string, string>? shape = null) =>
        Comparison.SameAsync(queues.Tools, $"share-groups-{name}", "share-groups", arguments, exitCode: exitCode, shape: shape);
}
