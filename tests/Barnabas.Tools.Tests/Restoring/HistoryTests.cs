using System.Text.Json;
using Barnabas.Client;
using Barnabas.Client.Administration.Topics;
using Barnabas.Client.Consuming;
using Barnabas.Tools.Tests.Running;

namespace Barnabas.Tools.Tests.Restoring;

/// <summary>Mistakes that the backup's history undoes.</summary>
[Slow]
public sealed class HistoryTests
{
    private const string OnlyScram = "listener.security.protocol.map=PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT\n"
        + "inter.broker.listener.name=PLAINTEXT\nsasl.enabled.mechanisms=SCRAM-SHA-512\nsasl.mechanism.inter.broker.protocol=SCRAM-SHA-512\n";

    private const string Backup = "barnabas.remote.storage.backup.";

    private static readonly TopicPartition Orders = new("orders", 0);
    private static readonly (long, string)[] Written = [(0, "a0"), (1, "a1"), (2, "a2")];

    [Fact]
    public async Task A_mistyped_retention_of_a_tiered_topic_is_undone_for_the_topic_and_for_the_cluster()
    {
        // Points are thinned out after 60 rounds, and the chosen one has to outlast a slow machine.
        await using var site = await StartAsync(("barnabas.remote.storage.sweep.interval.ms", "400"), (Backup + "interval.ms", "1000"));
        await CommitAsync(site, 1);
        (await site.Kafka.Admin.AlterShareGroupOffsetsAsync("queue", new Dictionary<TopicPartition, long> { [Orders] = 2 })).EnsureSuccess();
        await site.NextPointAsync();
        string at = $"--at {TimeProvider.System.GetUtcNow():O}";
        await CommitAsync(site, 3);
        await ConfigureAsync(site, "--topic orders --add-config retention.ms=7");
        await site.UntilPromisedAsync("the expiry", static now => now.GetProperty("partitions")[0].GetProperty("start").GetInt64() >= 2);
        await site.NextPointAsync(count: 3);

        Assert.Contains("Choose another name with --as", (await RestoreAsync(site, $"--topic orders {at}")).Failed().Error);
        string said = (await RestoreAsync(site, $"--topic orders --as before {at}")).Succeeded().Out;
        await site.LoseDisksAsync();
        Assert.Contains("Group billing continues at offset 1 of partition 0", said);
        Assert.Contains("Group queue continues at offset 2 of partition 0", said);
        Assert.Contains("Copied 3 records into before", said);

        await site.RestoreAllAsync("new", at);
        await site.Kafka.StartAgainAsync();
        await site.NextPointAsync();
        Assert.Equal(Written, await site.ReadAsync(Orders));
        Assert.Equal(1, await CommittedAsync(site));
        Assert.Null(site.Kafka.Broker.Image.Topics.Find("before"));
    }

    [Fact]
    public async Task Deleted_topics_are_listed_and_come_back_with_offsets_and_schemas_even_without_a_history()
    {
        await using var site = await StartAsync(LostCluster.NoHistory, ("barnabas.remote.storage.sweep.interval.ms", "400"));
        using var http = new HttpClient(new HttpClientHandler { UseProxy = false });
        (await http.PostAsJsonAsync($"{site.Kafka.SchemaRegistryUrl}/subjects/a/versions", new { schema = "\"int\"" })).EnsureSuccessStatusCode();
        await CommitAsync(site, 2);
        await site.NextPointAsync();
        await ConfigureAsync(site, "--entity-type brokers --entity-default --delete-config barnabas.schema.registry.guard");
        (await site.Kafka.Admin.DeleteTopicsAsync(["orders", "_schemas"])).EnsureSuccess();
        await site.NextPointAsync(count: 4);

        JsonElement listed = JsonElement.Parse((await site.RestoreAsync(1, "--list --output json")).Succeeded().Out)[0];
        var deleted = listed.GetProperty("deletedTopics").EnumerateArray()
            .ToDictionary(static row => $"{row.GetProperty("topic")}", static row => $"{row.GetProperty("point")}");
        Assert.Equal(["_schemas", "orders"], deleted.Keys.Order(StringComparer.Ordinal));
        Assert.Matches("history reaches from 2.*Z to 2.*Z", (await site.RestoreAsync(1, "--dry-run --at 2h")).Failed().Error);
        Assert.Matches("future.*history reaches from 2", (await site.RestoreAsync(1, "--dry-run --at 2999-01-01")).Failed().Error);

        (await RestoreAsync(site, $"--topic orders --point {deleted["orders"]}")).Succeeded();
        (await RestoreAsync(site, "--topic _schemas")).Succeeded();
        Assert.Equal(Written, await site.ReadAsync(Orders));
        Assert.Equal(2, await CommittedAsync(site));
        Assert.Contains("int", await http.GetStringAsync($"{site.Kafka.SchemaRegistryUrl}/schemas/ids/1"));
    }

