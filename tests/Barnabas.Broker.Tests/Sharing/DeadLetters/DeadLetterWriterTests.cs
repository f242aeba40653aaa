using Barnabas.Broker.Sharing.DeadLetters;
using Barnabas.Broker.Tests.Embedding;
using Barnabas.Client.Administration.Clusters;
using Barnabas.Client.Administration.Configs;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Records;
using Barnabas.Testing;

namespace Barnabas.Broker.Tests.Sharing.DeadLetters;

public sealed class DeadLetterWriterTests(DeadLetterCluster site) : IClassFixture<DeadLetterCluster>
{
    private const string TopicKey = "errors.deadletterqueue.topic.name";

    private static readonly (string, string) Enabled = (DeadLetterCluster.Enable, "true");

    [Theory]
    [InlineData("local", 1)]
    [InlineData("remote", 2)]
    public async Task A_copy_has_the_records_own_headers_before_Kafkas(string name, int leader)
    {
        await site.BeginAsync(name, $"dlq.{name}");
        await site.CreateAsync($"dlq.{name}", leader, partitions: 2, Enabled);
        site.Produce(name, CompressionCodec.Gzip, "a", "b");
        site.Produce(name, CompressionCodec.None, "c", "d");

        Assert.Equal(new(3, null), await site.WriteAsync(name, 1, 2));

        var letters = site.Read($"dlq.{name}");
        Assert.Equal([("k", "b"), ("k", "c")], letters.Select(static letter => (letter.Key, letter.Value)));
        Assert.Equal(
            $"trace=7 __dlq.errors.topic={name} __dlq.errors.partition=2 __dlq.errors.offset=2 __dlq.errors.group={name} __dlq.errors.delivery.count=4 "
                + "__dlq.errors.message=Offset rejected by client.",
            letters[1].Headers);
        Assert.True(letters[0].Timestamp > 1000);
    }

    [Fact]
    public async Task Without_copying_a_dead_letter_has_only_Kafkas_headers()
    {
        await site.BeginAsync("bare", "dlq.bare", copies: false);
        await site.CreateAsync("dlq.bare", 1, partitions: 3, Enabled);
        site.Produce("bare", CompressionCodec.None, "a");

        await site.WriteAsync("bare", 0, 0, DeadLetterReason.DeliveryLimitReached);

        var letter = Assert.Single(site.Read("dlq.bare", 2));
        Assert.Equal((null, null), (letter.Key, letter.Value));
        Assert.StartsWith("__dlq.errors.topic=", letter.Headers);
        Assert.EndsWith("message=Offset delivery count exceeded the threshold.", letter.Headers);
    }

    [Fact]
    public async Task A_range_is_split_to_fit_and_only_records_that_never_fit_are_left_out()
    {
        await site.BeginAsync("large", "dlq.large");
        await site.CreateAsync("dlq.large", 2, partitions: 1, Enabled, ("max.message.bytes", "1000"));
        string[] values = [.. Enumerable.Range(700, 100).Select(static length => new string('x', length)), "a", "b", "c", "d", "e", "f", "g"];
        site.Produce("large", CompressionCodec.None, values);

        Assert.Equal(new(values.Length, null), await site.WriteAsync("large", 0, values.Length - 1));

        var letters = site.Read("dlq.large");
        int copied = letters.TakeWhile(static letter => letter.Value is not null).Count();
        Assert.InRange(copied, 1, 99);
        Assert.Equal(values.Select((value, offset) => offset < copied || offset >= 100 ? value : null), letters.Select(static letter => letter.Value));

        // The last copy fills its batch to the byte.
        using var last = new RecordBatchBuilder();
        var headers = letters[copied - 1].Headers.Replace("Offset rejected by client.", "Offset_rejected_by_client.")
            .Split(' ').Select(static header => header.Split('='));
        last.Append(0, new byte[1], new byte[values[copied - 1].Length],
            [.. headers.Select(static header => new RecordHeader(header[0], new byte[header[1].Length]))]);
        Assert.Equal(1000, last.UncompressedSize);
    }

    [Fact]
    public async Task A_leader_with_a_lower_limit_than_this_brokers_gets_smaller_batches()
    {
        await site.BeginAsync("strict", "dlq.strict");
        await site.CreateAsync("dlq.strict", 2, partitions: 1, Enabled);
        await site.SetAsync(ConfigResource.Broker(2), ("message.max.bytes", "5000"));
        await QuorumSite.UntilAsync(
            () => site.Cluster.Node(2).Broker.Partitions.Find("dlq.strict", 0, out var led) == ErrorCode.None && led!.Log.Config.MaxMessageBytes == 5000);
        string fits = new('x', 4000);
        site.Produce("strict", CompressionCodec.None, fits, new string('x', 6000), fits);

        Assert.Equal(new(3, null), await site.WriteAsync("strict", 0, 2));

        Assert.Equal([fits, null, fits], site.Read("dlq.strict").Select(static letter => letter.Value));
    }

    [Fact]
    public async Task Records_that_retention_has_deleted_get_only_headers()
    {
        await site.BeginAsync("expired", "dlq.expired");
        await site.CreateAsync("dlq.expired", 1, partitions: 1, Enabled);
        site.Produce("expired", CompressionCodec.None, "a", "b");
        site.Produce("expired", CompressionCodec.None, "c");
        site.SourceOf("expired").DeleteRecordsBefore(2);

        await site.WriteAsync("expired", 0, 2);

        Assert.Equal([null, null, "c"], site.Read("dlq.expired").Select(static letter => letter.Value));
    }

