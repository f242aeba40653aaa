using System.Text.Json.Nodes;
using Barnabas.Metadata.Images;
using Barnabas.Testing;
using Barnabas.Tools.Declaring;
using Barnabas.Tools.Running;
using Barnabas.Tools.Tests.Running;

namespace Barnabas.Tools.Tests.Declaring;

/// <summary>What a pipeline does with the files of a cluster.</summary>
[Slow]
public sealed class ApplyToolTests : PipelineTests
{
    [Fact]
    public async Task A_second_run_changes_nothing_until_the_password_does()
    {
        string file = $$"""
            teams: { shop: { users: [shop], reads: [stock.levels], quota: { producer_byte_rate: 10MB } } }
            users: { shop: {{Password}} }
            topics: [{ name: shop.orders, partitions: 2, config: { retention.ms: 30d, min.cleanable.dirty.ratio: 0.50 } }]
            topicRules: { shop: prefix=shop. retention.ms=1d.. }
            """;
        ToolResult plan = await ApplyAsync(file, "--dry-run --output json");
        Assert.Equal((2, 9), (plan.ExitCode, JsonNode.Parse(plan.Out)!.AsArray().Count));
        Assert.Contains("--yes", (await ApplyAsync(file, "")).Failed().Error);
        Assert.DoesNotContain("first-secret", $"{(await ApplyAsync(file)).Succeeded()}");
        Assert.Equal("2592000000", Image.Configurations.OfTopic("shop.orders")["retention.ms"]);

        MetadataImage before = Image;
        Assert.Equal("Nothing to change.\n", (await ApplyAsync(file)).Succeeded().Out);
        Assert.Same(before.Scram, Image.Scram);
        Assert.Same(before.Configurations, Image.Configurations);

        await File.WriteAllTextAsync(Home.Combine("password"), "second-secret");
        Assert.StartsWith("change user shop", Assert.Single((await ApplyAsync(file)).Succeeded().Lines));
        (await ApplyAsync(file, "--dry-run")).Succeeded();
        (await ApplyAsync(await As(TestUser.Admin).RunAsync("export"), "--dry-run", "export")).Succeeded();
    }

    [Fact]
    public async Task An_export_is_ASCII_and_describes_odd_names_and_values()
    {
        (await ApplyAsync("""
            users: { "a, b": { force: true } }
            topics: [{ name: short, config: { retention.ms: 168ms } }]
            acls:
            - { user: "CN=import,O=Müller \U0001F642 GmbH", topic: payroll, operations: [Read], deny: true }
            - { user: "User:intern", group: "\u212Aelvin\u2028", operations: [Read], force: true }
            - { user: "Group:devs", topic: payroll, operations: [Read], force: true }
            quotas: [{ clientId: "${app}", config: { request_percentage: 5 }, force: true }]
            """)).Succeeded();

        string export = await As(TestUser.Admin).RunAsync("export");

        Assert.True(System.Text.Ascii.IsValid(export), export);
        Assert.Contains(@"O=M\u00FCller \U0001F642 GmbH", export);
        Assert.Equal("Nothing to change.\n", (await ApplyAsync(export, "--dry-run")).Succeeded().Out);
    }

    [Theory]
    [InlineData("config: { retention.ms: 1h }")]
    [InlineData("config: {}")]
    [InlineData("config: { retention.ms: forever, cleanup.policy: compact }")]
    [InlineData("config: { retention.ms: forever }, partitions: 2")]
    [InlineData("delete: true")]
    public async Task A_loss_needs_its_own_flag(string change)
    {
        (await ApplyAsync("topics: [{ name: orders, config: { retention.ms: forever } }]")).Succeeded();
        await As(TestUser.Admin).RunAsync("produce orders", "a pen\n");
        string file = $"topics: [{{ name: new }}, {{ name: orders, {change} }}]";

        Assert.Contains("--allow-data-loss", (await ApplyAsync(file)).Failed().Error);
        Assert.Null(Image.Topics.Find("new"));

        (await ApplyAsync(file, "--yes --allow-data-loss")).Succeeded();
        (await ApplyAsync(file, "--dry-run")).Succeeded();
    }