    [Fact]
    public async Task Offsets_of_a_running_group_are_printed_as_the_reset_takes_them()
    {
        await using var site = await StartAsync();
        await CommitAsync(site, 2);
        await site.NextPointAsync();
        string advice;
        await using (var member = site.Kafka.CreateConsumer<string, string>("billing"))
        {
            member.Subscribe(["orders"]);
            Assert.NotEmpty(await member.PollAsync(LostCluster.Bound));
            advice = (await RestoreAsync(site, "--topic orders --as copy")).Succeeded().Error;
        }

        string file = Path.Combine(site.Store, "..", "offsets.csv");
        await File.WriteAllTextAsync(file, advice.Split("--from-file:")[1].Trim());
        string reset = $"--bootstrap-server {site.Kafka.BootstrapServers} --group billing --reset-offsets --execute --from-file";
        (await OurTool.RunAsync("consumer-groups", [.. OurTool.Words(reset), file])).Succeeded();
        Assert.Equal(2, await CommittedAsync(site, "copy"));
    }

    [Fact]
    public async Task An_offline_topic_neither_holds_up_the_others_nor_is_erased_by_its_exclusion()
    {
        await using var site = await LostCluster.StartAsync(3, LostCluster.NoHistory, ("barnabas.remote.storage.sweep.interval.ms", "400"));
        NewTopic[] topics = [new("orders") { Assignments = [[3]] }, new("other") { Assignments = [[1]] }];
        (await site.Kafka.Admin.CreateTopicsAsync(topics)).EnsureSuccess();
        await using var producer = site.Kafka.CreateProducer<string, string>();
        await LostCluster.SendAsync(producer, Orders, "a0", "a1", "a2");
        await site.NextPointAsync();
        await site.Kafka.Node(3).StopAsync();
        await LostCluster.SendAsync(producer, new TopicPartition("other", 0), "later");

        await site.UntilPromisedAsync(
            "the later record, without a choice",
            static now => now.GetProperty("partitions")[1].GetProperty("end").GetInt64() == 1
                && $"{now.GetProperty("warnings")}".Contains("orders-0 has no leader at this restore point")
                && !$"{now.GetProperty("refusals")}".Contains("--point"));

        await ConfigureAsync(site, $"--entity-type brokers --entity-default --add-config {Backup}exclude.topics=orders");
        await site.NextPointAsync(count: 5);
        Assert.Matches("orders +excluded", (await site.RestoreAsync(1, "--list")).Succeeded().Out);
        (await RestoreAsync(site, "--topic orders --as copy")).Succeeded();
        Assert.Equal(Written, await site.ReadAsync(new TopicPartition("copy", 0)));
    }

