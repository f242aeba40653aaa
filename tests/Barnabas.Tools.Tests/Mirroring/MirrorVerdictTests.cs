using Barnabas.Client;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Configs;
using Barnabas.Client.Administration.Security;
using Barnabas.Client.Administration.Topics;
using Barnabas.Client.Consuming;
using Barnabas.Network.Serving;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Testing;
using Barnabas.Testing.Fakes;
using Barnabas.Tools.Tests.Monitoring;
using Barnabas.Tools.Tests.Running;

namespace Barnabas.Tools.Tests.Mirroring;

[Slow]
public sealed class MirrorVerdictTests(TwoClusters clusters) : MirrorTestBase(clusters)
{
    [Fact]
    public async Task A_topic_with_hidden_settings_fails_every_check_until_the_fallback_is_given()
    {
        await using KafkaCluster old = Old = await KafkaCluster.StartAsync();
        string hidden = $"{Topic}.hidden";
        await Old.CreateTopicAsync(Topic, 1, ("cleanup.policy", "compact"));
        await Old.CreateTopicAsync(hidden);
        Old.Replies.On(ApiKey.DescribeConfigs, FakeReply.Change<DescribeConfigsResponse>(response =>
            response.Results.Find(result => result.ResourceName == hidden)?.ErrorCode = ErrorCode.TopicAuthorizationFailed));
        await using (RunningMirror run = Start($"run {Both}"))
        {
            await run.UntilAsync("the destination differs from the source");
        }

        await AssertRefusedAsync($"{hidden} is not mirrored");
        Assert.Matches($"{hidden} +missing", (await RunAsync($"status {To}")).Failed().Out);
        Assert.Contains($"Records of {hidden} are missing", (await RunAsync($"failover {To}")).Succeeded().Error);
        using var scraper = new Scraper(New.Broker);
        Assert.Equal(-1, (await scraper.ScrapeAsync())[$$"""barnabas_mirror_age_seconds{topic="{{hidden}}"}"""]);
        (await RunAsync($"status {To} --exclude {hidden}")).Succeeded();

        await CopyAsync("--fallback-config retention.ms=7d --fallback-config cleanup.policy=delete");
        Assert.Equal("compact", await SettingAsync(New, Topic, "cleanup.policy"));
        Assert.Equal("604800000", await SettingAsync(New, hidden, "retention.ms"));
        (await RunAsync($"verify {Both}")).Succeeded();
    }

    [Fact]
    public async Task An_override_stays_until_it_is_forgotten_and_is_refused_if_it_would_delete_records()
    {
        await Old.CreateTopicAsync(Topic);
        await WriteOldAndRecentAsync();
        await CopyAsync();
        await CopyAsync("--config retention.ms=1d");
        await CopyAsync();
        await AssertRefusedAsync("because of its retention.ms. The copy keeps 1 day, and the source keeps its records forever");
        (await RunAsync($"finish {Both} --accept records:other")).Failed();
        (await RunAsync($"finish {Both} --accept records:{Topic}")).Succeeded();

        await CopyAsync("--forget-config");
        (await RunAsync($"verify {Both}")).Succeeded();
    }

    [Theory]
    [InlineData("")]
    [InlineData("--config delete.retention.ms=604800000")]
    public async Task A_standby_that_keeps_its_own_retention_after_a_drill_fails_the_status_once_records_are_due(string otherOverride)
    {
        await Old.CreateTopicAsync(Topic);
        await WriteOldAndRecentAsync();
        await SetAsync(Old, Topic, "retention.ms", "86400000");
        await CopyAsync(otherOverride);
        (await RunAsync($"failover {To} --execute")).Succeeded();
        (await RunAsync($"rejoin {Both} --save {Files.Path} --execute")).Succeeded();
        await SetAsync(Old, Topic, "retention.ms", "-1");

        await using (RunningMirror run = Start($"run {Both}"))
        {
            await Until.ReachedAsync("the status fails", async () =>
                await RunAsync($"status {To}") is { ExitCode: 1 } status && status.Error.Contains("barnabas mirror rejoin --as-standby'. Otherwise"));
            (await run.StopAsync()).Succeeded();
        }

        await CopyAsync($"--accept records:{Topic}");

        (await RunAsync($"rejoin {Both} --as-standby --save {Files.Path} --execute")).Succeeded();
        await CopyAsync();
        Assert.Equal("-1", await SettingAsync(New, Topic, "retention.ms"));
    }

