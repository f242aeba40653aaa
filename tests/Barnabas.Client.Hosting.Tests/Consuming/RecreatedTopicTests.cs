using Barnabas.Client.Consuming;
using Barnabas.Testing;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Barnabas.Client.Hosting.Tests.Consuming;

public sealed class RecreatedTopicTests(Cluster cluster)
{
    [Fact]
    public async Task Progress_in_a_deleted_topic_is_not_committed_into_its_successor()
    {
        KafkaCluster kafka = cluster.Kafka;
        string topic = await cluster.NewTopicAsync(), group = cluster.NewName("group");
        await kafka.FillAsync(topic, 100);
        Ledger ledger = new();
        TaskCompletionSource recreated = new(TaskCreationOptions.RunContinuationsAsynchronously);
        // The small polls leave most of the old records in the consumer's buffer, so its position stays in the old topic.
        await using var service = new Instance(kafka, group)
        {
            Consumer = static options => options with { MaxPollRecords = 1, MetadataMaxAgeMs = 50 },
        };
        await service.StartAsync(Instance.Reading(topic), async (record, cancellation) =>
        {
            await (record.Number() == 5 ? recreated.Task.WaitAsync(cancellation) : Task.CompletedTask);
            await ledger.Add(service, record);
        });
        await kafka.CommittedIsAsync(group, topic, 5);

        (await kafka.Admin.DeleteTopicsAsync([topic])).EnsureSuccess();
        await service.HealthIsAsync(HealthStatus.Degraded, "which does not exist");
        await kafka.CreateTopicAsync(topic);
        await kafka.FillAsync(topic, 200, first: 100);
        await service.HealthIsAsync(HealthStatus.Healthy);
        recreated.SetResult();

        await kafka.CommittedIsAsync(group, topic, 200);
        Assert.Equal(Enumerable.Range(100, 200), ledger.Numbers.Where(static number => number >= 100).Distinct());
    }

    [Theory]
    [InlineData("positions")]
    [InlineData("next offsets")]
    [InlineData("own offsets")]
    public async Task A_plain_consumer_commits_nothing_into_the_new_topic(string kind)
    {
        KafkaCluster kafka = cluster.Kafka;
        string topic = await cluster.NewTopicAsync(), group = cluster.NewName("group");
        var partition = new TopicPartition(topic, 0);
        await kafka.FillAsync(topic, 10);
        await using var consumer = kafka.CreateConsumer<string, string>(
            new() { GroupId = group, AutoOffsetReset = AutoOffsetReset.Earliest, MaxPollRecords = 1 });
        consumer.Assign([partition]);
        var records = await consumer.PollAsync(Cluster.Bound);

        (await kafka.Admin.DeleteTopicsAsync([topic])).EnsureSuccess();
        await kafka.CreateTopicAsync(topic);
        await kafka.FillAsync(topic, 20);
        await (kind switch
        {
            "positions" => consumer.CommitAsync(),
            "next offsets" => consumer.CommitAsync(records.NextOffsets),
            _ => consumer.CommitAsync(new Dictionary<TopicPartition, OffsetAndMetadata> { [partition] = new(1) }),
        });
        await consumer.DisposeAsync();

        Assert.Equal(0, await kafka.CommittedAsync(group, topic) ?? 0);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_service_that_has_not_noticed_the_new_topic_commits_nothing_into_it(bool isTransactional)
    {
        KafkaCluster kafka = cluster.Kafka;
        string topic = await cluster.NewTopicAsync(), group = cluster.NewName("group");
        await kafka.FillAsync(topic, 10);
        TaskCompletionSource handling = new(TaskCreationOptions.RunContinuationsAsynchronously);
        TaskCompletionSource recreated = new(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var service = new Instance(kafka, group) { Transactions = isTransactional ? static options => options : null };
        await service.StartBatchesAsync(Instance.Reading(topic), (_, cancellation) =>
        {
            service.Control.Pause();
            handling.SetResult();
            return recreated.Task.WaitAsync(cancellation);
        });
        await handling.Task.WaitAsync(Cluster.Bound);

        (await kafka.Admin.DeleteTopicsAsync([topic])).EnsureSuccess();
        await kafka.CreateTopicAsync(topic);
        await kafka.FillAsync(topic, 20);
        recreated.SetResult();
        await service.StopAsync();

        Assert.Equal(0, await kafka.CommittedAsync(group, topic) ?? 0);
        Assert.DoesNotContain(service.Log, static line => line.Contains("not committed"));
    }
}
