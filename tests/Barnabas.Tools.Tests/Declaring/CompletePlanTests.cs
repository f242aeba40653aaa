using System.Collections.Immutable;
using Barnabas.Testing;
using Barnabas.Tools.Tests.Running;
using Barnabas.Tools.Tests.Status;

namespace Barnabas.Tools.Tests.Declaring;

/// <summary>A plan names every difference, and needs neither secrets nor the right to change anything.</summary>
[Slow]
public sealed class CompletePlanTests : PipelineTests
{
    [Fact]
    public async Task Settings_and_limits_that_were_added_by_hand_differ_and_are_removed()
    {
        const string Text = """
            teams: { pay: { users: [pay], quota: { producer_byte_rate: 1MB } } }
            topics: [{ name: pay.in, config: { retention.ms: 30d } }]
            """;
        Assert.Contains("(keeps 30 days)", (await ApplyAsync(Text)).Succeeded().Out);
        await ByHandAsync(
            "configs --alter --topic pay.in --add-config retention.bytes=1000000,leader.replication.throttled.replicas=0:1",
            "configs --alter --user pay --add-config consumer_byte_rate=5");

        ToolResult plan = await ApplyAsync(Text, "--dry-run");
        Assert.Equal(2, plan.ExitCode);
        Assert.Equal(
            [
                "change topic pay.in  retention.bytes: 1000000 -> default (added by hand)",
                "remove quota of user=pay  consumer_byte_rate: 5 -> default (added by hand)",
            ],
            plan.Lines);

        (await ApplyAsync(Text)).Succeeded();
        Assert.Equal(["leader.replication.throttled.replicas", "retention.ms"], Image.Configurations.OfTopic("pay.in").Keys);
    }

    [Fact]
    public async Task A_setting_that_was_added_by_hand_to_keep_records_needs_the_flag()
    {
        const string Text = "topics: [{ name: orders }]";
        (await ApplyAsync(Text)).Succeeded();
        await ByHandAsync("topics set orders retention.ms=-1 --yes");

        Assert.Contains("--allow-data-loss", (await ApplyAsync(Text)).Failed().Error);
    }

    [Fact]
    public async Task One_obstacle_hides_no_other_difference()
    {
        const string Text = """
            teams: { pay: { users: [pay] } }
            topics: [{ name: pay.in, partitions: 2 }, { name: pay.out, config: { retention.ms: 30d } }, { name: pay.gone }]
            """;
        (await ApplyAsync(Text)).Succeeded();
        await ByHandAsync(
            "topics --alter --topic pay.in --partitions 4",
            "topics delete pay.gone --yes",
            "topics create pay.extra",
            "acls --add --allow-principal User:guest --operation Read --topic pay.in",
            "acls --add --allow-principal User:pay --operation Read --topic salaries");

        ToolResult nightly = await ApplyAsync(Text, "--dry-run");
        Assert.Equal(2, nightly.ExitCode);
        Assert.Contains("differ topic pay.in  partitions: 4, declared: 2", nightly.Lines);
        Assert.Matches("(?s)remove ACL Allow User:guest.*DATA LOSS: The topic pay.gone was deleted", nightly.Out);
        Assert.Matches("(?s)pay.extra is in no file.*'salaries' is in no file", nightly.Error);
        Assert.Contains("partitions cannot be removed", (await ApplyAsync(Text, Forced)).Failed().Error);

        ToolResult edit = await ApplyAsync(Text.Replace("partitions: 2", "partitions: 3").Replace("30d", "1d"), "--dry-run");
        Assert.Matches("(?s)User:guest.*DATA LOSS: The topic pay.out", edit.Failed().Out);
    }

    [Fact]
    public async Task A_deleted_topic_comes_back_only_with_the_flag_unless_the_file_has_deleted_it()
    {
        const string Text = "topics: [{ name: prices }]";
        (await ApplyAsync(Text)).Succeeded();
        await ByHandAsync("topics delete prices --yes");

        Assert.Contains("barnabas undo prices", (await ApplyAsync(Text)).Failed().Error);
        Assert.Contains("barnabas undo prices", (await ApplyAsync(Text, owner: "renamed")).Failed().Error);
        Assert.Null(Image.Topics.Find("prices"));
        (await ApplyAsync(Text, "--yes --allow-data-loss")).Succeeded();

        (await ApplyAsync("topics: [{ name: prices, delete: true }]", "--yes --allow-data-loss")).Succeeded();
        (await ApplyAsync(Text)).Succeeded();
    }

