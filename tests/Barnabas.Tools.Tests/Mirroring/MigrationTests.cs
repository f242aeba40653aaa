using System.Text.Json.Nodes;
using Barnabas.Client;
using Barnabas.Client.Administration.Configs;
using Barnabas.Client.Administration.Offsets;
using Barnabas.Client.Administration.Topics;
using Barnabas.Client.Consuming;
using Barnabas.Client.Errors;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Testing;
using Barnabas.Testing.Fakes;
using Barnabas.Tools.Tests.Running;

namespace Barnabas.Tools.Tests.Mirroring;

[Slow]
public sealed class MigrationTests(TwoClusters clusters) : MirrorTestBase(clusters)
{
    [Fact]
    public async Task Late_records_expire_in_the_copy_when_they_do_in_the_source()
    {
        await Old.CreateTopicAsync(Topic, 1, ("retention.ms", "3600000"));
        await using var producer = Old.CreateProducer<string?, string?>();
        await producer.SendAsync(RecordOf("late") with { Timestamp = 1000 });

        await CopyAsync();

        var copy = New.Broker.Logs.Get(new(Topic, 0))!;
        long expiresMs = Old.Broker.Logs.Get(new(Topic, 0))!.Arrivals.Single().TimeMs + 3_600_000;
        Assert.Equal([0, 1], [copy.DeleteOldSegments(expiresMs), copy.DeleteOldSegments(expiresMs + 1)]);
    }

    [Fact]
    public async Task A_move_keeps_committed_records_offsets_settings_and_positions()
    {
        await Old.CreateTopicAsync(Topic, 2, ("max.message.bytes", "2000000"), ("flush.messages", "1000"));
        await WriteAsync(Old, "a", "b");
        await using (var producer = Old.CreateProducer<string?, string?>(new() { TransactionalId = Topic }))
        {
            await producer.InitTransactionsAsync();
            foreach (string value in (string[])["aborted", "committed", "aborted"])
            {
                producer.BeginTransaction();
                await producer.SendAsync(RecordOf(value));
                await (value == "aborted" ? producer.AbortTransactionAsync() : producer.CommitTransactionAsync());
            }
        }

        await CommitAsync(Old, "billing", 1, "note");
        Assert.Matches($"{Topic} +create +2 +delete +-1", (await RunAsync($"run {Both} --dry-run")).Succeeded().Out);
        Assert.DoesNotContain(await New.Admin.ListTopicsAsync(), topic => topic.Name == Topic);

        await using RunningMirror run = Start($"run {Both}");
        await run.UntilAsync(RunningMirror.Complete);
        Assert.Equal(new OffsetAndMetadata(1, "note"), await CommittedAsync(New, "billing"));
        Assert.Equal(ErrorCode.PolicyViolation, (await Assert.ThrowsAnyAsync<KafkaException>(() => WriteAsync(New, "early"))).Code);
        Assert.Matches($"{Topic} +following +2 ", (await RunAsync($"status {To}")).Succeeded().Out);
        await WriteAsync(Old, "c");
        await CommitAsync(Old, "billing", 9);
        Assert.Contains("--execute would", (await RunAsync($"finish {Both}")).Succeeded().Out);
        Assert.StartsWith("copying:", await SettingAsync(New, Topic, "barnabas.mirror"));

        Assert.Contains("Users, ACLs and quotas are not mirrored", (await RunAsync($"finish {Both} --execute")).Succeeded().Out);
        Assert.Contains("Mirroring has ended", (await run.ExitAsync()).Succeeded().Out);
        Assert.DoesNotContain("", run.Said.ReplaceLineEndings("\n").Split('\n')[..^1]);
        await AssertSameAsync();
        Assert.Equal(9, (await CommittedAsync(New, "billing"))!.Offset);
        Assert.Equal("-1", await SettingAsync(New, Topic, "retention.ms"));
        Assert.Equal("2000000", await SettingAsync(New, Topic, "max.message.bytes"));
        Assert.NotEqual("1000", await SettingAsync(New, Topic, "flush.messages"));

        await WriteAsync(New, "d");
        Assert.StartsWith("9 d ", (await ReadAsync(New, First))[^1]);
        Assert.Equal(4, (int)JsonNode.Parse((await RunAsync($"verify {Both} --output json")).Succeeded().Out)![0]!["equalRecords"]!);
        (await RunAsync($"finish {Both} --execute")).Succeeded();
        (await RunAsync($"run {Both}")).Succeeded();
        Assert.Matches($"{Topic} +ended", (await RunAsync($"status {To}")).Succeeded().Out);
        Assert.Contains("is no longer mirrored", (await RunAsync($"status {To} --max-age-seconds 3600")).Failed().Error);
    }