    [Fact]
    public async Task A_topic_whose_exclusion_has_ended_is_not_listed_as_excluded()
    {
        await using var site = await LostCluster.StartAsync(1);
        await site.Kafka.CreateTopicAsync("orders", 1);
        await using var producer = site.Kafka.CreateProducer<string, string>();
        await LostCluster.SendAsync(producer, Orders, "a0");
        await site.NextPointAsync();
        await ConfigureAsync(site, $"--entity-type brokers --entity-default --add-config {Backup}exclude.topics=orders");
        await site.NextPointAsync(count: 3);

        await ConfigureAsync(site, $"--entity-type brokers --entity-default --delete-config {Backup}exclude.topics");
        await site.NextPointAsync(count: 3);

        Assert.Matches("orders +saved again", (await site.RestoreAsync(1, "--list")).Succeeded().Out);
    }

    [Fact]
    public async Task A_clean_shutdown_saves_the_last_records()
    {
        await using var site = await LostCluster.StartAsync(1, (Backup + "interval.ms", "3600000"), (Backup + "shutdown.timeout.ms", "60000"));
        await site.Kafka.CreateTopicAsync("orders", 1);
        await site.UntilPromisedAsync("the first point", static now => now.GetProperty("consistent").GetBoolean());
        await using var producer = site.Kafka.CreateProducer<string, string>();
        await LostCluster.SendAsync(producer, Orders, "a0", "a1");

        await site.Kafka.Node(1).StopAsync();

        Assert.Contains("orders-0: offsets 0 to 1 come back", (await site.RestoreAsync(1, "--dry-run")).Succeeded().Out);
        string verdict = (await site.RestoreAsync(1, "--verify")).Succeeded().Out;
        Assert.Matches(@"(?s)^Age: \d+ s.*Size: [1-9].*Verdict: The object store has a complete", verdict);
        Assert.DoesNotContain("lost", verdict);
    }