    [Fact]
    public async Task The_operator_decides_for_each_group_which_offsets_count()
    {
        await CreateAndCopyAsync("a", "b", "c");
        await CommitAsync(Old, "tried", 1);
        await CommitAsync(Old, "moved", 1);
        await Task.WhenAll(CommitAsync(New, "tried", 3), CommitAsync(New, "moved", 3), CommitAsync(New, "deleted", 2));
        await AssertRefusedAsync($"tried has offset 3 in {First} here, but offset 1 in the source");

        (await RunAsync($"finish {Both} --use-source-offsets --accept offsets:{Topic}moved --execute")).Succeeded();
        Assert.Equal(1, (await CommittedAsync(New, "tried"))!.Offset);
        Assert.Equal(3, (await CommittedAsync(New, "moved"))!.Offset);
        Assert.Null(await CommittedAsync(New, "deleted"));

        // Clients have moved, so a repeated command must not rewind them.
        (await RunAsync($"finish {Both} --use-source-offsets --execute")).Succeeded();
        Assert.Equal(3, (await CommittedAsync(New, "moved"))!.Offset);
    }

    [Fact]
    public async Task Topics_move_one_by_one_and_a_group_that_only_the_destination_has_keeps_its_offsets()
    {
        await using KafkaCluster fresh = New = await KafkaCluster.StartAsync();
        string later = $"{Topic}.later";
        await Old.CreateTopicAsync(later);
        await CreateAndCopyAsync("a", "b");
        await CommitAsync(New, "new", 2);
        (await RunAsync($"verify {Both}")).Succeeded();
        Assert.Contains("but no offset in the source", (await RunAsync($"finish {Both} --exclude {later} --execute")).Succeeded().Error);
        Assert.Equal(2, (await CommittedAsync(New, "new"))!.Offset);

        string status = $"status {To} --max-age-seconds 3600";
        Assert.Contains($"{Topic} is no longer mirrored", (await RunAsync(status)).Succeeded().Error);
        using var scraper = new Scraper(New.Broker);
        await Until.ReachedAsync("only the mirror topic has a lag series", async () => (await scraper.ScrapeAsync()).Keys
            .Where(static series => series.Contains("lag_sum{consumergroup=\"barnabas-mirror\"")).ToList() is [var only] && only.Contains(later));

        await WriteAsync(Old, "forgotten");
        await using RunningMirror run = Start($"run {Both}");
        await run.UntilAsync("were left behind");
        Assert.Contains("were left behind", (await RunAsync(status)).Failed().Error);
    }

    [Fact]
    public async Task A_mirror_topic_is_as_durable_as_its_source()
    {
        (string, string)[] defaults = [("default.replication.factor", "1"), ("min.insync.replicas", "1")];
        await using KafkaCluster old = Old = await KafkaCluster.StartAsync(2, defaults);
        await using KafkaCluster fresh = New = await KafkaCluster.StartAsync(2, defaults);
        (await Old.Admin.CreateTopicsAsync([new NewTopic(Topic, 1, 2), new NewTopic($"{Topic}.weak", 1, 2)])).EnsureSuccess();
        await SetAsync(Old, Topic, "min.insync.replicas", "2");
        await New.CreateTopicAsync($"{Topic}.weak");
        await WriteAsync(Old, "a");
        Assert.Matches($@"{Topic} +create +1 +delete +-1 +2 +2 +[1-9]", (await RunAsync($"run {Both} --dry-run")).Succeeded().Out);

        await CopyAsync("--accept replicas");
        Assert.Equal(2, (await New.Admin.DescribeTopicsAsync([Topic]))[Topic].Value.Partitions[0].Replicas.Length);
        Assert.Equal("2", await SettingAsync(New, Topic, "min.insync.replicas"));
        await AssertRefusedAsync($"{Topic}.weak has 1 replica here, but 2 in the source");
    }

