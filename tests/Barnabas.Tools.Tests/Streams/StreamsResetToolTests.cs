using System.Text.Json;
using System.Text.RegularExpressions;
using Barnabas.Client;
using Barnabas.Client.Administration.Topics;
using Barnabas.Client.Consuming;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Streams;
using Barnabas.Tools.Tests.Embedding;
using Barnabas.Tools.Tests.Running;

namespace Barnabas.Tools.Tests.Streams;

public sealed partial class StreamsResetToolTests(ToolsCluster cluster) : IClassFixture<ToolsCluster>, IDisposable
{
    private const string Tool = "streams-application-reset";

    private readonly string _file = Path.GetTempFileName();

    /// <summary>Whose tool runs. A recording thereby also checks that Apache's tool has the effects that the tests expect.</summary>
    private static string[] Runners => Recording.IsOn ? ["ours", "them"] : ["ours"];

    public void Dispose() => File.Delete(_file);

    [Theory]
    [InlineData("default", "", "0 0 0")]
    [InlineData("latest", "--to-latest", "3 3 0")]
    [InlineData("offset", "--to-offset 2", "2 2 0")]
    [InlineData("shift", "--shift-by -1", "0 2 0")]
    [InlineData("datetime", "--to-datetime 2023-11-14T22:13:21.000", "1 0 0")]
    [InlineData("duration", "--by-duration PT1H", "3 3 0")]
    [InlineData("file", "--from-file {file}", "2 0 0")]
    public async Task A_scenario_commits_what_apaches_tool_commits(string name, string scenario, string offsets)
    {
        await File.WriteAllTextAsync(_file, "orders,0,2\norders,1,-5\norders,2,9\n");
        foreach (string by in Runners)
        {
            // Partition 1 has no committed offset, so a shift starts at its end.
            await cluster.CommitAsync($"{name}-by-{by}", (new("orders", 0), 1));
        }

        await CompareAsync(name, $"--input-topics orders {scenario.Replace("{file}", _file, StringComparison.Ordinal)}");

        foreach (string by in Runners)
        {
            Assert.Equal(offsets, await OffsetsAsync($"{name}-by-{by}"));
        }
    }

    [Fact]
    public async Task Only_the_topics_that_apaches_tool_deletes_are_deleted()
    {
        string[] deleted =
        [
            "@-a-changelog", "@-changelog", "@-a-repartition", "@-a-subscription-registration-topic", "@-a-subscription-response-topic",
            "@-KTABLE-FK-JOIN-SUBSCRIPTION-REGISTRATION-0000000006-topic", "@-KTABLE-FK-JOIN-SUBSCRIPTION-RESPONSE-14-topic", "@-v2-a-changelog",
        ];
        string[] kept =
        [
            "@", "@-output", "@2-a-changelog", "@.a-changelog", "my-@-a-changelog", "@-a-changelog-copy", "@-upper-Changelog", "@-achangelog", "@-a-topic",
            "@-KTABLE-FK-JOIN-SUBSCRIPTION-RESPONSE--topic", "@-KTABLE-FK-JOIN-SUBSCRIPTION-RESPONSE-1x-topic",
            "@-KTABLE-FK-JOIN-SUBSCRIPTION-RESPONSE-1-topic2", "@-in-changelog", "@-too-changelog", "@-through-repartition",
        ];
        foreach (string by in Runners)
        {
            await CreateAsync($"topics-by-{by}", [.. deleted, .. kept]);
        }

        // A topic that is not found fails the run, but does not stop it.
        await CompareAsync(
            "topics", "--input-topics @-in-changelog,,gone --input-topics @-too-changelog --intermediate-topics @-through-repartition,orders,lost");

        foreach (string by in Runners)
        {
            await Until.ReachedAsync("the internal topics are gone", async () => (await TopicsAsync($"topics-by-{by}")).Length <= kept.Length);
            Assert.Equal(kept.Order(StringComparer.Ordinal), await TopicsAsync($"topics-by-{by}"));
            Assert.Equal("3 3 0", await OffsetsAsync($"topics-by-{by}"));
        }
    }

