using Barnabas.Client.Administration.Configs;
using Barnabas.Client.Administration.Topics;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Testing;
using Barnabas.Testing.Fakes;

namespace Barnabas.Client.Hosting.Tests.Consuming;

public sealed class FailureTopicCreationTests
{
    private const string MinInSync = "min.insync.replicas";

    [Fact]
    public async Task The_topics_are_replicated_like_their_source_and_a_missing_source_gets_none()
    {
        await using var kafka = await KafkaCluster.StartAsync(2, ("default.replication.factor", "1"), (MinInSync, "1"));
        NewTopic source = new("orders", 1, 2);
        (await kafka.Admin.CreateTopicsAsync([source with { Configs = source.Configs.Add(MinInSync, "2") }])).EnsureSuccess();
        await kafka.FillAsync("orders", 1);
        await using var service = new Instance(kafka, "billing");
        await service.StartAsync(
            Instance.Reading("orders") with { Topics = ["orders", "missing"], RetryTopicDelays = [TimeSpan.Zero], DeadLetters = true },
            static (_, _) => Task.CompletedTask);

        foreach (string kind in new[] { "retry-1", "redrive", "dead-letter" })
        {
            Assert.Equal((2, "2"), await ReplicationAsync(kafka, $"orders.billing.{kind}"));
        }

        await kafka.CommittedIsAsync("billing", "orders", 1);
        Assert.DoesNotContain(await kafka.Admin.ListTopicsAsync(), static topic => topic.Name.StartsWith("missing", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("log.retention.ms=604800000", "retention.ms=-1", "retention.ms=-1")]
    [InlineData("log.retention.ms=3600000", "retention.ms=7200000", "retention.ms=7200000")]
    [InlineData("log.retention.ms=7200000", "retention.ms=3600000", "retention.ms=3600000")]
    [InlineData("log.retention.ms=7200000", "cleanup.policy=compact", "retention.ms=604800000")]
    [InlineData("log.retention.ms=7200000", "cleanup.policy=compact,delete", "retention.ms=7200000")]
    [InlineData("log.retention.ms=-1", "cleanup.policy=compact", "retention.ms=604800000")]
    [InlineData("log.retention.ms=-1", "cleanup.policy=compact,delete", "retention.ms=604800000")]
    [InlineData("log.retention.bytes=-1", "retention.bytes=1000000", "retention.bytes=1000000")]
    [InlineData("log.retention.bytes=1000000", "retention.bytes=-1", "retention.bytes=-1")]
    [InlineData("log.cleanup.policy=compact", "segment.ms=3600000", "cleanup.policy=delete")]
    public async Task The_topics_keep_their_records_as_long_as_their_source(string ofBroker, string ofSource, string expected)
    {
        await using var kafka = await KafkaCluster.StartAsync(Pair(ofBroker));
        await kafka.CreateTopicAsync("orders", 1, Pair(ofSource));
        await kafka.FillAsync("orders", 1);
        await using var service = new Instance(kafka, "billing");
        await service.StartAsync(
            Instance.Reading("orders") with { RetryTopicDelays = [TimeSpan.Zero], DeadLetters = true }, static (_, _) => Task.CompletedTask);
        await kafka.CommittedIsAsync("billing", "orders", 1);

        var (key, value) = Pair(expected);
        foreach (string kind in new[] { "retry-1", "redrive", "dead-letter" })
        {
            Assert.Equal(value, await kafka.SettingAsync($"orders.billing.{kind}", key));
        }

        static (string Key, string Value) Pair(string setting) => (setting.Split('=')[0], setting.Split('=')[1]);
    }

    [Fact]
    public async Task The_dead_letter_topic_follows_a_source_that_is_younger_than_the_service_also_after_a_deletion()
    {
        const string Letters = "orders.billing.dead-letter";
        await using var kafka = await KafkaCluster.StartAsync(("log.retention.ms", "604800000"), ("auto.create.topics.enable", "true"));
        await using var service = new Instance(kafka, "billing");
        await service.StartAsync(Instance.Reading("orders") with { DeadLetters = true }, static (_, _) => throw new IOException("down"));
        await service.LogsAsync("waits for the topic orders");

        await kafka.CreateTopicAsync("orders", 1, ("retention.ms", "-1"));
        await kafka.FillAsync("orders", 1);
        await kafka.CommittedIsAsync("billing", "orders", 1);
        Assert.Equal("-1", await kafka.SettingAsync(Letters, "retention.ms"));

        (await kafka.Admin.DeleteTopicsAsync([Letters])).EnsureSuccess();
        await Poll.UntilAsync("the topic is gone", Cluster.Bound, async () => (await kafka.Admin.ListTopicsAsync()).All(static topic => topic.Name != Letters));
        await kafka.FillAsync("orders", 1, first: 1);
        await kafka.CommittedIsAsync("billing", "orders", 2);
        Assert.Equal("-1", await kafka.SettingAsync(Letters, "retention.ms"));
    }

    [Theory, Slow]
    [InlineData(ServiceKind.Records)]
    [InlineData(ServiceKind.Queue)]
    public async Task The_topics_of_a_late_source_follow_it_and_are_read_without_a_failure(ServiceKind kind)
    {
        const string Redrives = "orders.billing.redrive";
        await using var kafka = await KafkaCluster.StartAsync();
        var ledger = new Ledger();
        await using var service = new Instance(kafka, "billing");
        await service.StartAsync(kind, "orders", (record, _) => ledger.Add(service, record));
        await service.LogsAsync("waits for the topic orders");

        await kafka.CreateTopicAsync("orders", 1, ("retention.ms", "3600000"));
        await ReplicationAsync(kafka, Redrives);
        await kafka.FillAsync(Redrives, 1);

        await ledger.HasAsync(1);
        Assert.Equal("3600000", await kafka.SettingAsync(Redrives, "retention.ms"));
    }

    [Fact]
    public async Task Topics_whose_settings_the_cluster_refuses_get_the_defaults_with_a_warning()
    {
        string[] topics = ["orders.billing.redrive", "orders.billing.dead-letter"];
        await using var kafka = await KafkaCluster.StartAsync();
        await kafka.CreateTopicAsync("orders");
        await kafka.FillAsync("orders", 1);
        CreateTopicsResponse refusal = new()
        {
            Topics =
            [
                new() { Name = topics[0], ErrorCode = ErrorCode.InvalidReplicationFactor },
                new() { Name = topics[1], ErrorCode = ErrorCode.PolicyViolation },
            ],
        };
        kafka.Replies.Next(ApiKey.CreateTopics, FakeReply.Answer(refusal));
        await using var service = new Instance(kafka, "billing");
        await service.StartAsync(Instance.Reading("orders") with { DeadLetters = true }, static (_, _) => throw new IOException("down"));

        Assert.Single(await kafka.ReadAsync<string>(topics[1], 1));
        Assert.Contains(service.Log, line => line.Contains($"{topics[0]} cannot be replicated like its source"));
        Assert.Contains(service.Log, line => line.Contains($"{topics[1]} was refused, and is tried without the max.message.bytes"));
    }

    [Fact]
    public async Task A_low_size_limit_of_the_source_is_not_passed_on()
    {
        await using var kafka = await KafkaCluster.StartAsync();
        var source = new NewTopic("orders");
        (await kafka.Admin.CreateTopicsAsync([source with { Configs = source.Configs.Add("max.message.bytes", "10000") }])).EnsureSuccess();
        await kafka.FillAsync("orders", 1);
        await using var service = new Instance(kafka, "billing");
        await service.StartAsync(Instance.Reading("orders") with { DeadLetters = true }, static (_, _) => throw new IOException("down"));
        await kafka.CommittedIsAsync("billing", "orders", 1);

        var letters = ConfigResource.Topic("orders.billing.dead-letter");
        Assert.Equal("1048588", (await kafka.Admin.DescribeConfigsAsync([letters]))[letters].Value.Find("max.message.bytes")?.Value);
    }

    [Fact]
    public async Task A_deleted_dead_letter_topic_is_created_again()
    {
        const string Letters = "orders.billing.dead-letter";
        await using var kafka = await KafkaCluster.StartAsync(("auto.create.topics.enable", "false"));
        await kafka.CreateTopicAsync("orders");
        await kafka.FillAsync("orders", 1);
        await using var service = new Instance(kafka, "billing");
        await service.StartAsync(Instance.Reading("orders") with { DeadLetters = true }, static (_, _) => throw new IOException("down"));
        await kafka.CommittedIsAsync("billing", "orders", 1);

        (await kafka.Admin.DeleteTopicsAsync([Letters])).EnsureSuccess();
        await Poll.UntilAsync("the topic is gone", Cluster.Bound, async () => (await kafka.Admin.ListTopicsAsync()).All(static topic => topic.Name != Letters));
        await kafka.FillAsync("orders", 1, first: 1);

        await kafka.CommittedIsAsync("billing", "orders", 2);
        Assert.Equal("1", Assert.Single(await kafka.ReadAsync<string>(Letters, 1)).Value);
    }

    /// <summary>Waits until the topic exists.</summary>
    private static async Task<(int Replicas, string? MinInSync)> ReplicationAsync(KafkaCluster kafka, string topic)
    {
        (int, string?) found = default;
        await Poll.UntilAsync($"{topic} exists", Cluster.Bound, async () =>
        {
            var description = (await kafka.Admin.DescribeTopicsAsync([topic]))[topic];
            var config = (await kafka.Admin.DescribeConfigsAsync([ConfigResource.Topic(topic)])).Values.Single();
            found = description.IsSuccess && config.IsSuccess
                ? (description.Value.Partitions[0].Replicas.Length, config.Value.Find(MinInSync)?.Value)
                : default;
            return found != default;
        });
        return found;
    }
}
