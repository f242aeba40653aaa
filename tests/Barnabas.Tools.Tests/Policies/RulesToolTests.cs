using System.Text.Json.Nodes;
using Barnabas.Cli.Kubernetes;
using Barnabas.Client;
using Barnabas.Client.Administration.Configs;
using Barnabas.Client.Errors;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Testing;
using Barnabas.Testing.Fakes;
using Barnabas.Tools.Tests.Status;

namespace Barnabas.Tools.Tests.Policies;

/// <summary>What an operator does with rules for topics, and what the teams then see.</summary>
[Slow]
public sealed class RulesToolTests : IAsyncLifetime
{
    private KafkaCluster _cluster = null!;
    private OnCall _person = null!;

    public async ValueTask InitializeAsync()
    {
        _cluster = await KafkaCluster.StartAsync(("log.retention.ms", "604800000"), ("auto.create.topics.enable", "true"));
        _person = new OnCall(_cluster.BootstrapServers);
    }

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task A_rule_is_previewed_and_set_and_the_status_names_the_topics_that_do_not_comply()
    {
        await _cluster.CreateTopicAsync("prod.orders");
        await _cluster.CreateTopicAsync("test.orders");
        const string Set = "set production prefix=prod. retention.ms=30d..";
        const string Reason = "retention.ms must be at least 2592000000, not 604800000";

        string preview = await _person.RunAsync($"rules {Set} --dry-run");
        Assert.Matches($"prod.orders.*production.*{Reason}", preview);
        Assert.DoesNotContain("test.orders", preview);
        Assert.Empty(_cluster.RulesText());

        Assert.Contains(Reason, await _cluster.ChangeRulesAsync(Set));
        await _cluster.ChangeRulesAsync("set production partitions=..3");
        Assert.Contains("prefix=prod. retention.ms=2592000000.. partitions=..3", await _person.RunAsync("rules list"));
        Assert.Contains(Reason, (await _person.TryAsync("topics create prod.new")).Failed().Error);
        JsonNode notice = Assert.Single((await _person.SeesNoProblemAsync())["notices"]!.AsArray())!;
        Assert.EndsWith("rules: prod.orders.", $"{notice["text"]}");
        await _person.FixAsync(notice);

        await _person.RunAsync("topics set prod.orders retention=30d");
        await _person.ReadsAsync("rules check", "All topics comply.");
        Assert.Empty((await _person.SeesNoProblemAsync())["notices"]!.AsArray());
        await _cluster.ChangeRulesAsync("delete production");
        await _person.RunAsync("topics create prod.new");
    }

    [Fact]
    public async Task A_rule_that_would_have_no_effect_is_refused()
    {
        (string Terms, string Reason)[] mistakes =
        [
            ("retension.ms=1..", "neither a topic's setting"),
            ("replicas=three", "is a number"),
            ("replicas=5..3", "write a value, a range"),
            ("replicas=1 replicas=2", "twice"),
            ("cleanup.policy=remove", "cleanup.policy"),
            ("cleanup.policy=1..2", "not a number"),
            ("prefix=prod.* protected=true", "without wildcards"),
            ("prefix=prod.", "demands nothing"),
            ("except=a*b protected=true", "may begin or end"),
            ("protected=yes", "true or false"),
            ("protected", "not key=value"),
            ("name=(a", "not a regular expression"),
            ("name=.*a.{900}", "too large"),
        ];
        foreach (var (terms, reason) in mistakes)
        {
            Assert.Contains(reason, (await _person.TryAsync($"rules set mine {terms}")).Failed().Error);
        }

        Dictionary<ConfigResource, IReadOnlyCollection<ConfigAlteration>> perBroker = new()
        {
            [ConfigResource.Broker(1)] = [ConfigAlteration.Set("barnabas.topic.rule.mine", "protected=true")],
        };
        Assert.Contains("whole cluster", Assert.Single((await _cluster.Admin.IncrementalAlterConfigsAsync(perBroker)).Failures).Value.Message);
        var inFile = await Assert.ThrowsAnyAsync<Exception>(() => KafkaCluster.StartAsync(("barnabas.topic.rule.mine", "protected=true")));
        Assert.Contains("whole cluster", inFile.Message);

        // As Apache Kafka responds.
        var accepted = new IncrementalAlterConfigsResponse { Responses = [new() { ResourceType = 4, ResourceName = "" }] };
        _cluster.Replies.On<IncrementalAlterConfigsRequest>(_ => FakeReply.Answer(accepted));
        Assert.Contains("would ignore rules", (await _person.TryAsync("rules set mine protected=true")).Failed().Error);
        Assert.Empty(_cluster.RulesText());
    }

