using Barnabas.Broker.Configuration;
using Barnabas.Cli.Kubernetes;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Security;
using Barnabas.Metadata.Images;
using Barnabas.Network.Serving;
using Barnabas.Operations.Access;
using Barnabas.Operations.Declaring;
using Barnabas.Operations.Settings;
using Barnabas.Testing;
using Microsoft.Extensions.Logging.Abstractions;
using ConfigResource = Barnabas.Client.Administration.Configs.ConfigResource;

namespace Barnabas.Tools.Tests.Kubernetes;

public sealed class DeclarationsTests : IAsyncLifetime
{
    private const string NoCleanup =
        "max.compaction.lag.ms=9223372036854775807 min.compaction.lag.ms=9223372036854775807 retention.bytes=-1 retention.ms=-1";

    private KafkaCluster _kafka = null!;
    private AdminClient _admin = null!;
    private int _upgrades;

    private MetadataImage Image => _kafka.Nodes[0].Broker.Image;

    private IReadOnlyDictionary<string, string> ClusterSettings => Declarations.ClusterSettingsOf(Image);

    private AppliedDeclarations Applied => AppliedDeclarations.Read(ClusterSettings);

    public async ValueTask InitializeAsync()
    {
        _kafka = await KafkaCluster.StartAsync(
            new KafkaClusterOptions { SecurityProtocol = SecurityProtocol.SaslPlaintext, Users = [new TestUser("reports").Reads("by-hand")] });
        _admin = new AdminClient(AdminOptions.FromProperties(_kafka.ClientProperties()));
    }

    public async ValueTask DisposeAsync()
    {
        await _admin.DisposeAsync();
        await _kafka.DisposeAsync();
    }

    [Fact]
    public async Task A_rollback_gives_back_what_was_there_before()
    {
        const string Good = """ "topics": [{"name": "orders"}] """;
        await ApplyAsync(Good);
        await SetByHandAsync(ConfigResource.Topic("orders"), new() { ["retention.ms"] = "-1", ["max.message.bytes"] = "2000000" });

        await ApplyAsync(""" "topics": [{"name": "orders", "partitions": 2, "config": {"retention.ms": 60000, "segment.ms": 70000}}] """);
        Assert.Equal("max.message.bytes=2000000 retention.ms=60000 segment.ms=70000", SettingsOf("orders"));
        await ApplyAsync(""" "topics": [{"name": "orders", "config": {"retention.ms": 90000, "segment.ms": 70000}}] """);
        await ApplyAsync(Good);

        Assert.Equal("max.message.bytes=2000000 retention.ms=-1", SettingsOf("orders"));
        Assert.Equal(2, Image.Topics.Find("orders")!.Partitions.Length);
    }

    [Theory]
    [InlineData("retention.ms", "2592000000", "log.retention.hours", "720", "retention.ms=2592000000")]
    [InlineData("retention.ms", "7", "log.retention.minutes", "60", "retention.ms=3600000")]
    [InlineData("retention.ms", "7", "log.retention.hours", "-1", "retention.ms=-1")]
    [InlineData("retention.ms", "-1", "log.retention.ms", "${env:RETENTION}", "retention.ms=-1")]
    [InlineData("retention.bytes", "1000", "num.io.threads", "4", "retention.bytes=-1")]
    [InlineData("cleanup.policy", "compact", "log.retention.hours", "720", $"cleanup.policy=compact {NoCleanup}")]
    [InlineData("max.message.bytes", "1000", "num.io.threads", "4", "")]
    public async Task A_topic_inherits_its_retention_only_after_the_rollout(
        string key, string value, string brokerKey, string brokerValue, string meanwhile)
    {
        string moved = $$""" "topics": [{"name": "orders"}], "config": {"{{brokerKey}}": "{{brokerValue}}"} """;
        await ApplyAsync($$""" "topics": [{"name": "orders", "config": {"{{key}}": "{{value}}"} }] """);

        await ApplyAsync(moved, topicDefaults: []);
        await ApplyAsync(moved, topicDefaults: []);
        Assert.Equal(meanwhile, SettingsOf("orders"));

        await ApplyAsync(moved);
        Assert.Equal("", SettingsOf("orders"));
    }