    [Fact]
    public async Task The_order_of_cleanup_policies_is_no_difference()
    {
        (await ApplyAsync("topics: [{ name: a, config: { cleanup.policy: 'delete,compact' } }]")).Succeeded();

        (await ApplyAsync("topics: [{ name: a, config: { cleanup.policy: 'compact, delete' } }]", "--dry-run")).Succeeded();
    }

    [Fact]
    public async Task A_user_who_may_only_describe_makes_the_plan_without_passwords()
    {
        string text = $$"""
            users: { pay: {{Password}} }
            topicRules: { small: partitions=..4 retention.ms=..30d }
            topics:
            - { name: pay.in, config: { retention.ms: 30d } }
            """;
        (await ApplyAsync(text)).Succeeded();
        File.Delete(Home.Combine("password"));

        Assert.Contains("not compared, because their secrets are missing: pay", (await ApplyAsync(text, "--dry-run", user: "review")).Succeeded().Error);
        ToolResult plan = await ApplyAsync($"{text.Replace(": 30d", ": 1d")}\n- {{ name: pay.out }}", "--dry-run", user: "review");
        Assert.True(plan.ExitCode == 2, plan.Error);
        Assert.Matches("(?s)add    topic pay.out.*DATA LOSS: The topic pay.in", plan.Out);
        Assert.Contains("The rule 'small'", (await ApplyAsync($"{text}\n- {{ name: big, partitions: 9 }}", "--dry-run", user: "review")).Failed().Error);
        Assert.Contains("kafka.yaml:1", (await ApplyAsync(text)).Failed().Error);
    }

    [Fact]
    public async Task A_team_applies_its_own_topics_with_its_own_rights()
    {
        const string Text = "topics: [{ name: shop.orders, partitions: 2, config: { retention.ms: 30d, max.message.bytes: 2000000 } }]";
        (await ApplyAsync("teams: { shop: { users: [team] } }")).Succeeded();

        (await AsTeamAsync(Text)).Succeeded();
        Assert.Equal("Nothing to change.\n", (await AsTeamAsync(Text, "--dry-run")).Succeeded().Out);
        (await AsTeamAsync(Text.Replace(", max.message.bytes: 2000000", "").Replace("partitions: 2", "partitions: 3"))).Succeeded();
        Assert.Equal(["retention.ms"], Image.Configurations.OfTopic("shop.orders").Keys);
        Assert.Contains("--allow-data-loss", (await AsTeamAsync("topics: [{ name: shop.orders }]")).Failed().Error);

        Assert.Contains("needs All on the topic", (await AsTeamAsync("topics: [{ name: shop.new }, { name: stock.levels }]")).Failed().Error);
        Assert.Contains("AlterConfigs on the cluster", (await AsTeamAsync("topics: [{ name: shop.new }]\nusers: { friend: {} }")).Failed().Error);
        Assert.Null(Image.Topics.Find("shop.new"));

        (await AsTeamAsync("topics: [{ name: shop.orders, delete: true }]", "--yes --allow-data-loss")).Succeeded();
        Assert.Null(Image.Topics.Find("shop.orders"));

        Task<ToolResult> AsTeamAsync(string text, string flags = "--yes") => ApplyAsync(text, flags, "topics", "team");
    }

    [Fact]
    public async Task A_moving_partition_is_no_obstacle()
    {
        const string Text = "topics: [{ name: prices, replicas: 1 }]";
        await using var kafka = await KafkaCluster.StartAsync(brokers: 3);
        var person = new OnCall(kafka.BootstrapServers);
        await person.RunAsync("topics --create --topic prices --replica-assignment 1");
        await kafka.UntilAsync(_ => Task.FromResult(kafka.Broker.Image.Topics.Find("prices") is not null), "the topic exists");
        await kafka.Node(2).StopAsync();
        await kafka.Admin.AlterPartitionReassignmentsAsync(
            new Dictionary<Client.TopicPartition, ImmutableArray<int>?> { [new("prices", 0)] = [2] });
        await kafka.UntilAsync(
            _ => Task.FromResult(kafka.Broker.Image.Topics.Find("prices")!.Partitions[0].Replicas.Length == 2), "the partition moves");

        Assert.Equal("Nothing to change.\n", await person.RunAsync("apply - --owner kafka --yes", Text));
        Assert.Contains("replicas: 1", await person.RunAsync("export"));
    }
}