    [Fact]
    public async Task New_topics_partitions_settings_and_deletions_follow()
    {
        await Old.CreateTopicAsync(Topic);
        await New.CreateTopicAsync(Topic);
        await WriteAsync(Old, "a", "b", "c");
        await using RunningMirror run = Start($"run {Both} --config segment.ms=1h");
        await run.UntilAsync(RunningMirror.Complete);

        (await Old.Admin.CreatePartitionsAsync(new Dictionary<string, NewPartitions> { [Topic] = new(3) })).EnsureSuccess();
        await Old.CreateTopicAsync($"{Topic}.later", 1, ("cleanup.policy", "compact"));
        await SetAsync(Old, Topic, "retention.ms", "86400000");
        (await Old.Admin.DeleteRecordsAsync(new Dictionary<TopicPartition, long> { [First] = 2 })).EnsureSuccess();

        await Until.ReachedAsync("the start follows", async () => await OffsetAsync(New, First, OffsetSpec.Earliest) == 2);
        await Until.ReachedAsync("the retention follows", async () => await SettingAsync(New, Topic, "retention.ms") == "86400000");
        (await RunAsync($"finish {Both} --execute")).Succeeded();
        Assert.Equal(3, (await New.Admin.DescribeTopicsAsync([Topic]))[Topic].Value.Partitions.Length);
        Assert.Equal("compact", await SettingAsync(New, $"{Topic}.later", "cleanup.policy"));
        Assert.Equal("3600000", await SettingAsync(New, Topic, "segment.ms"));
    }

    [Fact]
    public async Task Records_that_expired_before_they_were_copied_are_counted()
    {
        await Old.CreateTopicAsync(Topic);
        await WriteAsync(Old, "gone", "a");
        (await Old.Admin.DeleteRecordsAsync(new Dictionary<TopicPartition, long> { [First] = 1 })).EnsureSuccess();
        await CopyAsync();
        Assert.Equal(0, (int)JsonNode.Parse((await RunAsync($"status {To} --output json")).Out)![0]!["missed"]!);

        await WriteAsync(Old, "b", "c", "d");
        (await Old.Admin.DeleteRecordsAsync(new Dictionary<TopicPartition, long> { [First] = 4 })).EnsureSuccess();
        Assert.Contains($"{First} lacks 2 offsets", (await RunAsync($"finish {Both} --execute")).Succeeded().Error);
        Assert.Contains($"{First} lacks 2 offsets", (await RunAsync($"finish {Both} --execute")).Succeeded().Error);
        Assert.Equal(2, (int)JsonNode.Parse((await RunAsync($"status {To} --output json")).Out)![0]!["missed"]!);
        await AssertSameAsync();
    }

    [Fact]
    public async Task Two_runs_that_are_stopped_and_lose_responses_and_brokers_copy_each_record_once()
    {
        await using KafkaCluster old = Old = await KafkaCluster.StartAsync();
        await using KafkaCluster fresh = New = await KafkaCluster.StartAsync();
        await CreateAndCopyAsync("first");
        await using RunningMirror steady = Start($"run {Both}");
        await steady.UntilAsync(RunningMirror.Complete);
        foreach (KafkaCluster killed in (KafkaCluster[])[Old, New])
        {
            await using RunningMirror brief = Start($"run {Both}");
            await brief.UntilAsync("Copying 1 topic");
            New.Replies.Next(ApiKey.Produce, FakeReply.LoseAnswer);
            await WriteAsync(Old, Enumerable.Range(0, 50).Select(static number => $"{number}"));
            await killed.KillAsync();
            await killed.StartAgainAsync();
        }

        (await RunAsync($"finish {Both} --execute")).Succeeded();
        Assert.Equal(101, (await ReadAsync(New, First)).Count);
        await AssertSameAsync();
    }