    [Fact]
    public async Task The_topics_of_an_application_with_a_longer_id_are_deleted_only_by_name()
    {
        const string Application = "billing";
        await CreateAsync(Application, "@-totals-changelog", "@-v2-totals-changelog", "@-v2-totals-repartition");

        // An application called billing-totals would put a store's name before -changelog.
        await cluster.CommitAsync("billing-totals", (new("orders", 0), 1));
        await cluster.CommitAsync("billing-v2", (new("orders", 0), 1));

        string error = (await RunAsync(Application, [])).Succeeded().Error;

        Assert.StartsWith("Keeping [billing-v2-totals-changelog, billing-v2-totals-repartition], which may be", error);
        await Until.ReachedAsync("the own changelog is gone", async () => (await TopicsAsync(Application)).Length < 3);
        Assert.Equal(["@-v2-totals-changelog", "@-v2-totals-repartition"], await TopicsAsync(Application));

        (await RunAsync(Application, ["--internal-topics", "billing-v2-totals-repartition"])).Succeeded();
        await Until.ReachedAsync("the named topic is gone", async () => await TopicsAsync(Application) is ["@-v2-totals-changelog"]);
    }

    [Theory]
    [InlineData("dry", "--input-topics orders --dry-run", "@-a-changelog @-b-changelog")]
    [InlineData("chosen", "--internal-topics @-b-changelog", "@-a-changelog")]
    public async Task A_dry_run_and_a_choice_keep_the_other_topics(string name, string arguments, string kept)
    {
        foreach (string by in Runners)
        {
            await CreateAsync($"{name}-by-{by}", "@-a-changelog", "@-b-changelog");
        }

        await CompareAsync(name, arguments);

        foreach (string by in Runners)
        {
            await Until.ReachedAsync($"only {kept} are left", async () => string.Join(' ', await TopicsAsync($"{name}-by-{by}")) == kept);
            Assert.Equal("", await OffsetsAsync($"{name}-by-{by}"));
        }
    }

    [Theory]
    [InlineData("--internal-topics|orders", "'orders', which is not an internal topic")]
    [InlineData("--internal-topics|@-a-changelog,@-none-changelog", "-none-changelog', which is not an internal topic")]
    [InlineData("--internal-topics|@-a-changelog|--input-topics|@-a-changelog", "which is not an internal topic")]
    [InlineData("--internal-topics|", "'', which is not an internal topic")]
    [InlineData("--internal-topics|,", "',', which is not an internal topic")]
    [InlineData("--internal-topics=", "--internal-topics")]
    [InlineData("--internal-topics=|--dry-run", "--internal-topics")]
    [InlineData("--to-earliest|--shift-by|1", "--shift-by cannot be used with --to-earliest")]
    [InlineData("--to-datetime|yesterday", "--to-datetime is 'yesterday'")]
    [InlineData("--from-file|{file}", "has no offset for orders-1, orders-2", "orders,0,1")]
    [InlineData("--from-file|{file}", "not in --input-topics: other-0", "orders,0,1\norders,1,1\norders,2,1\nother,0,1")]
    [InlineData("--shift-by|1|--command-config|{file}", "auto.offset.reset is none", "auto.offset.reset=none")]
    [InlineData("--input-topics|--dry-run", "--input-topics needs a value, but is followed by the flag --dry-run")]
    [InlineData("--intermediate-topics|-dry-run", "--intermediate-topics needs a value")]
    [InlineData("--dryrun", "did you mean --dry-run?")]
    public async Task A_wrong_argument_changes_nothing(string arguments, string sentence, string file = "")
    {
        const string Application = "refused";
        await cluster.RequireTopicAsync($"{Application}-a-changelog");
        await File.WriteAllTextAsync(_file, file);
        string[] words = arguments.Replace("@", Application, StringComparison.Ordinal).Replace("{file}", _file, StringComparison.Ordinal).Split('|');

        Assert.Contains(sentence, (await RunAsync(Application, ["--input-topics", "orders", .. words])).Failed().Error);

        Assert.Equal(["@-a-changelog"], await TopicsAsync(Application));
        Assert.Equal("", await OffsetsAsync(Application));
    }

    [Fact]
    public async Task Members_are_removed_only_by_force_and_never_in_a_dry_run()
    {
        const string Application = "live";
        await CreateAsync(Application, "@-a-changelog");
        // A static member stays in its group when it stops, like an instance of Kafka Streams.
        await using (var consumer = new KafkaConsumer<string?, string?>(new ConsumerOptions
        {
            BootstrapServers = cluster.BootstrapServers,
            GroupId = Application,
            GroupInstanceId = "one",
            GroupProtocol = GroupProtocol.Classic,
            AutoOffsetReset = AutoOffsetReset.Earliest,
        }))
        {
            consumer.Subscribe(["orders"]);
            await Until.ReachedAsync("the member reads", async () => (await consumer.PollAsync(TimeSpan.FromSeconds(1))).Count > 0);
        }

        Assert.Contains("Consumer group 'live' is still active", (await RunAsync(Application)).Failed().Error);
        Assert.Equal("Force deleting all active members in the group: live", (await RunAsync(Application, "--force", "--dry-run")).Succeeded().Lines[0]);
        Assert.Single((await cluster.Admin.DescribeConsumerGroupsAsync([Application]))[Application].Value.Members);
        Assert.Single(await TopicsAsync(Application));

        (await RunAsync(Application, "--force", "--input-topics", "orders", "--to-offset", "1")).Succeeded();

        Assert.Empty((await cluster.Admin.DescribeConsumerGroupsAsync([Application]))[Application].Value.Members);
        Assert.Equal("1 1 0", await OffsetsAsync(Application));
        await Until.ReachedAsync("the changelog is gone", async () => await TopicsAsync(Application) is []);
    }

