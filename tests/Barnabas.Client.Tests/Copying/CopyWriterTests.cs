using System.Collections.Immutable;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Configs;
using Barnabas.Client.Administration.Offsets;
using Barnabas.Client.Administration.Security;
using Barnabas.Client.Administration.Topics;
using Barnabas.Client.Copying;
using Barnabas.Client.Errors;
using Barnabas.Client.Producing;
using Barnabas.Protocol.Copying;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Records;
using Barnabas.Protocol.Records.Legacy;
using Barnabas.Testing;
using static Barnabas.Client.Tests.Copying.SourceBatches;

namespace Barnabas.Client.Tests.Copying;

/// <summary>Copy requests, from the writer to the brokers' disks.</summary>
public sealed class CopyWriterTests(CopyWriterTests.OneBroker shared) : IClassFixture<CopyWriterTests.OneBroker>
{
    private const long Far = 5_000_000_000;

    private KafkaCluster Cluster => shared.Cluster;

    [Fact]
    public async Task Batches_keep_their_offsets_whatever_the_topic_asks_of_producers()
    {
        await using var topic = await CopiedTopic.CreateAsync(
            Cluster,
            "kept",
            ("max.message.bytes", "10"),
            ("message.timestamp.before.max.ms", "1"),
            ("message.timestamp.type", "LogAppendTime"),
            ("compression.type", "gzip"),
            ("confluent.value.schema.validation", "true"));

        await topic.AppendAsync(0, At(0, 2), InTransaction(7, 5), End(7, ControlRecordType.Commit, 6), At(9));

        Assert.Equal([0, 2, 5, 9], await topic.ReadAsync());
        byte[] log = topic.LogOn(Cluster.Nodes[0]);
        var first = new RecordBatchHeader(log);
        Assert.Equal((0, Time, CompressionCodec.None), (first.PartitionLeaderEpoch, first.MaxTimestamp, first.Attributes.Codec));
    }

    [Fact]
    public async Task The_batches_of_a_request_share_one_flush_which_its_response_waits_for()
    {
        await using var cluster = await KafkaCluster.StartAsync(new KafkaClusterOptions { InMemoryDisk = true });
        await using var topic = await CopiedTopic.CreateAsync(cluster, "flushed");
        await topic.AppendAsync(0, At(0));
        int before = cluster.Disk.Flushes;

        await topic.AppendAsync(1, [.. Enumerable.Range(1, 1000).Select(static offset => At(offset))]);

        // The metadata log and the checkpoints are on the same disk.
        Assert.InRange(cluster.Disk.Flushes - before, 1, 20);
    }

    [Fact]
    public async Task Many_partitions_are_answered_in_order_also_if_they_need_several_requests()
    {
        await Cluster.CreateTopicAsync("many", 6, (MirrorSetting.Key, $"{CopiedTopic.Setting}"));
        await using var admin = Cluster.CreateAdmin();
        Guid id = (await admin.DescribeTopicsAsync(["many"]))["many"].Value.Id;
        using var large = new RecordBatchBuilder();
        large.Append(Time, null, new byte[3 << 20]);
        var appends = Enumerable.Range(0, 7)
            .Select(index => new CopyAppend(new("many", index), id, CopiedTopic.Setting, After(0, large.ToArray(), At(index + 1)))).ToList();

        CopyResult[] results = await new CopyWriter(admin.Cluster).AppendAsync(appends, default);

        Assert.Equal([2, 3, 4, 5, 6, 7, -1], results.Select(static result => result.LogEnd));
        Assert.Equal(ErrorCode.UnknownTopicOrPartition, results[6].Error);
    }

    [Fact]
    public async Task Only_one_of_several_equal_requests_is_written_and_the_others_learn_the_end()
    {
        await using var topic = await CopiedTopic.CreateAsync(Cluster, "repeated");
        await using var admin = Cluster.CreateAdmin();
        CopyWriter[] writers = [topic.Writer, new CopyWriter(admin.Cluster), topic.Writer];

        var results = await Task.WhenAll(writers.Select(async writer =>
            (await writer.AppendAsync([new CopyAppend(topic.Partition, topic.Id, CopiedTopic.Setting, After(0, At(0, 1)))], default))[0]));

        Assert.Equal(
            [(ErrorCode.None, 2L), (ErrorCode.OffsetOutOfRange, 2L), (ErrorCode.OffsetOutOfRange, 2L)],
            results.Select(static result => (result.Error, result.LogEnd)).Order());
        Assert.Equal(ErrorCode.OffsetOutOfRange, (await topic.SendAsync(After(3, At(3)))).Error);
        Assert.Equal(ErrorCode.OffsetOutOfRange, (await topic.SendAsync(After(1))).Error);
        Assert.Equal(new CopyResult(ErrorCode.None, 2, null), await topic.SendAsync(null));
        Assert.Equal([0, 1], await topic.ReadAsync());
    }