    [Theory]
    [InlineData("{ name: b, config: { retension.ms: 1 } }", "retension.ms")]
    [InlineData("{ name: b, replicas: 3 }", "3")]
    [InlineData("{ name: b, partitions: 9 }\ntopicRules: { small: partitions=..4 }", "The rule 'small'")]
    public async Task A_mistake_that_only_the_cluster_knows_stops_the_run_before_its_first_change(string topic, string cause)
    {
        MetadataImage before = Image;
        string error = (await ApplyAsync($"topics:\n- name: a\n- {topic}")).Failed().Error;

        Assert.Matches($"kafka.yaml:3: The topic b: .*{cause}", error);
        Assert.Null(Image.Topics.Find("a"));
        Assert.Same(before.Configurations, Image.Configurations);
    }

    [Fact]
    public async Task A_removed_line_revokes_only_what_no_other_file_declares()
    {
        const string Stock = "teams: { stock: { users: [stock] } }";
        const string Shop = "teams: { shop: { users: [shop], reads: [stock.levels] } }";
        (await ApplyAsync($"{Shop}\nusers: {{ shop: {Password} }}\nquotas: [{{ user: shop, config: {{ request_percentage: 5 }} }}]", owner: "shop")).Succeeded();
        await As(TestUser.Admin).RunAsync("acls --add --allow-principal User:guest --operation Read --topic stock.levels --topic other");
        await Kafka.UntilAsync(async _ => (await AclsOfAsync("guest")).Length == 2, "the ACLs exist");

        (await ApplyAsync(Stock, owner: "stock")).Succeeded();
        Assert.Equal(["other"], await AclsOfAsync("guest"));
        Assert.Contains("stock.levels", await AclsOfAsync("shop"));
        Assert.Contains("The owner shop", (await ApplyAsync($"{Stock}\nquotas: [{{ user: shop, config: {{ request_percentage: 9 }} }}]", owner: "stock")).Failed().Error);

        Assert.Contains("cut off", (await ApplyAsync("topics: []", owner: "shop")).Failed().Error);
        (await ApplyAsync(Shop.Replace("stock.levels", ""), owner: "shop")).Succeeded();
        Assert.Equal(["shop.", "shop.", "shop."], await AclsOfAsync("shop"));
        Assert.DoesNotContain(Image.Scram.Credentials.Keys, static key => key.User == "shop");
        Assert.Empty(Image.ClientQuotas.Entities);

        (await ApplyAsync("topics: []", "--yes --allow-mass-removal", "shop")).Succeeded();
        Assert.Empty(await AclsOfAsync("shop"));
    }

    [Fact]
    public async Task A_file_that_is_cut_off_renamed_or_mistaken_for_another_changes_nothing()
    {
        const string Teams = "teams: { a: { users: [a] }, b: { users: [b] } }";
        const string Shared = "acls: [{ user: watch, topic: '*', operations: [Describe, DescribeConfigs] }]";
        (await ApplyAsync($"{Teams}\n{Shared}\nusers: {{ a: {Password}, b: {Password} }}")).Succeeded();
        (await ApplyAsync($"teams: {{ c: {{ users: [c] }} }}\n{Shared.Replace("watch", "other")}", owner: "team")).Succeeded();
        MetadataImage before = Image;

        Assert.Contains("cut off", (await ApplyAsync($"{Teams}\n{Shared}")).Failed().Error);
        Assert.Contains("another file", (await ApplyAsync($"teams: {{ d: {{ users: [d] }} }}\n{Shared.Replace("watch", "other")}", owner: "team")).Failed().Error);
        Assert.Contains("owner: team", (await ApplyAsync("teams: { c: { users: [thief] } }", owner: "renamed")).Failed().Error);
        Assert.Same(before.Scram, Image.Scram);
        Assert.Same(before.Acls, Image.Acls);

        (await ApplyAsync($"owner: team\nteams: {{ c: {{ users: [c] }} }}\n{Shared.Replace("watch", "other")}", "--dry-run", "renamed")).Succeeded();
    }

    [Fact]
    public async Task A_new_team_removes_many_ACLs_that_were_added_by_hand_only_with_the_flag()
    {
        await As(TestUser.Admin).RunAsync("acls --add --allow-principal User:old --operation Read --operation Write --topic pay.a --topic pay.b --topic pay.c");
        await Kafka.UntilAsync(async _ => (await AclsOfAsync("old")).Length == 6, "the ACLs exist");

        Assert.Contains("added by hand", (await ApplyAsync("teams: { pay: { users: [pay] } }")).Failed().Error);
        (await ApplyAsync("teams: { pay: { users: [pay] } }", "--yes --allow-mass-removal")).Succeeded();
        Assert.Empty(await AclsOfAsync("old"));
    }

