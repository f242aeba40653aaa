using System.Text.Json;
using Barnabas.Tools.Tests.Embedding;
using Barnabas.Tools.Tests.Running;

namespace Barnabas.Tools.Tests.Topics;

[Collection(SharedCluster.Name)]
public sealed class TopicsToolTests(ToolsCluster cluster)
{
    [Theory]
    [InlineData("topics-list", "--list --topic orders")]
    [InlineData("topics-list-none", "--list --topic nobody-knows.*")]
    [InlineData("topics-describe", "--describe --topic orders")]
    [InlineData("topics-describe-overrides", "--describe --topics-with-overrides --topic orders")]
    [InlineData("topics-describe-troubled", "--describe --under-replicated-partitions --topic orders")]
    [InlineData("topics-describe-at-min-isr", "--describe --at-min-isr-partitions --topic orders")]
    [InlineData("topics-describe-unknown", "--describe --topic nobody-knows")]
    [InlineData("topics-describe-unknown-if-exists", "--describe --topic nobody-knows --if-exists")]
    [InlineData("topics-delete-unknown", "--delete --topic nobody-knows")]
    [InlineData("topics-create", "--create --topic made-by-{by} --partitions 2 --replication-factor 1")]
    [InlineData("topics-create-assigned", "--create --topic assigned-by-{by} --replica-assignment 1,1 --config retention.ms=1000 --config cleanup.policy=compact")]
    [InlineData("topics-create-again", "--create --topic orders --partitions 3")]
    [InlineData("topics-create-if-not-exists", "--create --topic orders --if-not-exists")]
    [InlineData("topics-create-collision", "--create --topic made_by-{by}")]
    [InlineData("topics-create-too-many-replicas", "--create --topic wide-by-{by} --replication-factor 2")]
    [InlineData("topics-create-bad-config", "--create --topic bad-by-{by} --config retention.ms")]
    [InlineData("topics-create-bad-name", "--create --topic not/a/name")]
    [InlineData("topics-create-duplicate-assignment", "--create --topic bad-by-{by} --replica-assignment 1:1")]
    [InlineData("topics-alter-fewer", "--alter --topic orders --partitions 2")]
    public async Task Topics_says_what_apaches_tool_says(string name, string arguments) => await Comparison.SameAsync(cluster, name, "topics", arguments);

    [Fact]
    public async Task A_pattern_is_read_as_by_Java()
    {
        Assert.Equal(["orders"], (await RunAsync(@"--list --topic ord\p{Lower}[a-z&&[^x]]s")).Succeeded().Lines);
        Assert.Contains("the flag x", (await RunAsync("--list --topic (?x)orders")).Error);
    }

    [Fact]
    public async Task A_topic_is_created_described_altered_and_deleted()
    {
        (await RunAsync("--create --topic life --partitions 1 --config=retention.ms=60000")).Succeeded();
        (await RunAsync("--alter --topic life --partitions=4")).Succeeded();
        string[] lines = (await RunAsync("--describe --topic life")).Succeeded().Lines;
        Assert.Contains("PartitionCount: 4", lines[0]);
        Assert.Contains("retention.ms=60000", lines[0]);
        Assert.Equal(5, lines.Length);
        (await RunAsync("--delete --topic life")).Succeeded();
        Assert.DoesNotContain("life", (await RunAsync("--list")).Succeeded().Lines);
        (await RunAsync("--delete --topic life --if-exists")).Succeeded();
    }

    [Fact]
    public async Task Long_flags_may_stand_behind_one_dash() => await Comparison.SameAsync(cluster, "topics-one-dash", "topics", "-describe -topic=orders -exclude-internal");

    [Fact]
    public async Task A_description_is_a_document_in_json()
    {
        var result = (await RunAsync("--describe --topic orders --output json")).Succeeded();
        var topic = JsonDocument.Parse(result.Out).RootElement[0];
        Assert.Equal("orders", topic.GetProperty("topic").GetString());
        Assert.Equal("-1", topic.GetProperty("configs").GetProperty("retention.ms").GetString());
        Assert.Equal(3, topic.GetProperty("partitions").GetArrayLength());
        Assert.Equal(1, topic.GetProperty("partitions")[2].GetProperty("replicas")[0].GetInt32());
    }

    [Theory]
    [InlineData("--describe --topic nobody-knows", "Topic 'nobody-knows' does not exist as expected")]
    [InlineData("--create --topic orders", "already exists")]
    public async Task A_failure_leaves_no_text_where_json_was_asked_for(string arguments, string sentence)
    {
        var result = (await RunAsync(arguments + " --output json")).Failed();
        Assert.Contains(sentence, result.Error);
        Assert.Empty(result.Out);
    }

    [Fact]
    public async Task A_person_at_a_terminal_gets_a_table()
    {
        var result = (await OurTool.RunAsync("topics", $"--bootstrap-server {cluster.BootstrapServers} --describe --topic orders", isTerminal: true)).Succeeded();
        Assert.Contains("╭", result.Out);
        Assert.Contains("Partitions of orders", result.Out);
        Assert.DoesNotContain("\tTopic:", result.Out);
    }

    [Theory]
    [InlineData("", "Exactly one of --list, --create, --describe, --alter, --delete is needed.")]
    [InlineData("--list --create", "Exactly one of")]
    [InlineData("--create", "--topic is missing")]
    [InlineData("--create --topic x --partitions many", "--partitions is 'many', which is not a whole number")]
    [InlineData("--list --partitions 3", "--partitions cannot be used with --list.")]
    [InlineData("--alter --topic x", "--partitions is missing")]
    [InlineData("--create --topic x --replica-assignment 1 --partitions 2", "--partitions cannot be used with --replica-assignment.")]
    [InlineData("--list --zookeeper localhost:2181", "There is no flag '--zookeeper' any more: use --bootstrap-server.")]
    [InlineData("--describe --topc x", "There is no flag '--topc': did you mean --topic?")]
    public async Task A_wrong_flag_gets_a_sentence_and_exit_code_1(string arguments, string sentence)
    {
        var result = (await RunAsync(arguments)).Failed();
        Assert.Contains(sentence, result.Error);
        Assert.Contains("Try 'barnabas topics --help'", result.Error);
        Assert.Empty(result.Out);
    }

    private Task<ToolResult> RunAsync(string arguments) => OurTool.RunAsync("topics", $"--bootstrap-server {cluster.BootstrapServers} {arguments}");
}