    [Fact]
    public async Task A_rehearsal_changes_nothing_in_the_original_store_and_does_not_need_it_afterwards()
    {
        await using var site = await StartAsync();
        await site.NextPointAsync();
        await site.LoseDisksAsync();
        await using var trial = await LostCluster.StartAsync(1);
        await trial.LoseDisksAsync();
        Directory.Delete(trial.Store, recursive: true);
        Directory.CreateDirectory(trial.Store);
        string[] objects = site.Objects();
        string live = Path.Combine(trial.Store, "..", "live.properties");
        await File.WriteAllTextAsync(live, $"barnabas.remote.storage.url={new Uri(site.Store).AbsoluteUri}");
        string[] flags = ["--rehearse-from", live, "--cluster-id", "trial", "--config"];

        Assert.Contains("never takes a store over", (await OurTool.RunAsync("restore", [.. flags, site.WriteConfiguration(1)])).Failed().Error);
        (await OurTool.RunAsync("restore", [.. flags, trial.WriteConfiguration(1)])).Succeeded();

        Assert.Equal(objects, site.Objects());
        Directory.Delete(site.Store, recursive: true);
        trial.Kafka.Node(1).ClusterId = "trial";
        await trial.Kafka.StartAgainAsync();
        Assert.Equal(Written, await trial.ReadAsync(Orders));
        await trial.NextPointAsync();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_cluster_that_needs_scram_is_restored_only_with_a_user(bool savesCredentials)
    {
        await using var site = await LostCluster.StartAsync(1, savesCredentials ? [(Backup + "scram.credentials", "true")] : []);
        await ConfigureAsync(site, "--entity-type users --entity-name admin --add-config SCRAM-SHA-512=[password=secret]");
        await site.NextPointAsync();
        byte[] key = site.Kafka.Broker.Image.Scram.Credentials.Values.Single().StoredKey.ToArray();
        await site.LoseDisksAsync();
        string[] objects = site.Objects();
        Assert.Equal(savesCredentials, File.ReadAllText(site.Files("points.json")[0]).Contains("storedKey"));

        ToolResult result = await site.RestoreAsync(1, "--cluster-id new --force", moreSettings: OnlyScram);
        if (!savesCredentials)
        {
            Assert.Contains("add --add-scram 'SCRAM-SHA-512=", result.Failed().Error);
            Assert.Equal(objects, site.Objects());
            result = await site.RestoreAsync(1, "--cluster-id new --force --add-scram SCRAM-SHA-512=[name=admin,password=x]", moreSettings: OnlyScram);
        }

        result.Succeeded();
        site.Kafka.Node(1).ClusterId = "new";
        await site.Kafka.StartAgainAsync();
        Assert.Equal(savesCredentials, key.SequenceEqual(site.Kafka.Broker.Image.Scram.Credentials.Values.Single().StoredKey.ToArray()));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_node_that_is_no_controller_takes_the_store_only_if_a_user_is_added(bool isControllerFirst)
    {
        const string Flags = "--cluster-id new --force --brokers 1,2";
        const string User = "--add-scram SCRAM-SHA-512=[name=admin,password=x]";
        using var data = new TemporaryDirectory();
        string onlyBroker = OnlyScram + $"""
            node.id=2
            process.roles=broker
            controller.quorum.voters=1@127.0.0.1:9093
            controller.listener.names=CONTROLLER
            listeners=PLAINTEXT://127.0.0.1:0
            log.dirs={data.Path.Replace('\\', '/')}
            """;
        await using var site = await LostCluster.StartAsync(1);
        await site.NextPointAsync();
        await site.LoseDisksAsync();
        string[] objects = site.Objects();

        string refusal = (await site.RestoreAsync(1, Flags, moreSettings: onlyBroker)).Failed().Error;
        Assert.Contains("Restore such a controller before this node, or give this node the same flag", refusal);
        Assert.Equal(objects, site.Objects());

        if (isControllerFirst)
        {
            (await site.RestoreAsync(1, $"{Flags} {User}", moreSettings: OnlyScram)).Succeeded();
            (await site.RestoreAsync(1, Flags, moreSettings: onlyBroker)).Succeeded();
        }
        else
        {
            (await site.RestoreAsync(1, $"{Flags} {User}", moreSettings: onlyBroker)).Succeeded();
            Assert.Contains("Nobody could log in", (await site.RestoreAsync(1, Flags, moreSettings: OnlyScram)).Failed().Error);
            (await site.RestoreAsync(1, $"{Flags} {User}", moreSettings: OnlyScram)).Succeeded();
        }

        Assert.Contains("cluster.id=new", File.ReadAllText(Path.Combine(data.Path, "meta.properties")));
    }

    /// <summary>Of the three records, two are only in tiered segments.</summary>
    private static async Task<LostCluster> StartAsync(params (string Key, string Value)[] settings)
    {
        var site = await LostCluster.StartAsync(1, settings);
        await site.CreateTieredAsync("orders");
        await using var producer = site.Kafka.CreateProducer<string, string>();
        await LostCluster.SendAsync(producer, Orders, "a0", "a1", "a2");
        await Poll.UntilAsync(
            "the uploads", LostCluster.Bound, () => !File.Exists(Path.Combine(site.Kafka.DataDirectory, "orders-0", $"{1:D20}.log")));
        return site;
    }

    private static async Task CommitAsync(LostCluster site, long offset)
    {
        var offsets = new Dictionary<TopicPartition, OffsetAndMetadata> { [Orders] = new(offset) };
        (await site.Kafka.Admin.AlterConsumerGroupOffsetsAsync("billing", offsets)).EnsureSuccess();
    }

    private static async Task<long?> CommittedAsync(LostCluster site, string topic = "orders") =>
        (await site.Kafka.Admin.ListConsumerGroupOffsetsAsync("billing", [new TopicPartition(topic, 0)])).Values.Single().Value?.Offset;

    private static async Task ConfigureAsync(LostCluster site, string flags) =>
        (await OurTool.RunAsync("configs", $"--bootstrap-server {site.Kafka.Node(1).Address} --alter {flags}")).Succeeded();

    private static Task<ToolResult> RestoreAsync(LostCluster site, string flags) => OurTool.RunAsync(
        "restore", ["--config", site.WriteConfiguration(1), .. OurTool.Words($"--bootstrap-server {site.Kafka.Node(1).Address} {flags}")]);
}