    [Theory]
    [InlineData("below", ErrorCode.OffsetOutOfRange)]
    [InlineData("overlapping", ErrorCode.OffsetOutOfRange)]
    [InlineData("unconditional", ErrorCode.OffsetOutOfRange)]
    [InlineData("producer", ErrorCode.InvalidRecord)]
    [InlineData("transactional", ErrorCode.InvalidRecord)]
    [InlineData("old", ErrorCode.InvalidRecord)]
    [InlineData("huge", ErrorCode.InvalidRecord)]
    [InlineData("damaged", ErrorCode.CorruptMessage)]
    [InlineData("cut", ErrorCode.CorruptMessage)]
    [InlineData("unacknowledged", ErrorCode.InvalidRequiredAcks)]
    public async Task Bad_request_writes_nothing(string fault, ErrorCode expected)
    {
        await using var topic = await CopiedTopic.CreateAsync(Cluster, fault);
        await topic.AppendAsync(0, At(0, 1));
        byte[] batches = fault switch
        {
            "below" => At(1, 2),
            "overlapping" => Join(At(2, 3), At(3)),
            "producer" => Join(At(2), Of(new RecordBatchOptions { ProducerId = 4, BaseSequence = 0 }, 3)),
            "transactional" => Join(At(2), Of(new RecordBatchOptions { IsTransactional = true }, 3)),
            "old" => LegacyConverter.DownConvert(At(2), 1, 0, 1 << 20),
            "huge" => At(long.MaxValue - 1),
            "damaged" => [.. At(2), .. At(3)[..^1], 9],
            "cut" => Join(At(2), At(3)[..^1]),
            _ => At(2),
        };
        byte[] envelope = [.. new byte[CopyEnvelope.Size], .. batches];
        CopyEnvelope.Write(envelope, fault == "unconditional" ? CopyEnvelope.AnyEnd : 2, CopiedTopic.Setting);

        var response = await topic.Admin.Cluster.SendAsync(
            Cluster.Nodes[0].Id,
            new ProduceRequest
            {
                Acks = (short)(fault == "unacknowledged" ? 1 : -1),
                TopicData = [new() { TopicId = topic.Id, PartitionData = [new() { Records = new RecordData(envelope) }] }],
            },
            default);

        Assert.Equal(expected, response.Responses[0].PartitionResponses[0].ErrorCode);
        Assert.Equal(2, (await topic.SendAsync(null)).LogEnd);
    }

    [Fact]
    public async Task Either_copies_or_producers_write_and_never_both()
    {
        await using var topic = await CopiedTopic.CreateAsync(Cluster, "either", (MirrorSetting.Key, ""));
        await using var producer = Cluster.CreateProducer<string, string>();
        Assert.Equal(ErrorCode.PolicyViolation, (await topic.SendAsync(After(0, At(0)))).Error);

        await topic.SetAsync($"{CopiedTopic.Setting}");
        await topic.AppendAsync(0, At(0, 4));
        var refused = await Assert.ThrowsAnyAsync<KafkaException>(() => producer.SendAsync(new("either", "k", "early")));
        Assert.Equal(ErrorCode.PolicyViolation, refused.Code);
        var otherSource = CopiedTopic.Setting with { SourceCluster = "third" };
        Assert.Equal(ErrorCode.PolicyViolation, (await topic.SendAsync(After(5, At(5)), otherSource)).Error);

        await topic.SetAsync(MirrorSetting.Ended);
        Assert.Equal(ErrorCode.PolicyViolation, (await topic.SendAsync(After(5, At(5)))).Error);
        Assert.Equal(5, (await producer.SendAsync(new("either", "k", "local"))).Offset);
    }

    [Fact]
    public async Task Transaction_that_is_refused_ends_without_a_marker_in_the_copy()
    {
        await using var topic = await CopiedTopic.CreateAsync(Cluster, "marked");
        await Cluster.CreateTopicAsync("beside");
        await using var producer = Cluster.CreateProducer<string, string>(new ProducerOptions { TransactionalId = "marking" });
        await producer.InitTransactionsAsync();
        producer.BeginTransaction();
        await Assert.ThrowsAnyAsync<KafkaException>(() => producer.SendAsync(new("marked", "k", "v")));

        await producer.AbortTransactionAsync();

        // The next transaction can begin only when all markers are acknowledged.
        producer.BeginTransaction();
        await producer.SendAsync(new("beside", "k", "v"));
        await producer.CommitTransactionAsync();
        Assert.Equal(new CopyResult(ErrorCode.None, 0, null), await topic.SendAsync(null));
    }