    [Fact]
    public async Task A_protected_topic_keeps_its_records_until_the_advised_command_exempts_it()
    {
        await _cluster.CreateTopicAsync("orders");
        await _cluster.ChangeRulesAsync("set all protected=true");

        foreach (string verb in new[] { "empty", "delete" })
        {
            Assert.Contains("barnabas rules exempt all orders", (await _person.TryAsync($"topics {verb} orders --yes")).Failed().Error);
        }

        await _cluster.ChangeRulesAsync("exempt all orders");
        await _person.RunAsync("topics empty orders --yes");
        await _cluster.ChangeRulesAsync("exempt all orders --end");
        Assert.Equal("all: protected=true", _cluster.RulesText());
    }

    [Fact]
    public async Task A_cluster_wide_default_is_judged_for_the_topics_that_inherit_it()
    {
        const string Lower = "configs --alter --broker-defaults --add-config log.retention.ms=30000";
        await _cluster.CreateTopicAsync("prod.orders");
        await _cluster.CreateTopicAsync("test.orders");
        await _cluster.ChangeRulesAsync("set production prefix=prod. retention.ms=1d.. replicas=3..");

        Assert.Contains("prod.orders: retention.ms must be at least 86400000, not 30000", (await _person.TryAsync(Lower)).Failed().Error);
        await _person.RunAsync("configs --alter --broker-defaults --add-config log.retention.ms=86400000");
        await _person.RunAsync("topics set prod.orders retention=2d");
        await _person.RunAsync(Lower);
    }

    [Fact]
    public async Task Automatic_creation_obeys_and_the_exemptions_of_the_manual_let_Streams_and_Connect_work()
    {
        await _cluster.ChangeRulesAsync("set all name=prod\\..* retention.ms=1d..30d except=@streams|connect-*");
        await _cluster.ChangeRulesAsync("set keep protected=true");
        await using var producer = _cluster.CreateProducer<string, string>();

        var refusal = await Assert.ThrowsAnyAsync<KafkaException>(async () => await producer.SendAsync(new("typo", "key", "value")));
        Assert.Equal(ErrorCode.PolicyViolation, refusal.Code);
        await producer.SendAsync(new("prod.orders", "key", "value"));

        await _cluster.CreateTopicAsync("app-counts-changelog", 1, ("cleanup.policy", "compact"));
        await _cluster.CreateTopicAsync("connect-offsets", 1, ("cleanup.policy", "compact"));
        await _cluster.CreateTopicAsync("app-counts-repartition", 1, ("retention.ms", "-1"));
        await producer.SendAsync(new("app-counts-repartition", "key", "value"));
        var purged = new TopicPartition("app-counts-repartition", 0);
        Assert.Equal(1, (await _cluster.Admin.DeleteRecordsAsync(new Dictionary<TopicPartition, long> { [purged] = 1 }))[purged].EnsureSuccess());
    }

    [Fact]
    public async Task The_chart_sets_rules_before_its_topics_and_takes_them_back()
    {
        var first = await UpgradeAsync("one", """ "all": "retention.ms=1d..", "wrong": "replicas=many" """);
        Assert.Collection(first.Mistakes, one => Assert.Contains("'wrong' is invalid", one), one => Assert.Contains("The rule 'all' refuses", one));
        Assert.Equal("all: retention.ms=86400000..", _cluster.RulesText());

        Assert.Empty((await UpgradeAsync("two", "")).Mistakes);
        Assert.Empty(_cluster.RulesText());
        Assert.Contains(await _cluster.Admin.ListTopicsAsync(), static topic => topic.Name == "orders");

        async Task<Declarations> UpgradeAsync(string hash, string rules)
        {
            var release = Release.Parse($$"""
                {"name": "kafka", "namespace": "shop", "clusterDomain": "invalid", "clusterId": "x", "controllers": 1,
                 "topicRules": { {{rules}} }, "topics": [{"name": "orders", "config": {"retention.ms": "30000"} }]}
                """);
            var attempt = new Declarations(_cluster.Admin, _cluster.Broker.Image, release, CancellationToken.None) { Tell = static _ => { } };
            await attempt.ApplyAsync(hash, null, []);
            await Wait.UntilAsync(() => Task.FromResult(AppliedDeclarations.Read(Declarations.ClusterSettingsOf(_cluster.Broker.Image)).Hash == hash));
            return attempt;
        }
    }
}
