using System.Collections.Immutable;
using System.Text.Json.Nodes;
using Barnabas.Client;
using Barnabas.Client.Administration.Offsets;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Messages;
using Barnabas.Testing;
using Barnabas.Testing.Fakes;
using Barnabas.Tools.Tests.Running;

namespace Barnabas.Tools.Tests.Mirroring;

[Slow]
public sealed class StandbyTests(TwoClusters clusters) : MirrorTestBase(clusters)
{
    private string Lost => Files.Combine("lost");

    [Fact]
    public async Task A_failover_and_the_way_back_save_what_only_the_old_cluster_had()
    {
        await Old.CreateTopicAsync($"{Topic}.quiet");
        await CreateAndCopyAsync("a", "b");
        await WriteAsync(Old, "uncopied");
        Assert.Contains("--execute would open 2 topics", (await RunAsync($"failover {To}")).Succeeded().Out);
        Assert.Matches($@"{Topic} +0 +2 +\d+", (await RunAsync($"failover {To} --execute")).Succeeded().Out);
        (await RunAsync($"failover {To} --execute")).Succeeded();
        await WriteAsync(New, "c", "d");

        Reverse();
        Assert.Matches($"{Topic} +copy anew +1", (await RunAsync($"rejoin {Both}")).Succeeded().Out);
        Assert.Null(await SettingAsync(New, Topic, "barnabas.mirror"));
        Directory.CreateDirectory(Lost);
        await File.WriteAllTextAsync(Path.Combine(Lost, $"{First}.jsonl"), "of an earlier attempt");
        Assert.Matches($"{Topic}.quiet +keep +0", (await RunAsync($"rejoin {Both} --save {Lost} --execute")).Succeeded().Out);
        (await RunAsync($"rejoin {Both} --save {Lost} --execute")).Succeeded();
        Assert.Equal("of an earlier attempt", await File.ReadAllTextAsync(Path.Combine(Lost, $"{First}.jsonl")));

        await CopyAsync();
        (await RunAsync($"finish {Both} --execute")).Succeeded();
        await AssertSameAsync();
        string saved = await File.ReadAllTextAsync(Path.Combine(Lost, $"{First}.2.jsonl"));
        (await OurTool.RunAsync("produce", $"{Topic} --input json --bootstrap-server {New.BootstrapServers}", saved)).Succeeded();
        Assert.Matches(@"^4 uncopied uncopied \d+ test$", (await ReadAsync(New, First))[^1]);
    }

    [Fact]
    public async Task Rejoin_keeps_a_topic_that_is_only_behind()
    {
        await CreateAndCopyAsync("a", "b");
        (await RunAsync($"finish {Both} --execute")).Succeeded();
        await WriteAsync(New, "c");

        Reverse();
        Guid id = (await New.Admin.DescribeTopicsAsync([Topic]))[Topic].Value.Id;

        // Through the executable's catalog, which really syncs.
        (await OurTool.RunAsync("mirror", $"rejoin {Both} --save {Lost} --execute")).Succeeded();
        await CopyAsync();
        await AssertSameAsync();
        Assert.Equal(id, (await New.Admin.DescribeTopicsAsync([Topic]))[Topic].Value.Id);
        Assert.Empty(Directory.GetFiles(Lost));
    }

    [Fact]
    public async Task Rejoin_keeps_a_compacted_topic_whose_cleaner_has_got_further()
    {
        await Old.CreateTopicAsync(Topic, 1, ("cleanup.policy", "compact"), ("segment.ms", "1"), ("min.compaction.lag.ms", "3600000"));
        await WriteAsync(Old, "a:1", "a:2");
        await CopyAsync();
        await WriteAsync(Old, "b:1");
        (await RunAsync($"finish {Both} --execute")).Succeeded();
        await SetAsync(Old, Topic, "min.compaction.lag.ms", "0");
        await Until.ReachedAsync("the source is compacted", async () => (await ReadAsync(Old, First)).Count == 2);
        await SetAsync(Old, Topic, "min.compaction.lag.ms", "3600000");

        Reverse();
        Assert.Matches($"{Topic} +keep +0", (await RunAsync($"rejoin {Both} --save {Lost} --execute")).Succeeded().Out);
        (await RunAsync($"finish {Both} --execute")).Succeeded();
    }