    [Theory]
    [InlineData(""" "max.compaction.lag.ms": 1000 """, """ "min.compaction.lag.ms": 7000 """)]
    [InlineData(""" "min.compaction.lag.ms": 7000 """, """ "max.compaction.lag.ms": 1000 """)]
    public async Task Compaction_lags_of_two_releases_do_not_conflict(string before, string after)
    {
        await ApplyAsync($$""" "topics": [{"name": "orders", "config": { {{before}} } }] """);

        await ApplyAsync($$""" "topics": [{"name": "orders", "config": { {{after}} } }] """, topicDefaults: []);

        Assert.Equal("max.compaction.lag.ms=9223372036854775807 min.compaction.lag.ms=7000", SettingsOf("orders"));
    }

    [Fact]
    public async Task A_pod_that_starts_with_outdated_files_waits_only_until_they_are_updated()
    {
        const string Present = """ "topics": [{"name": "orders", "config": {"retention.ms": 1000}}] """;
        await ApplyAsync(Present);
        string? mounted = ReleaseText(""" "topics": [{"name": "orders", "config": {"retention.ms": -1}}] """);
        var awaited = new AwaitedRetention(Release.Parse(mounted), () => mounted ?? throw new IOException("No such file."), NullLogger.Instance);
        Assert.Equal((true, 0), (awaited.Includes("orders", Image), awaited.Revision()));

        mounted = null;
        Assert.Equal((1, true), (awaited.Revision(), awaited.Includes("orders", Image)));

        mounted = ReleaseText(Present);
        Assert.Equal((2, false), (awaited.Revision(), awaited.Includes("orders", Image)));
    }

    [Fact]
    public async Task A_pod_whose_release_is_rolled_back_while_it_starts_waits_too()
    {
        const string Before = """ "topics": [{"name": "orders"}] """;
        await ApplyAsync(Before);
        string abandoned = ReleaseText(""" "topics": [{"name": "orders", "config": {"retention.ms": -1}}], "config": {"log.retention.hours": 1} """);

        var awaited = new AwaitedRetention(Release.Parse(abandoned), () => ReleaseText(Before), NullLogger.Instance);

        Assert.True(awaited.Includes("orders", Image));
    }

    [Fact]
    public async Task A_pod_with_the_defaults_of_a_release_that_was_rolled_back_keeps_waiting()
    {
        const string Before = """ "topics": [{"name": "orders"}] """;
        await ApplyAsync(Before);
        string mounted = ReleaseText(""" "topics": [{"name": "orders", "config": {"retention.ms": -1}}], "config": {"log.retention.hours": 1} """);
        var awaited = new AwaitedRetention(Release.Parse(mounted), () => mounted, NullLogger.Instance);
        Assert.True(awaited.Includes("orders", Image));

        await ApplyAsync(Before);
        mounted = ReleaseText(Before);

        Assert.Equal((1, true), (awaited.Revision(), awaited.Includes("orders", Image)));
    }