    [Fact]
    public async Task The_first_copy_is_throttled_and_tells_the_time_left()
    {
        await Old.CreateTopicAsync(Topic);
        await WriteAsync(Old, Enumerable.Repeat($"key:{new string('x', 1000)}", 200));
        await using RunningMirror run = Start($"run {Both} --throttle 2KB");
        await run.UntilAsync("offsets and about");
        Assert.Matches(@"Copied [\d.]+ \w+, \d+ %, at [\d.]+ \w+/s\. \d+ offsets and about \d+ \w+.* to go\.", run.Said);
        Assert.Matches($"{Topic} +first copy", (await RunAsync($"status {To}")).Succeeded().Out);
        Assert.Contains("not known to have been complete", (await RunAsync($"status {To} --max-age-seconds 3600")).Failed().Error);
        Assert.Contains("add --force", (await RunAsync($"failover {To} --execute")).Failed().Error);
        Assert.Contains("offsets behind the source", (await RunAsync($"verify {Both}")).Failed().Error);

        (await RunAsync($"failover {To} --execute --force")).Succeeded();
        (await run.ExitAsync()).Succeeded();
        Assert.Contains("the source ends at offset 200", (await RunAsync($"verify {Both}")).Failed().Error);
    }

    [Fact]
    public async Task Positions_wait_for_an_open_transaction_and_status_names_it()
    {
        await CreateAndCopyAsync("a");
        await using var producer = Old.CreateProducer<string?, string?>(new() { TransactionalId = Topic });
        await producer.InitTransactionsAsync();
        producer.BeginTransaction();
        await producer.SendAsync(RecordOf("b"));
        await CommitAsync(Old, "billing", 1);

        await using RunningMirror run = Start($"run {Both}");
        await Until.ReachedAsync("the note", async () => (await RunAsync($"status {To}")).Out.Contains("a transaction is open in the source from offset 1"));
        await Old.CreateTopicAsync($"{Topic}.other");
        await Until.ReachedAsync("the reason", async () => (await RunAsync($"status {To}")).Out.Contains($"group offsets wait until {First} is copied"));
        IsImpatient = true;
        (await RunAsync($"finish {Both} --execute")).Failed();
        Assert.Null(await CommittedAsync(New, "billing"));
        Assert.Equal(1, await OffsetAsync(New, First, OffsetSpec.Latest));

        await producer.CommitTransactionAsync();
        await Until.ReachedAsync("the position", async () => await CommittedAsync(New, "billing") is not null);
        await AssertSameAsync();
    }

    [Fact]
    public async Task A_group_that_has_moved_early_is_not_rewound()
    {
        await Old.CreateTopicAsync(Topic);
        await WriteAsync(Old, "a", "b", "c");
        await CommitAsync(Old, "early", 1);
        await CommitAsync(Old, "active", 1);
        await CopyAsync();
        await CommitAsync(New, "early", 3);
        await CommitAsync(Old, "active", 2);
        await using var member = await JoinAsync(New, "active");

        for (int attempt = 0; attempt < 2; attempt++)
        {
            string said = (await RunAsync($"finish {Both} --accept offsets --execute")).Succeeded().Error;
            Assert.Contains($"{Topic}early has offset 3", said);
            Assert.Contains($"{Topic}active has offset 1", said);
        }

        Assert.Equal(3, (await CommittedAsync(New, "early"))!.Offset);
        Assert.Equal(1, (await CommittedAsync(New, "active"))!.Offset);
    }