    [Fact]
    public async Task Settings_of_other_brokers_are_translated_or_left_out_and_defaults_stay_defaults()
    {
        await using KafkaCluster old = Old = await KafkaCluster.StartAsync();
        await Old.CreateTopicAsync(Topic, 1, ("max.message.bytes", "2000000"));
        Old.Replies.On(ApiKey.DescribeConfigs, FakeReply.Change<DescribeConfigsResponse>(static response => response.Results[0].Configs
            .FindAll(static entry => entry.Name is "delete.retention.ms" or "segment.ms").ForEach(static entry => entry.Value = "-1")));
        await using RunningMirror run = Start($"run {Both}");
        await run.UntilAsync("is mirrored without segment.ms=-1");
        await run.UntilAsync(RunningMirror.Complete);

        var settings = (await New.Admin.DescribeConfigsAsync([ConfigResource.Topic(Topic)])).Values.Single().Value;
        Assert.Equal("3153600000000", settings.Find("delete.retention.ms")!.Value);
        Assert.Equal("2000000", settings.Find("max.message.bytes")!.Value);
        Assert.True(settings.Find("compression.type")!.IsDefault);
    }

    [Fact]
    public async Task A_consumer_group_keeps_its_settings()
    {
        await CreateAndCopyAsync("a");
        await (await JoinAsync(Old, "billing", GroupProtocol.Consumer)).DisposeAsync();
        await CommitAsync(Old, "billing", 1);
        await Old.ConfigureGroupAsync($"{Topic}billing", ("consumer.session.timeout.ms", "50000"));
        (await RunAsync($"finish {Both} --execute")).Succeeded();
        var settings = (await New.Admin.DescribeConfigsAsync([ConfigResource.Group($"{Topic}billing")])).Values.Single().Value;
        Assert.Equal("50000", settings.Find("consumer.session.timeout.ms")!.Value);
    }

    [Fact]
    public async Task A_failback_deletes_history_only_with_consent_and_keeps_the_settings_if_it_is_interrupted()
    {
        await Old.CreateTopicAsync(Topic, 1, ("flush.messages", "1"));
        await WriteAsync(Old, "history", "b");
        await CopyAsync("--config retention.ms=7d");
        await WriteAsync(Old, "uncopied");
        (await New.Admin.DeleteRecordsAsync(new Dictionary<TopicPartition, long> { [First] = 1 })).EnsureSuccess();
        (await RunAsync($"failover {To} --execute")).Succeeded();
        Assert.Contains("Nothing is being mirrored", (await RunAsync($"run {Both}")).Failed().Error);

        Reverse();
        string rejoin = $"rejoin {Both} --save {Files.Path}";
        Assert.Contains("would lose 1 old record", (await RunAsync(rejoin)).Failed().Error);
        Assert.Contains("would lose 1 old record", (await RunAsync($"{rejoin} --execute")).Failed().Error);
        Assert.Null(await SettingAsync(New, Topic, "barnabas.mirror"));

        var refusal = new CreateTopicsResponse { Topics = [new() { Name = Topic, ErrorCode = ErrorCode.PolicyViolation }] };
        New.Replies.Next(ApiKey.CreateTopics, FakeReply.Answer(refusal));
        string accepted = $"{rejoin} --execute --accept history:{Topic}";
        Assert.Contains("Cannot replace the topic", (await RunAsync(accepted)).Failed().Error);
        (await RunAsync(accepted)).Succeeded();
        await CopyAsync();
        await AssertSameAsync();
        Assert.Equal(2, File.ReadAllLines(Files.Combine($"{First}.jsonl")).Length);
        Assert.Equal("1", await SettingAsync(New, Topic, "flush.messages"));
        Assert.Equal("-1", await SettingAsync(New, Topic, "retention.ms"));
    }