    [Fact]
    public async Task Schemas_are_copied_and_a_failover_without_the_source_leaves_a_gap_in_their_ids()
    {
        await using KafkaCluster old = Old = await KafkaCluster.StartAsync();
        await using KafkaCluster fresh = New = await KafkaCluster.StartAsync();
        using var http = new HttpClient();
        Assert.Equal(1, await RegisterAsync(Old, "\"string\""));
        string to = $"--bootstrap-server {New.BootstrapServers} --topics .*";
        await using RunningMirror run = Start($"run {to} --source {FileOf(Old.ClientProperties())} --config cleanup.policy=delete");
        await run.UntilAsync(RunningMirror.Complete);
        Assert.Contains("string", await http.GetStringAsync($"{New.SchemaRegistryUrl}/schemas/ids/1"));

        await Old.KillAsync();
        (await RunAsync($"failover {to} --execute --force")).Succeeded();
        Assert.Equal(10_002, await RegisterAsync(New, "\"int\""));
        (await run.ExitAsync()).Succeeded();

        async Task<int> RegisterAsync(KafkaCluster cluster, string schema)
        {
            using var response = await http.PostAsJsonAsync($"{cluster.SchemaRegistryUrl}/subjects/{schema.Trim('"')}/versions", new { schema });
            return (int)JsonNode.Parse(await response.EnsureSuccessStatusCode().Content.ReadAsStringAsync())!["id"]!;
        }
    }

    [Fact]
    public async Task A_source_with_another_cluster_id_erases_nothing()
    {
        await CreateAndCopyAsync("a", "b");
        var copied = await ReadAsync(New, First);
        KafkaCluster original = Old;

        // Like a restored cluster, whose untiered topics start at their end.
        await using KafkaCluster restored = Old = await KafkaCluster.StartAsync();
        await Old.CreateTopicAsync(Topic, 1, ("retention.ms", "1"));
        await WriteAsync(Old, "a", "b");
        (await Old.Admin.DeleteRecordsAsync(new Dictionary<TopicPartition, long> { [First] = 2 })).EnsureSuccess();
        await AssertHeldAsync("the source's cluster id is", copied);
        Assert.Equal("-1", await SettingAsync(New, Topic, "retention.ms"));

        // It was only the wrong file.
        Old = original;
        await WriteAsync(Old, "c");
        await CopyAsync();
    }

    [Fact]
    public async Task A_topic_that_is_deleted_and_recreated_under_a_run_erases_nothing()
    {
        await CreateAndCopyAsync("a", "b");
        var copied = await ReadAsync(New, First);
        await using RunningMirror run = Start($"run {Both}");
        await run.UntilAsync(RunningMirror.Complete);
        (await Old.Admin.DeleteTopicsAsync([Topic])).EnsureSuccess();
        await run.UntilAsync("the source no longer has the topic");
        await Old.CreateTopicAsync(Topic);
        await WriteAsync(Old, "x", "y", "z");
        (await Old.Admin.DeleteRecordsAsync(new Dictionary<TopicPartition, long> { [First] = 2 })).EnsureSuccess();
        await AssertHeldAsync("the source's topic has been recreated", copied);

        Assert.Contains("Saved 2 records", (await RunAsync($"rejoin {Both} --save {Lost} --execute")).Succeeded().Out);
        await CopyAsync();
        (await RunAsync($"finish {Both} --execute")).Succeeded();
        await AssertSameAsync();
    }

    [Theory]
    [InlineData(0, "the source ends at offset 1, but the mirror topic at 3")]
    [InlineData(5, "the source has a different record at offset 1")]
    public async Task A_truncated_source_erases_nothing_even_after_its_traces_have_expired(int rewritten, string reason)
    {
        await using KafkaCluster old = Old = await KafkaCluster.StartAsync();
        await CreateAndCopyAsync("a");
        await Old.StopAsync();
        TemporaryDirectory.Copy(Old.DataDirectory, Files.Combine("snapshot"));
        await Old.StartAgainAsync();
        await WriteAsync(Old, "b", "c");
        await CopyAsync();
        var copied = await ReadAsync(New, First);

        await Old.StopAsync();
        Directory.Delete(Old.DataDirectory, recursive: true);
        TemporaryDirectory.Copy(Files.Combine("snapshot"), Old.DataDirectory);
        await Old.StartAgainAsync();
        await WriteAsync(Old, Enumerable.Repeat("other", rewritten));
        await SetAsync(Old, Topic, "retention.ms", "3600000");
        await AssertHeldAsync(reason, copied);
        Assert.Equal("-1", await SettingAsync(New, Topic, "retention.ms"));

        await WriteAsync(Old, "x", "y", "z");
        (await Old.Admin.DeleteRecordsAsync(new Dictionary<TopicPartition, long> { [First] = 4 })).EnsureSuccess();
        await AssertHeldAsync(reason, copied);
        (await RunAsync($"failover {To} --execute")).Succeeded();
        Assert.Equal(copied, await ReadAsync(New, First));
    }

    [Fact]
    public async Task A_deposed_leader_that_still_answers_is_not_followed()
    {
        await using KafkaCluster old = Old = await KafkaCluster.StartAsync(2, ("default.replication.factor", "1"));
        await CreateAndCopyAsync("a");
        int deposed = (await Old.LeaderAsync(First)).Id;
        await using RunningMirror run = Start($"run {Both}");
        await run.UntilAsync(RunningMirror.Complete);
        var idle = new FetchResponse.PartitionData { HighWatermark = 1, LastStableOffset = 1, LogStartOffset = 0 };
        var cutOff = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Old.Replies.On(ApiKey.Fetch, request =>
        {
            if (request.BrokerId != deposed || request.Body is not FetchRequest { IsolationLevel: 1, Topics: [var topic] })
            {
                return FakeReply.Default;
            }

            cutOff.TrySetResult();
            var response = new FetchResponse { Responses = [new() { TopicId = topic.TopicId, Partitions = [idle] }] };
            return FakeReply.After(TimeSpan.FromMilliseconds(20), FakeReply.Answer(response));
        });
        await cutOff.Task.WaitAsync(TimeSpan.FromMinutes(1));

        int successor = Old.Nodes.Single(node => node.Id != deposed).Id;
        (await Old.Admin.AlterPartitionReassignmentsAsync(new Dictionary<TopicPartition, ImmutableArray<int>?> { [First] = [successor] })).EnsureSuccess();
        await Until.ReachedAsync("the leader has changed", async () => (await Old.LeaderAsync(First)).Id == successor);
        await WriteAsync(Old, "b");
        await UntilCopiedAsync();
    }

    [Theory]
    [InlineData("86400000", "a:", false)]
    [InlineData("1", "a:2", false)]
    [InlineData("1", "a:", true)]
    public async Task A_gap_holds_a_compacted_copy_only_if_it_has_missed_a_tombstone(string tombstoneMs, string change, bool isHeld)
    {
        await Old.CreateTopicAsync(Topic, 1, ("cleanup.policy", "compact"), ("delete.retention.ms", tombstoneMs));
        await WriteAsync(Old, "a:1", "b:1");
        await CopyAsync();
        await WriteAsync(Old, change, "b:2", "b:3");
        await SetAsync(Old, Topic, "segment.ms", "1");
        await SetAsync(Old, Topic, "min.cleanable.dirty.ratio", "0.0");
        await Until.ReachedAsync("the source is compacted", async () =>
        {
            await WriteAsync(Old, "c:1");
            return !(await ReadAsync(Old, First)).Exists(record => record.Contains(" b:2 ") || (isHeld && record.StartsWith("2 a ", StringComparison.Ordinal)));
        });

        if (isHeld)
        {
            Assert.Contains("has missed a tombstone", (await RunAsync($"finish {Both} --execute")).Failed().Error);
            Assert.Contains("the source lacks the record at offset 0", (await RunAsync($"verify {Both}")).Failed().Error);
            Assert.Contains("is compacted", (await RunAsync($"rejoin {Both} --save {Lost} --execute")).Succeeded().Out);
            await SetAsync(Old, Topic, "delete.retention.ms", "86400000");
        }

        await CopyAsync();
        (await RunAsync($"verify {Both}")).Succeeded();
    }

    [Fact]
    public async Task Rejoin_deletes_nothing_unless_the_records_are_saved()
    {
        await Old.CreateTopicAsync(Topic);
        await New.CreateTopicAsync(Topic);
        await WriteAsync(New, "only here");
        var local = await ReadAsync(New, First);

        Assert.Contains("--save is missing", (await RunAsync($"rejoin {Both} --execute")).Failed().Error);
        Assert.Contains("Cannot save records in", (await RunAsync($"rejoin {Both} --execute --save {FileOf(Old.ClientProperties())}")).Failed().Error);
        Assert.Null(await SettingAsync(New, Topic, "barnabas.mirror"));

        Sync = static file => _ = file.Length > 1 ? throw new IOException("No space left on device") : 0;
        Assert.Contains("nothing was deleted: No space left", (await RunAsync($"rejoin {Both} --execute --save {Lost}")).Failed().Error);
        await AssertHeldAsync("'barnabas mirror rejoin' has not finished", local);

        Sync = static _ => { };
        (await RunAsync($"rejoin {Both} --execute --save {Lost}")).Succeeded();
        Assert.Equal("only here", (string?)JsonNode.Parse(await File.ReadAllTextAsync(Path.Combine(Lost, $"{First}.2.jsonl")))!["value"]);
    }

    /// <summary>A new run must report the hold, finish must refuse, and the copy must stay as it is.</summary>
    private async Task AssertHeldAsync(string reason, List<string> copied)
    {
        long end = await OffsetAsync(New, First, OffsetSpec.Latest);
        await using RunningMirror run = Start($"run {Both}");
        await run.UntilAsync($"is held, because {reason}");
        await Until.ReachedAsync("the hold is recorded", async () => (await RunAsync($"status {To}")) is { ExitCode: 1 } status && status.Error.Contains(reason));
        IsImpatient = true;
        Assert.Contains(reason, (await RunAsync($"finish {Both} --execute")).Failed().Error);
        IsImpatient = false;
        Assert.Equal(copied, await ReadAsync(New, First));
        Assert.Equal(end, await OffsetAsync(New, First, OffsetSpec.Latest));
    }
}