    [Fact]
    public async Task Finish_names_a_group_that_commits_during_the_switch_and_records_that_only_the_copy_has_deleted()
    {
        await CreateAndCopyAsync("a", "b");
        await CommitAsync(Old, "billing", 1);
        (await New.Admin.DeleteRecordsAsync(new Dictionary<TopicPartition, long> { [First] = 1 })).EnsureSuccess();
        string deleted = $"{First} starts at offset 1 here, but the source keeps records from offset 0.";
        Assert.Contains(deleted, (await RunAsync($"finish {Both}")).Failed().Error);
        New.Replies.Next(ApiKey.IncrementalAlterConfigs, _ => FakeReply.When(CommitAsync(Old, "billing", 2)));

        ToolResult finished = (await RunAsync($"finish {Both} --accept records --execute")).Succeeded();
        Assert.Contains(deleted, finished.Error);
        Assert.Contains($"{Topic}billing has offset 1 in {First} here, but offset 2", finished.Error);
        Assert.Contains("shows this user 1 group with", finished.Out);
    }

    [Fact]
    public async Task A_group_that_is_rewound_in_the_source_is_rewound_here()
    {
        await CreateAndCopyAsync("a", "b");
        await CommitAsync(Old, "billing", 2);
        await using RunningMirror run = Start($"run {Both}");
        await run.UntilAsync(RunningMirror.Complete);
        await CommitAsync(Old, "billing", 0);
        await Until.ReachedAsync("the rewind", async () => await CommittedAsync(New, "billing") is { Offset: 0 });
    }

    [Fact]
    public async Task A_share_group_keeps_its_settings_and_its_start()
    {
        await CreateAndCopyAsync("a", "b", "c");
        (await Old.Admin.AlterShareGroupOffsetsAsync(Topic, new Dictionary<TopicPartition, long> { [First] = 2 })).EnsureSuccess();
        await Old.ConfigureGroupAsync(Topic, ("share.record.lock.duration.ms", "20000"));

        (await RunAsync($"finish {Both} --execute")).Succeeded();
        Assert.Equal(2, (await New.Admin.ListShareGroupOffsetsAsync(Topic))[First].Value!.StartOffset);
        var settings = (await New.Admin.DescribeConfigsAsync([ConfigResource.Group(Topic)])).Values.Single().Value;
        Assert.Equal("20000", settings.Find("share.record.lock.duration.ms")!.Value);
    }

    [Fact]
    public async Task Verify_and_rejoin_ask_for_the_offsets_of_all_partitions_together()
    {
        await using KafkaCluster old = Old = await KafkaCluster.StartAsync();
        await Old.CreateTopicAsync(Topic, 20);
        await CopyAsync();
        int requests = 0;
        Old.Replies.On(ApiKey.ListOffsets, _ =>
        {
            Interlocked.Increment(ref requests);
            return FakeReply.Default;
        });

        (await RunAsync($"verify {Both}")).Succeeded();
        (await RunAsync($"rejoin {Both}")).Succeeded();
        Assert.InRange(requests, 1, 19);
    }

    [Fact]
    public async Task Verify_finds_other_records_and_records_that_the_copy_has_deleted()
    {
        await CreateAndCopyAsync("a", "b");
        (await New.Admin.DeleteRecordsAsync(new Dictionary<TopicPartition, long> { [First] = 1 })).EnsureSuccess();
        Assert.Contains("the source keeps records from offset 0", (await RunAsync($"verify {Both}")).Failed().Error);

        (await Old.Admin.DeleteRecordsAsync(new Dictionary<TopicPartition, long> { [First] = 1 })).EnsureSuccess();
        (await RunAsync($"failover {To} --execute")).Succeeded();
        await WriteAsync(Old, "c");
        await WriteAsync(New, "x");
        await Old.CreateTopicAsync($"{Topic}.more");
        string said = (await RunAsync($"verify {Both}")).Failed().Error;
        Assert.Contains($"{First} differs: the source has a different record at offset 2.", said);
        Assert.Contains($"{Topic}.more is not mirrored", said);
    }
}