    [Fact]
    public async Task A_topic_that_is_left_out_of_a_failback_keeps_its_history_and_the_standby_saves_its_own_records()
    {
        await CreateAndCopyAsync("history", "b");
        await WriteAsync(Old, "uncopied");
        (await New.Admin.DeleteRecordsAsync(new Dictionary<TopicPartition, long> { [First] = 1 })).EnsureSuccess();
        (await RunAsync($"failover {To} --execute")).Succeeded();
        await WriteAsync(New, "during the outage");

        (await RunAsync($"rejoin {Both} --as-standby --save {Files.Path} --execute")).Succeeded();
        await SetAsync(Old, Topic, "retention.ms", "86400000");
        await CopyAsync();
        Assert.Contains("during the outage", Assert.Single(File.ReadAllLines(Files.Combine($"{First}.jsonl"))));
        Assert.Equal(["history", "b", "uncopied"], (await ReadAsync(New, First)).Select(static record => record.Split(' ')[1]));
        Assert.Equal("86400000", await SettingAsync(New, Topic, "retention.ms"));
    }

    [Fact]
    public async Task Access_copies_ACLs_and_quotas_and_lists_the_missing_users()
    {
        var options = new KafkaClusterOptions { SecurityProtocol = SecurityProtocol.SaslPlaintext, Users = [new TestUser("viewer")] };
        await using KafkaCluster old = Old = await KafkaCluster.StartAsync(options);
        await using KafkaCluster fresh = New = await KafkaCluster.StartAsync(options);
        var acl = new AclBinding(AclResourceType.Topic, "orders", "User:shop", AclOperation.Read);
        var user = ScramAlteration.Upsert("shop", ScramMechanism.Sha512, "secret");
        var entity = new QuotaEntity("shop");
        (await Old.Admin.CreateAclsAsync([acl])).EnsureSuccess();
        (await Old.Admin.AlterUserScramCredentialsAsync([user])).EnsureSuccess();
        (await Old.Admin.AlterClientQuotasAsync(new Dictionary<QuotaEntity, IReadOnlyDictionary<string, double?>>
        {
            [entity] = new Dictionary<string, double?> { ["producer_byte_rate"] = 1000 },
        })).EnsureSuccess();
        string to = $"access --bootstrap-server {New.BootstrapServers} --command-config {FileOf(New.ClientProperties())}";
        Assert.Contains("needs DESCRIBE on the cluster", (await RunAsync($"{to} --source {FileOf(Old.ClientProperties("viewer"))}")).Failed().Error);

        string access = $"{to} --source {FileOf(Old.ClientProperties())}";
        Assert.Contains("--execute adds them", (await RunAsync(access)).Failed().Error);
        Assert.DoesNotContain(acl, await New.Admin.DescribeAclsAsync(new AclFilter()));
        Assert.Matches(@"shop \(SCRAM-SHA-512\) +missing", (await RunAsync($"{access} --execute")).Failed().Out);
        (await New.Admin.AlterUserScramCredentialsAsync([user])).EnsureSuccess();
        await Until.ReachedAsync("nothing is missing", async () => (await RunAsync(access)).ExitCode == 0);
        Assert.Contains(acl, await New.Admin.DescribeAclsAsync(new AclFilter()));
        Assert.Equal(1000, (await New.Admin.DescribeClientQuotasAsync(new QuotaFilter()))[entity]["producer_byte_rate"]);
    }

    private async Task AssertRefusedAsync(string reason)
    {
        foreach (string check in (string[])["verify", "finish", "finish --execute"])
        {
            ToolResult result = (await RunAsync($"{check} {Both}")).Failed();
            Assert.Contains(reason, result.Error);
            Assert.DoesNotContain("Waiting", result.Out);
        }

        Assert.StartsWith("copying:", await SettingAsync(New, Topic, "barnabas.mirror"));
    }

    /// <summary>
    /// The old record is two days old. That is less than segment.ms, so it shares a segment with the recent one, and no retention check deletes it.
    /// </summary>
    private async Task WriteOldAndRecentAsync()
    {
        await using (var producer = Old.CreateProducer<string?, string?>())
        {
            await producer.SendAsync(RecordOf("old") with { Timestamp = TimeProvider.System.GetUtcNow().AddDays(-2).ToUnixTimeMilliseconds() });
        }

        await WriteAsync(Old, "recent");
    }
}