    [Fact]
    public async Task A_shift_without_a_committed_offset_starts_where_the_properties_say()
    {
        await File.WriteAllTextAsync(_file, "auto.offset.reset=earliest");
        (await RunAsync("unread", "--input-topics", "orders", "--shift-by", "1", "--config-file", _file)).Succeeded();
        Assert.Equal("1 1 0", await OffsetsAsync("unread"));
    }

    [Fact]
    public async Task Json_lists_the_actions()
    {
        await CreateAsync("json", "@-a-changelog");
        using var json = JsonDocument.Parse((await RunAsync("json", "--input-topics", "orders", "--dry-run", "--output", "json")).Succeeded().Out);
        Assert.Equal(
            ["reset orders", "reset orders", "reset orders", "delete json-a-changelog"],
            json.RootElement.EnumerateArray().Select(static row => $"{row.GetProperty("action")} {row.GetProperty("topic")}"));
    }

    [Fact]
    public void The_default_broker_does_not_silently_replace_that_of_the_properties()
    {
        StreamsResetTool.RequireDefaultServer([]);
        Assert.Throws<UsageException>(static () => StreamsResetTool.RequireDefaultServer(new() { ["bootstrap.servers"] = "other:9092" }));
    }

    /// <summary>Apache's tool prints partitions and topics in the order of a hash table, and its deprecation warning to standard output.</summary>
    private static string Sorted(string text)
    {
        text = Warning().Replace(text, "");
        text = Inferred().Replace(text, static list => string.Join(", ", list.Value.Split(", ").Order(StringComparer.Ordinal)));
        return PartitionLines().Replace(text, static lines => string.Join('\n', lines.Value.TrimEnd('\n').Split('\n').Order(StringComparer.Ordinal)) + "\n");
    }

    [GeneratedRegex(@"^WARN: .*\n", RegexOptions.Multiline)]
    private static partial Regex Warning();

    [GeneratedRegex(@"(?<=inferred internal topics \[)[^\]]+")]
    private static partial Regex Inferred();

    [GeneratedRegex(@"(^Topic: .*\n)+|(^New offset .*\n)+|(^Partition .*\n)+", RegexOptions.Multiline)]
    private static partial Regex PartitionLines();

    private Task<ToolResult> CompareAsync(string name, string arguments) => Comparison.SameAsync(
        cluster, $"streams-reset-{name}", Tool, $"--application-id @ {arguments}".Replace("@", $"{name}-by-{{by}}", StringComparison.Ordinal), shape: Sorted);

    private Task<ToolResult> RunAsync(string application, params string[] arguments) =>
        OurTool.RunAsync(Tool, ["--bootstrap-server", cluster.BootstrapServers, "--application-id", application, .. arguments]);

    /// <summary>Creates topics, in whose names @ stands for the application.</summary>
    private async Task CreateAsync(string application, params string[] topics)
    {
        (await cluster.Admin.CreateTopicsAsync(topics.Select(topic => new NewTopic(topic.Replace("@", application, StringComparison.Ordinal), 1, 1))))
            .EnsureSuccess();
        await Until.ReachedAsync("the topics are listed", async () => (await TopicsAsync(application)).Length == topics.Length);
    }

    private async Task<string[]> TopicsAsync(string application) =>
    [
        .. (await cluster.Admin.ListTopicsAsync()).Select(topic => topic.Name.Replace(application, "@", StringComparison.Ordinal))
            .Where(static name => name.Contains('@')).Order(StringComparer.Ordinal),
    ];

    /// <summary>The group's offsets in the partitions of <c>orders</c>.</summary>
    private async Task<string> OffsetsAsync(string group)
    {
        var committed = (await cluster.Admin.ListConsumerGroupOffsetsAsync(group)).EnsureSuccess();
        var offsets = Enumerable.Range(0, 3).Select(partition => committed.GetValueOrDefault(new TopicPartition("orders", partition))?.Offset);
        return string.Join(' ', offsets).Trim();
    }
}
