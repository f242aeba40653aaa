using Barnabas.Client.Administration.Topics;
using Barnabas.Client.Hosting.Tests.Consuming;
using Barnabas.Client.Producing;
using Barnabas.Client.Records;
using Barnabas.Testing;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Barnabas.Client.Hosting.Tests.Health;

public sealed class WaitingWorkTests(Cluster cluster)
{
    private readonly KafkaCluster _kafka = cluster.Kafka;
    private readonly string _group = cluster.NewName("group");
    private readonly Ledger _ledger = new();

    [Theory]
    [InlineData(ServiceKind.Records)]
    [InlineData(ServiceKind.Batches)]
    [InlineData(ServiceKind.Queue)]
    public async Task A_service_is_degraded_without_its_topic_and_while_every_record_fails(ServiceKind kind)
    {
        string topic = cluster.NewName("late");
        await using var service = await new Instance(_kafka, _group).StartAsync(
            kind, topic, static (record, _) => record.Offset < 4 ? throw new IOException("down") : Task.CompletedTask);
        await service.HealthIsAsync(HealthStatus.Degraded, $"waits for the topic {topic}");

        await _kafka.CreateTopicAsync(topic);
        await _kafka.FillAsync(topic, 4);
        await service.HealthIsAsync(HealthStatus.Degraded, "keep failing, last with IOException");

        await _kafka.FillAsync(topic, 1);
        await service.HealthIsAsync(HealthStatus.Healthy);
    }

    [Theory]
    [InlineData(ServiceKind.Records)]
    [InlineData(ServiceKind.Queue)]
    public async Task Records_behind_an_open_transaction_wait(ServiceKind kind)
    {
        string topic = await cluster.NewTopicAsync();
        await _kafka.FillAsync(topic, 1);
        await using var stuck = _kafka.CreateProducer<string, string>(new ProducerOptions { TransactionalId = _group });
        await stuck.InitTransactionsAsync();
        stuck.BeginTransaction();
        await stuck.SendAsync(new ProducerRecord<string, string>(topic, "key", "open"));
        await using var service = new Instance(_kafka, _group);
        service.Settings["isolation.level"] = "read_committed";
        await service.StartAsync(kind, topic, static (_, _) => Task.CompletedTask);

        await service.HealthIsAsync(HealthStatus.Degraded, $"open transaction at {topic}-0@1");
        await stuck.AbortTransactionAsync();
        await service.HealthIsAsync(HealthStatus.Healthy);
    }

    [Fact]
    public async Task An_added_partition_is_read_and_a_broker_that_hangs_is_named()
    {
        await using var kafka = await KafkaCluster.StartAsync();
        await kafka.CreateTopicAsync("orders");
        await using var service = new Instance(kafka, _group) { Consumer = static options => options with { RequestTimeoutMs = 600_000 } };
        await service.StartAsync(Instance.Reading("orders"), (record, _) => _ledger.Add(service, record));
        await kafka.CommittedIsAsync(_group, "orders", 0);

        (await kafka.Admin.CreatePartitionsAsync(new Dictionary<string, NewPartitions> { ["orders"] = new(2) })).EnsureSuccess();
        await kafka.LeaderAsync(new TopicPartition("orders", 1));
        await kafka.FillAsync("orders", 20, keys: 20);
        await _ledger.HasAsync(20);

        kafka.Pause();
        await service.HealthIsAsync(HealthStatus.Degraded, "cannot fetch from");
        kafka.Resume();
        await service.HealthIsAsync(HealthStatus.Healthy);
    }

    [Theory]
    [InlineData(ServiceKind.Records)]
    [InlineData(ServiceKind.Batches)]
    public async Task A_slow_handler_is_healthy_until_a_record_waits_for_it(ServiceKind kind)
    {
        string topic = await cluster.NewTopicAsync();
        await _kafka.FillAsync(topic, 1);
        var time = new Testing.Time.RunningTime(TimeProvider.System);
        TaskCompletionSource released = new(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var service = new Instance(_kafka, _group)
        {
            Consumer = options => options with { Time = time, SessionTimeoutMs = 600_000, RequestTimeoutMs = 600_000 },
        };
        await service.StartAsync(kind, topic, (record, _) => Task.WhenAll(_ledger.Add(service, record), released.Task));
        await _ledger.HasAsync(1);

        time.Advance(TimeSpan.FromSeconds(25));
        await service.HealthIsAsync(HealthStatus.Healthy);

        await _kafka.FillAsync(topic, 1);
        await Poll.UntilAsync("the handler is reported", Cluster.Bound, async () =>
        {
            time.Advance(TimeSpan.FromMilliseconds(200));
            return (await service.HealthAsync()).Description!.Contains($"for the handler of {topic}-0@0");
        });
        released.SetResult();
    }

    [Fact]
    [Slow]
    public async Task A_slow_batch_does_not_blame_the_leader_of_a_partition_that_is_not_fetched_meanwhile()
    {
        string topic = await cluster.NewTopicAsync(partitions: 2);
        await _kafka.FillAsync(topic, 100);
        TaskCompletionSource released = new(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var service = new Instance(_kafka, _group) { Consumer = static options => options with { MaxPollRecords = 10 } };
        await service.StartBatchesAsync(Instance.Reading(topic) with { SlowHandlerThreshold = TimeSpan.FromSeconds(5) }, (_, _) =>
        {
            // A second response fills the partition's buffer, and the consumer stops fetching from its leader.
            return released.Task.IsCompleted ? Task.CompletedTask : Task.WhenAll(_kafka.FillAsync(topic, 100), released.Task);
        });

        await service.HealthIsAsync(HealthStatus.Degraded, "for the handler of");
        string? description = (await service.HealthAsync()).Description;
        released.SetResult();

        Assert.DoesNotContain("cannot fetch", string.Join(' ', [description, .. service.Log]));
    }

    [Fact]
    public async Task A_retry_is_healthy_until_it_has_waited_as_long_as_any_other_stall()
    {
        string topic = await cluster.NewTopicAsync();
        await _kafka.FillAsync(topic, 1);
        await using var service = await new Instance(_kafka, _group).StartAsync(
            Instance.Reading(topic) with { Retries = int.MaxValue, StallTime = TimeSpan.FromHours(1) },
            static (_, _) => throw new IOException("deadlock"));
        await service.LogsAsync("Attempt 2");

        Assert.Equal(HealthStatus.Healthy, (await service.HealthAsync()).Status);
    }
}