    [Fact]
    public async Task A_large_record_is_compressed_like_its_source_or_its_dead_letter_says_that_it_is_missing()
    {
        await site.BeginAsync("packed", "dlq.packed");
        await site.CreateAsync("dlq.packed", 1, partitions: 1, Enabled, ("max.message.bytes", "1000"));
        string large = new('x', 50_000);
        site.Produce("packed", CompressionCodec.Gzip, "a", large, new Random(1).GetHexString(5000), "b");

        await site.WriteAsync("packed", 0, 3);

        var letters = site.Read("dlq.packed");
        Assert.Equal(["a", large, null, "b"], letters.Select(static letter => letter.Value));
        Assert.EndsWith("barnabas-copy-omitted=too-large", letters[2].Headers);
    }

    [Fact]
    public async Task A_compacted_topic_is_named_as_the_cause()
    {
        await site.BeginAsync("keyless", "dlq.keyless", copies: false);
        await site.CreateAsync("dlq.keyless", 1, partitions: 1, Enabled, ("cleanup.policy", "compact"));
        site.Produce("keyless", CompressionCodec.None, "a");

        Assert.Contains("cleanup.policy=delete", (await site.WriteAsync("keyless", 0, 0)).Failure);
    }

    [Fact]
    public async Task More_ranges_than_can_be_active_are_all_written()
    {
        await site.BeginAsync("many", "dlq.many");
        await site.CreateAsync("dlq.many", 2, partitions: 1, Enabled);
        string[] values = [.. Enumerable.Range(100, 50).Select(static number => $"{number}")];
        site.Produce("many", CompressionCodec.None, values);

        await Task.WhenAll(Enumerable.Range(0, 50).Select(offset => site.WriteAsync("many", offset, offset)));

        Assert.Equal(values, site.Read("dlq.many").Select(static letter => letter.Value).Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task A_topic_that_cannot_take_them_is_reported_until_the_group_names_none()
    {
        await site.BeginAsync("stuck", "dlq.missing");
        await site.CreateAsync("dlq.closed", 1, partitions: 1);
        await site.CreateAsync("orders", 1, partitions: 1, Enabled);
        await site.CreateAsync("dlq.tiny", 1, partitions: 1, Enabled, ("max.message.bytes", "100"));
        site.Produce("stuck", CompressionCodec.None, "a", "b");
        ConfigResource group = new(ConfigResourceType.Group, "stuck");
        (string Topic, string Cause)[] cases =
        [
            ("dlq.missing", "does not exist"), ("dlq.closed", $"Set its {DeadLetterCluster.Enable}"), ("orders", "does not start with 'dlq.'"),
            ("dlq.a/b", "not a valid name"), ("dlq.tiny", "cannot be written to dlq.tiny-0"),
        ];
        foreach (var (topic, cause) in cases)
        {
            await site.SetAsync(group, (TopicKey, topic));
            var outcome = await site.WriteAsync("stuck", 1, 1);
            Assert.Equal(1, outcome.NextOffset);
            Assert.Contains(cause, outcome.Failure);
        }

        Assert.Empty(site.Read("dlq.closed").Concat(site.Read("orders")));
        var refused = await site.AlterAsync(group, (TopicKey, "__consumer_offsets"));
        Assert.Contains("must not start with '__'", Assert.ThrowsAny<Exception>(() => refused.EnsureSuccess()).Message);

        await site.SetAsync(group, (TopicKey, ""));
        Assert.Equal(new DeadLetterOutcome(2, null) { Dropped = 1 }, await site.WriteAsync("stuck", 1, 1));
    }

    [Fact]
    public async Task Dead_letters_need_share_version_2_and_their_topic_is_created_if_allowed()
    {
        await using var cluster = await KafkaCluster.StartAsync(
            ("errors.deadletterqueue.auto.create.topics.enable", "true"), ("errors.deadletterqueue.topic.name.prefix", ""), ("log.retention.ms", "3600000"));
        await cluster.CreateTopicAsync("jobs", 1, ("retention.ms", "-1"));
        (await cluster.Admin.IncrementalAlterConfigsAsync(new Dictionary<ConfigResource, IReadOnlyCollection<ConfigAlteration>>
        {
            [new(ConfigResourceType.Group, "workers")] = [ConfigAlteration.Set(TopicKey, "failed")],
        })).EnsureSuccess();
        var writer = cluster.Broker.DeadLetters;
        DeadLetterRange range = new(new("workers", cluster.Broker.Image.Topics.Find("jobs")!.Id, 0), 0, 0, 1, DeadLetterReason.Rejected);
        await QuorumSite.UntilAsync(() => DeadLetterSettings.GroupsIn(cluster.Broker.Image).Any());
        Assert.Contains("upgrade --feature share.version=2", (await writer.WriteAsync(range)).Failure);
        (await cluster.Admin.UpdateFeaturesAsync(new Dictionary<string, FeatureUpdate> { ["share.version"] = new(2) })).EnsureSuccess();
        await QuorumSite.UntilAsync(() => cluster.Broker.Image.Features.LevelOf("share.version") == 2);
        Assert.Equal(new(1, null), await writer.WriteAsync(range));

        Assert.Equal("true", cluster.Broker.Image.Configurations.OfTopic("failed")[DeadLetterCluster.Enable]);
        Assert.Equal("-1", cluster.Broker.Image.Configurations.OfTopic("failed")["retention.ms"]);
    }
}