    [Fact]
    public async Task The_caller_cannot_lock_itself_out()
    {
        const string Others = "teams: { shop: { users: [shop] } }";
        (await ApplyAsync($"{Others}\nacls: [{{ user: ci, cluster: true, operations: [All] }}]", user: "ci")).Succeeded();

        Assert.Contains("from User:ci", (await ApplyAsync(Others, user: "ci")).Failed().Error);
        Assert.Single(await AclsOfAsync("ci"));
    }

    [Fact]
    public async Task A_run_succeeds_if_another_one_has_left_its_claims_since_the_plan()
    {
        const string Mine = "topics: [{ name: mine, config: { retention.ms: 1h } }]";
        await File.WriteAllTextAsync(Home.Combine("kafka.yaml"), Mine);
        using var keyboard = new HeldKeyboard();
        using var error = new StringWriter();
        var context = new ToolContext(keyboard, Stream.Null, error) { IsInputTerminal = true };
        string arguments = $"{Home.Combine("kafka.yaml")} --bootstrap-server {Kafka.BootstrapServers} {LoginOf(TestUser.Admin)}";
        Task<int> first = ToolRunner.RunAsync(new ApplyTool(), OurTool.Words(arguments), context, TestContext.Current.CancellationToken);
        await Task.WhenAny(first, keyboard.Asked.Task);

        (await ApplyAsync("topics: [{ name: other, config: { retention.ms: 1h } }]")).Succeeded();
        keyboard.Answered.SetResult();

        Assert.True(await first == 0, error.ToString());
        Assert.Equal("Nothing to change.\n", (await ApplyAsync(Mine, "--dry-run")).Out);
    }

    [Fact]
    public async Task The_record_of_a_file_survives_a_replacement_of_all_settings_and_its_loss_is_reported()
    {
        string file = $"users: {{ shop: {Password} }}";
        Assert.DoesNotContain("no record", (await ApplyAsync(file)).Succeeded().Error);

        var nothing = new Dictionary<Client.Administration.Configs.ConfigResource, IReadOnlyDictionary<string, string>>
        {
            [Client.Administration.Configs.ConfigResource.AllBrokers] = new Dictionary<string, string>(),
        };
        (await Kafka.Admin.AlterConfigsAsync(nothing)).EnsureSuccess();
        Assert.DoesNotContain("no record", (await ApplyAsync(file)).Succeeded().Error);

        string record = Assert.Single(Image.Configurations.Of(ConfigResource.ClusterDefault).Keys);
        await As(TestUser.Admin).RunAsync($"configs --alter --broker-defaults --delete-config {record}");
        Assert.Contains("no record of", (await ApplyAsync(file)).Succeeded().Error);
    }

    [Fact]
    public async Task The_usage_names_who_wrote_and_what_each_prefix_stores()
    {
        await Kafka.CreateTopicAsync("shop.orders", partitions: 3);
        await As(TestUser.Admin).RunAsync("produce shop.orders", new string('x', 5000));

        JsonNode usage = JsonNode.Parse(await As(TestUser.Admin).RunAsync("usage --output json"))![0]!;

        JsonNode user = Assert.Single(usage["users"]!.AsArray())!;
        JsonNode prefix = Assert.Single(usage["prefixes"]!.AsArray(), static one => $"{one!["prefix"]}" == "shop.")!;
        Assert.Equal(("admin", 3), ($"{user["user"]}", (int)prefix["partitions"]!));
        Assert.InRange((long)user["written"]!, 5000, 6000);
        Assert.InRange((long)prefix["stored"]!, 5000, 6000);
    }

    /// <summary>Answers a question with yes, but only when the test allows it.</summary>
    private sealed class HeldKeyboard() : MemoryStream("y\n"u8.ToArray())
    {
        public TaskCompletionSource Asked { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TaskCompletionSource Answered { get; } = new();

        public override int ReadByte()
        {
            Asked.TrySetResult();
            return Answered.Task.Wait(TimeSpan.FromMinutes(1)) ? base.ReadByte() : -1;
        }
    }
}