    [Fact]
    public async Task Transaction_with_records_gets_its_marker_when_the_copy_has_ended()
    {
        await using var topic = await CopiedTopic.CreateAsync(Cluster, "open", (MirrorSetting.Key, ""));
        await using var producer = Cluster.CreateProducer<string, string>(new ProducerOptions { TransactionalId = "opening" });
        await producer.InitTransactionsAsync();
        producer.BeginTransaction();
        await producer.SendAsync(new("open", "k", "v"));
        await topic.SetAsync($"{CopiedTopic.Setting}");

        await producer.CommitTransactionAsync();
        Assert.Equal(1, (await topic.SendAsync(null)).LogEnd);
        await topic.SetAsync(MirrorSetting.Ended);

        await Wait.UntilAsync(async () => await topic.ReadAsync() is [0]);
    }

    [Theory]
    [InlineData("copying")]
    [InlineData("copying:one")]
    [InlineData("copying:a/b/not-an-id")]
    [InlineData("true")]
    public async Task Malformed_setting_is_refused(string value)
    {
        var topic = new NewTopic("malformed", 1) { Configs = ImmutableDictionary<string, string>.Empty.Add(MirrorSetting.Key, value) };

        var outcome = (await Cluster.Admin.CreateTopicsAsync([topic]))["malformed"];

        Assert.Equal(ErrorCode.InvalidConfig, outcome.Error?.Code);
    }

    [Fact]
    public async Task Topic_of_the_brokers_cannot_become_a_copy()
    {
        var refused = await Assert.ThrowsAnyAsync<KafkaException>(
            () => Cluster.CreateTopicAsync("__share_group_state", 1, (MirrorSetting.Key, $"{CopiedTopic.Setting}")));

        Assert.Equal(ErrorCode.InvalidConfig, refused.Code);
    }

    [Fact]
    public void Setting_keeps_any_cluster_id()
    {
        var setting = new MirrorSetting("a/b,c: %41", "", Guid.Empty);

        Assert.Equal(setting, MirrorSetting.Parse($"{setting}"));
        Assert.Equal(CopiedTopic.Setting, MirrorSetting.Parse($"{CopiedTopic.Setting}"));
    }

    [Fact]
    public async Task Old_AlterConfigs_keeps_the_setting()
    {
        await using var topic = await CopiedTopic.CreateAsync(Cluster, "replaced");
        Dictionary<ConfigResource, IReadOnlyDictionary<string, string>> whole = new()
        {
            [topic.Resource] = new Dictionary<string, string> { ["retention.ms"] = "-1", ["segment.ms"] = "777777" },
        };

        (await topic.Admin.AlterConfigsAsync(whole)).EnsureSuccess();

        var settings = (await topic.Admin.DescribeConfigsAsync([topic.Resource]))[topic.Resource].Value;
        Assert.Equal(("777777", $"{CopiedTopic.Setting}"), (settings.Find("segment.ms")?.Value, settings.Find(MirrorSetting.Key)?.Value));
    }

    [Fact]
    public async Task Copy_is_compacted_across_its_gaps_and_markers()
    {
        await using var topic = await CopiedTopic.CreateAsync(
            Cluster,
            "compacted",
            ("cleanup.policy", "compact"),
            ("internal.segment.bytes", "100"),
            ("min.cleanable.dirty.ratio", "0"),
            ("delete.retention.ms", "0"));

        await topic.AppendAsync(0, At(7, 8), InTransaction(3, 20), End(3, ControlRecordType.Abort, 21), At(Far, Far + 2), At(Far + 9));

        await Wait.UntilAsync(async () => await topic.ReadAsync() is [Far + 2, Far + 9]);
        await topic.AppendAsync(Far + 10, At(Far + 10));
    }