    [Fact]
    public async Task A_pod_deletes_nothing_by_its_defaults_until_the_declared_retention_is_accepted()
    {
        const string Refused = """ "topics": [{"name": "orders", "config": {"retention.ms": -1, "segment.ms": "soon"}}] """;
        const string Accepted = """ "topics": [{"name": "orders", "config": {"retention.ms": -1}}] """;
        await ApplyAsync(""" "topics": [{"name": "orders"}] """);
        Assert.True(IsPaused(Accepted));

        await ApplyAsync(Refused);
        Assert.True(IsPaused(Refused));

        await ApplyAsync(Accepted);
        Assert.False(IsPaused(Accepted));

        await SetByHandAsync(ConfigResource.Topic("orders"), new() { ["retention.ms"] = null });
        Assert.False(IsPaused(Accepted));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task No_pod_applies_its_default_policy_to_the_retention_of_another_release(bool isRolledBack)
    {
        const string Expiring = """ "topics": [{"name": "orders", "config": {"retention.ms": -1}}] """;
        const string Compacted = """
            "topics": [{"name": "orders", "config": {"retention.ms": 1000}}], "config": {"log.cleanup.policy": "compact"}
            """;
        await ApplyAsync(Expiring);
        Assert.Equal((false, true), (IsPaused(Expiring), IsPaused(Compacted)));

        await ApplyAsync(Compacted, topicDefaults: []);
        Assert.Equal(("retention.ms=1000", true, true), (SettingsOf("orders"), IsPaused(Expiring), IsPaused(Compacted)));

        string last = isRolledBack ? Expiring : Compacted;
        await ApplyAsync(last, topicDefaults: []);
        Assert.Equal((true, true), (IsPaused(Expiring), IsPaused(Compacted)));

        await ApplyAsync(last);
        Assert.Equal((!isRolledBack, isRolledBack), (IsPaused(Expiring), IsPaused(Compacted)));
    }

    [Fact]
    public async Task A_new_default_policy_waits_for_a_refused_retention()
    {
        const string Refused = """ "topics": [{"name": "orders", "config": {"retention.ms": -1, "segment.ms": "soon"}}] """;
        await ApplyAsync(""" "topics": [{"name": "orders", "config": {"retention.ms": 1000}}], "config": {"log.cleanup.policy": "compact"} """);

        await ApplyAsync(Refused);
        Assert.Equal(("retention.ms=1000", true), (SettingsOf("orders"), IsPaused(Refused)));
    }

    [Fact]
    public async Task A_topic_that_gets_its_own_policy_does_not_wait_for_a_new_default_policy()
    {
        const string Expiring = """ "topics": [{"name": "orders"}] """;
        await ApplyAsync(""" "topics": [{"name": "orders"}], "config": {"log.cleanup.policy": "compact"} """);
        await ApplyAsync(Expiring, topicDefaults: []);
        Assert.True(IsPaused(Expiring));

        await SetByHandAsync(ConfigResource.Topic("orders"), new() { ["cleanup.policy"] = "delete" });

        Assert.False(IsPaused(Expiring));
    }

    [Theory]
    [InlineData(""" "cleanup.policy": "compact", """)]
    [InlineData("")] // The topic is to inherit its policy.
    public async Task A_topic_with_its_old_policy_gets_no_new_default_retention(string policy)
    {
        string refused = $$"""
            "topics": [{"name": "orders", "config": { {{policy}} "segment.ms": "soon"} }],
            "config": {"log.cleanup.policy": "compact", "log.retention.ms": 1000}
            """;
        await ApplyAsync(""" "topics": [{"name": "orders", "config": {"cleanup.policy": "delete"}}], "config": {"log.cleanup.policy": "compact"} """);
        Assert.True(IsPaused(refused));

        await ApplyAsync(refused, topicDefaults: new() { ["log.retention.ms"] = "1000" });

        Assert.Equal(("cleanup.policy=delete", true), (SettingsOf("orders"), IsPaused(refused)));
        Assert.DoesNotContain("log.retention.ms", ClusterSettings.Keys);
    }

    [Fact]
    public async Task A_new_default_policy_waits_even_if_no_rollout_has_ever_finished()
    {
        const string Compacted = """ "topics": [{"name": "orders"}], "config": {"log.cleanup.policy": "compact"} """;
        await ApplyAsync(""" "topics": [{"name": "orders"}] """, topicDefaults: []);

        Assert.True(IsPaused(Compacted));
    }

    [Fact]
    public async Task A_shorter_retention_applies_during_a_rollout_that_keeps_the_default_policy()
    {
        const string Before = """ "topics": [{"name": "orders", "config": {"retention.ms": -1}}] """;
        const string After = """ "topics": [{"name": "orders", "config": {"retention.ms": 1000}}] """;
        await ApplyAsync(Before);

        await ApplyAsync(After, topicDefaults: []);

        // Nothing is applied before every pod that is not terminating has the new values mounted.
        Assert.Equal(("retention.ms=1000", false), (SettingsOf("orders"), IsPaused(Before, mounted: After)));
    }

    [Fact]
    public async Task A_topic_that_is_no_longer_declared_keeps_its_settings()
    {
        await ApplyAsync(""" "topics": [{"name": "state", "config": {"cleanup.policy": "compact", "segment.ms": 70000}}] """);
        await ApplyAsync(""" "topics": [{"name": "state", "config": {"cleanup.policy": "compact"}}] """);
        await ApplyAsync(""" "topics": [] """);

        Assert.Equal("cleanup.policy=compact", SettingsOf("state"));
    }

    [Fact]
    public async Task A_value_that_was_set_by_hand_outlasts_the_declaration()
    {
        await ApplyAsync(""" "topics": [{"name": "orders", "config": {"retention.ms": 60000}}] """);
        await SetByHandAsync(ConfigResource.Topic("orders"), new() { ["retention.ms"] = "-1" });
        await ApplyAsync(""" "topics": [{"name": "orders"}] """);

        Assert.Equal("retention.ms=-1", SettingsOf("orders"));
    }

    [Fact]
    public async Task An_unfinished_upgrade_does_not_pass_for_the_release_before()
    {
        await ApplyAsync(""" "topics": [{"name": "orders"}] """);
        await AttemptAsync(""" "topics": [{"name": "orders"}, {"name": "wide", "replicas": 3}] """);

        await Wait.UntilAsync(() => Task.FromResult(Applied.Hash is null));
    }

    [Fact]
    public async Task A_bad_declaration_is_named_and_the_others_apply()
    {
        await ApplyAsync("""
            "topics": [{"name": "bad", "config": {"retention.ms": "soon"}}, {"name": "good"}],
            "acls": [{"user": "a", "topic": "*", "operations": ["Read"]}, {"user": "a", "topic": "pay*", "operations": ["Read"], "deny": true}]
            """);

        Assert.NotNull(Image.Topics.Find("good"));
        Assert.Collection(Applied.Mistakes, static first => Assert.StartsWith("The topic bad: ", first), static second => Assert.Contains("'pay*'", second));
        Assert.Equal((true, false), (Applied.MayHaveRefused("bad"), Applied.MayHaveRefused("good")));
        Assert.Empty(await AclsOfAsync("a"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_refused_topic_keeps_its_records_whatever_the_message_says(bool isRecordOfEarlierRelease)
    {
        const string Refused = """ "topics": [{"name": "orders", "config": {"retention.ms": -1, "segment.ms": "soon"}}] """;
        await ApplyAsync(""" "topics": [{"name": "orders"}] """);
        await ApplyAsync(Refused);

        AppliedDeclarations reworded = Applied with
        {
            Mistakes = ["Refused."],
            RefusedTopics = isRecordOfEarlierRelease ? null : Applied.RefusedTopics,
        };
        await SetByHandAsync(ConfigResource.AllBrokers, reworded.ToChanges(ClusterSettings));

        Assert.True(IsPaused(Refused));
    }

    [Fact]
    public async Task An_empty_password_is_named_and_holds_up_no_other_user()
    {
        using var root = new TemporaryDirectory();
        string users = Directory.CreateDirectory($"{root.Path}/etc/barnabas/users").FullName;
        await File.WriteAllTextAsync($"{users}/blank", "\n");
        await File.WriteAllTextAsync($"{users}/billing", "secret\n");
        var attempt = new Declarations(_admin, Image, PodNodeTests.Three, CancellationToken.None) { Tell = static _ => { } };

        await attempt.ApplyAsync("1", null, new PodFiles(root.Path).ReadPasswords());

        await Wait.UntilAsync(() => Task.FromResult(Applied.Hash == "1"));
        Assert.StartsWith("The user blank: ", Assert.Single(Applied.Mistakes));
        Assert.Contains(Image.Scram.Credentials.Values, static credential => credential.Name == "billing");
    }

    [Fact]
    public async Task Only_a_password_that_differs_is_set_again()
    {
        await SetAsync("1", new() { ["billing"] = "same", ["mail"] = "old" });
        var (billing, mail) = (SaltOf("billing"), SaltOf("mail"));

        await SetAsync("2", new() { ["billing"] = "same", ["mail"] = "new" });

        Assert.Equal(billing, SaltOf("billing"));
        Assert.NotEqual(mail, SaltOf("mail"));

        byte[] SaltOf(string user) => Image.Scram.Credentials[(user, (sbyte)ScramMechanism.Sha512)].Salt.ToArray();

        async Task SetAsync(string hash, Dictionary<string, string> passwords)
        {
            var attempt = new Declarations(_admin, Image, PodNodeTests.Three, CancellationToken.None) { Tell = static _ => { } };
            await attempt.ApplyAsync(hash, null, passwords);
            await Wait.UntilAsync(() => Task.FromResult(Applied.Hash == hash));
        }
    }

    [Fact]
    public async Task A_topic_that_lacks_brokers_is_postponed_and_holds_up_no_other()
    {
        Declarations attempt = await AttemptAsync(""" "topics": [{"name": "wide", "replicas": 3}, {"name": "narrow"}] """);

        Assert.StartsWith("The topic wide: ", Assert.Single(attempt.Postponed));
        await Wait.UntilAsync(() => Task.FromResult(Image.Topics.Find("narrow") is not null));
        Assert.Null(Applied.Hash);
    }

    [Fact]
    public async Task Only_the_rules_that_a_release_has_added_are_taken_back()
    {
        await ApplyAsync(""" "acls": [] """);
        await ApplyAsync(""" "acls": [{"user": "reports", "topic": "by-hand", "operations": ["Read", "Write"]}] """);
        Assert.Contains(AclOperation.Write, await AclsOfAsync("reports"));
        await ApplyAsync(""" "acls": [] """);

        AclOperation[] left = await AclsOfAsync("reports");
        Assert.Contains(AclOperation.Read, left);
        Assert.DoesNotContain(AclOperation.Write, left);
    }

    [Fact]
    public async Task A_team_gets_its_rights_and_quota_and_loses_them_again()
    {
        await ApplyAsync(""" "teams": {"shop": {"users": ["shop"], "reads": ["stock.levels"], "quota": {"producer_byte_rate": "10MB"}}} """);
        Assert.Equal(5, (await AclsOfAsync("shop")).Length);
        Assert.Equal([10_000_000d], Assert.Single(await _admin.DescribeClientQuotasAsync(new QuotaFilter())).Value.Values);

        await ApplyAsync(""" "teams": {} """);
        Assert.Empty(await AclsOfAsync("shop"));
        Assert.Empty(await _admin.DescribeClientQuotasAsync(new QuotaFilter()));
    }

    [Fact]
    public async Task Quotas_are_set_and_taken_back_and_a_bad_one_is_named()
    {
        var alice = new QuotaEntity(User: "CN=alice,O=shop");
        Dictionary<string, double?> byHand = new() { ["producer_byte_rate"] = 5 };
        await new AccessChanges(_admin, CancellationToken.None).AlterQuotasAsync(alice, byHand, "", Assert.Fail);
        await Wait.UntilAsync(() => Task.FromResult(!Image.ClientQuotas.Entities.IsEmpty));

        await ApplyAsync("""
            "quotas": [{"user": "CN=alice,O=shop", "config": {"producer_byte_rate": 1048576, "request_percentage": 12.5}},
                {"ip": "192.0.2.1", "config": {"producer_byte_rate": 1}},
                {"user": "<default>", "clientId": "app", "config": {"consumer_byte_rate": 7}}]
            """);
        var set = await _admin.DescribeClientQuotasAsync(new QuotaFilter());
        Assert.Equal(2, set.Count);
        Assert.Equal([12.5, 1048576], set[alice].Values.Order());
        Assert.Equal(7, set[new QuotaEntity(QuotaName.Standard, "app")]["consumer_byte_rate"]);
        Assert.StartsWith("The quota of ip=192.0.2.1: ", Assert.Single(Applied.Mistakes));

        await ApplyAsync(""" "quotas": [] """);
        var left = Assert.Single(await _admin.DescribeClientQuotasAsync(new QuotaFilter()));
        Assert.Equal(alice, left.Key);
        Assert.Equal([5d], left.Value.Values);
    }

    [Fact]
    public async Task Defaults_for_topics_hold_only_during_the_rollout_and_override_nothing_made_by_hand()
    {
        await SetByHandAsync(ConfigResource.AllBrokers, new() { ["log.retention.bytes"] = "-1" });
        await ApplyAsync(""" "config": {"min.insync.replicas": 3} """, new() { ["log.retention.ms"] = "60000", ["log.retention.bytes"] = "5" });
        Assert.Equal(("60000", "-1", "3"), (ClusterSettings["log.retention.ms"], ClusterSettings["log.retention.bytes"], ClusterSettings["min.insync.replicas"]));

        await ApplyAsync(""" "config": {} """);

        Assert.False(ClusterSettings.ContainsKey("log.retention.ms"));
        Assert.Equal(("-1", "2"), (ClusterSettings["log.retention.bytes"], ClusterSettings["min.insync.replicas"]));
    }

    [Fact]
    public async Task The_record_of_many_topics_is_split_and_shrinks_again()
    {
        var random = new Random(1);
        OwnedSetting[] many = [.. Enumerable.Range(0, 5000).Select(_ => new OwnedSetting(random.GetHexString(30), "retention.ms", null, "1", null))];
        Dictionary<string, string?> parts = new AppliedDeclarations { Settings = many }.ToChanges(ClusterSettings);
        await SetByHandAsync(ConfigResource.AllBrokers, parts);
        Assert.True(parts.Count > 1);
        Assert.Equal(many, Applied.Settings);

        await ApplyAsync(""" "topics": [] """);
        Assert.Single(parts.Keys, ClusterSettings.ContainsKey);
    }

    /// <summary>Whether a pod that has started with these values leaves the records of <c>orders</c> alone.</summary>
    private bool IsPaused(string values, string? mounted = null)
    {
        var awaited = new AwaitedRetention(Release.Parse(ReleaseText(values)), () => ReleaseText(mounted ?? values), NullLogger.Instance);
        var file = BrokerConfiguration.Parse(PodProperties.Of(PodNodeTests.Three, 0, zone: null, new PodFiles()));
        var node = new CurrentConfiguration(file) { PausesCleanup = awaited.Includes };
        return node.ForReplicas("orders", Image).Log.IsCleanupPaused;
    }

    private string ReleaseText(string values) => $$"""
        {"name": "kafka", "namespace": "shop", "clusterDomain": "invalid", "clusterId": "x", "controllers": 3,
        "upgrade": {{_upgrades}}, {{values}} }
        """;

    private string SettingsOf(string topic) => string.Join(' ', Image.Configurations.OfTopic(topic).Select(static pair => $"{pair.Key}={pair.Value}"));

    private async Task<AclOperation[]> AclsOfAsync(string user) =>
        [.. (await _admin.DescribeAclsAsync(new AclFilter { Principal = $"User:{user}" })).Select(static acl => acl.Operation)];

    private async Task SetByHandAsync(ConfigResource resource, Dictionary<string, string?> values)
    {
        await new SettingsChange(resource, values).ApplyAsync(_admin, CancellationToken.None);
        await Wait.UntilAsync(() => Task.FromResult(values.All(pair =>
            (resource.Name == "" ? ClusterSettings : Image.Configurations.OfTopic(resource.Name)).GetValueOrDefault(pair.Key) == pair.Value)));
    }

    private async Task ApplyAsync(string values, Dictionary<string, string>? topicDefaults = null)
    {
        Assert.Empty((await AttemptAsync(values, topicDefaults)).Postponed);
        await Wait.UntilAsync(() => Task.FromResult(Applied.Hash == Release.HashOf(ReleaseText(values))));
    }

    private async Task<Declarations> AttemptAsync(string values, Dictionary<string, string>? topicDefaults = null)
    {
        _upgrades++;
        string text = ReleaseText(values);
        var release = Release.Parse(text);
        var attempt = new Declarations(_admin, Image, release, CancellationToken.None) { Tell = static _ => { } };
        await attempt.ApplyAsync(Release.HashOf(text), topicDefaults, []);
        return attempt;
    }
}