    [Fact]
    [Slow]
    public async Task Copy_needs_the_right_to_write_and_to_alter_the_settings()
    {
        TestUser[] users =
        [
            new TestUser("writer").Writes("guarded"),
            new TestUser("operator").May(AclOperation.AlterConfigs, AclResourceType.Topic, "guarded").Reads("guarded"),
            new TestUser("mirror").Writes("guarded").May(AclOperation.AlterConfigs, AclResourceType.Topic, "guarded"),
        ];
        await using var cluster = await KafkaCluster.StartSecureAsync(users);
        await using var topic = await CopiedTopic.CreateAsync(cluster, "guarded");
        List<ErrorCode> errors = [];

        foreach (TestUser user in users)
        {
            await using var admin = new AdminClient(cluster.As(user.Name, new AdminOptions()));
            var append = new CopyAppend(topic.Partition, topic.Id, CopiedTopic.Setting, After(0, At(0)));
            errors.Add((await new CopyWriter(admin.Cluster).AppendAsync([append], default))[0].Error);
        }

        Assert.Equal([ErrorCode.TopicAuthorizationFailed, ErrorCode.TopicAuthorizationFailed, ErrorCode.None], errors);
    }

    [Fact]
    [Slow]
    public async Task Replicas_are_equal_across_gaps_a_new_leader_and_a_kill_of_all()
    {
        await using var cluster = await KafkaCluster.StartAsync(3, ("default.replication.factor", "3"), ("min.insync.replicas", "2"));
        await using var topic = await CopiedTopic.CreateAsync(cluster, "replicated");
        var support = await topic.Writer.CheckAsync(default);
        Assert.Equal((0, 0), (support.Lacking.Count, support.Unreachable.Count));
        using var beginning = new CopyBatches(0, 0);
        beginning.SkipTo(Far);
        Assert.Equal(Far, (await topic.SendAsync(beginning)).LogEnd);
        await topic.AppendAsync(Far, At(Far, Far + 1));

        KafkaNode first = await cluster.LeaderAsync(topic.Partition);
        await first.StopAsync();
        await topic.AppendAsync(Far + 2, At(Far + 10), At(Far + 20));
        await first.StartAgainAsync();

        // Each epoch that begins with a gap has a marker at its start.
        string[] expected = ["m0", $"m{Far - 1}", $"{Far}", $"{Far + 1}", $"m{Far + 2}", $"{Far + 10}", $"{Far + 20}"];
        byte[] log = topic.LogOn(await cluster.LeaderAsync(topic.Partition));
        Assert.Equal(expected, Show(log));
        await Wait.UntilAsync(() => Task.FromResult(cluster.Nodes.All(node => topic.LogOn(node).SequenceEqual(log))));
        (await topic.Admin.DeleteRecordsAsync(new Dictionary<TopicPartition, long> { [topic.Partition] = Far })).EnsureSuccess();
        var start = await topic.Admin.ListOffsetsAsync(new Dictionary<TopicPartition, OffsetSpec> { [topic.Partition] = OffsetSpec.Earliest });
        Assert.Equal(Far, start[topic.Partition].Value.Offset);

        await cluster.KillAsync();
        await cluster.StartAgainAsync();

        Assert.Equal(new CopyResult(ErrorCode.None, Far + 21, null), await topic.SendAsync(null));
        await topic.AppendAsync(Far + 21, At(Far + 21));
        Assert.Equal([Far, Far + 1, Far + 10, Far + 20, Far + 21], await topic.ReadAsync());
        await using var producer = cluster.CreateProducer<string, string>();
        var refused = await Assert.ThrowsAnyAsync<KafkaException>(() => producer.SendAsync(new("replicated", "k", "v")));
        Assert.Equal(ErrorCode.PolicyViolation, refused.Code);
    }

    [Fact]
    public async Task Copy_waits_for_enough_replicas()
    {
        await using var cluster = await KafkaCluster.StartAsync(3, ("default.replication.factor", "3"), ("min.insync.replicas", "3"));
        await using var topic = await CopiedTopic.CreateAsync(cluster, "short");
        await topic.AppendAsync(0, At(0));
        KafkaNode leader = await cluster.LeaderAsync(topic.Partition);
        await cluster.Nodes.Last(node => node != leader).StopAsync();
        var question = new CopyAppend(topic.Partition, topic.Id, CopiedTopic.Setting, null);
        await Wait.UntilAsync(async () => (await topic.Writer.AppendAsync([question], default))[0].Error == ErrorCode.NotEnoughReplicas);

        await Wait.UntilAsync(async () =>
            (await topic.Writer.AppendAsync([question with { Batches = After(1, At(1)) }], default))[0].Error == ErrorCode.NotEnoughReplicas);

        Assert.Equal(["0"], Show(topic.LogOn(leader)));
    }

    public sealed class OneBroker : IAsyncLifetime
    {
        public KafkaCluster Cluster { get; private set; } = null!;

        public async ValueTask InitializeAsync() => Cluster = await KafkaCluster.StartAsync(("log.cleaner.backoff.ms", "20"));

        public ValueTask DisposeAsync() => Cluster.DisposeAsync();
    }
}
