using System.Collections.Concurrent;
using Barnabas.Testing;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Barnabas.Client.Hosting.Tests.Consuming;

public sealed class BackoffTests(Cluster cluster)
{
    private readonly KafkaCluster _kafka = cluster.Kafka;
    private readonly string _group = cluster.NewName("group");

    [Fact]
    public async Task An_outage_uses_up_the_retries_of_no_more_records_than_the_concurrency()
    {
        string topic = await cluster.NewTopicAsync();
        await _kafka.FillAsync(topic, 6, keys: 6);
        ConcurrentQueue<long> attempts = [];
        await using var service = new Instance(_kafka, _group);
        await service.StartAsync(
            Instance.Reading(topic) with { Concurrency = 2, Retries = 2, DeadLetters = true },
            (record, _) =>
            {
                attempts.Enqueue(record.Offset);
                return Task.FromException(new IOException($"The database is down at {record.Offset}."));
            });

        await _kafka.CommittedIsAsync(_group, topic, 6);
        Assert.Equal(18, attempts.Count);
        Assert.All(
            Enumerable.Range(1, attempts.Count),
            count => Assert.InRange(attempts.Take(count).CountBy(offset => offset).Count(made => made.Value < 3), 0, 2));
    }

    [Fact]
    public async Task Records_that_wait_for_a_retry_keep_their_keys_but_not_the_handlers()
    {
        string topic = await cluster.NewTopicAsync();
        await _kafka.FillAsync(topic, 9, keys: 3);
        Ledger ledger = new();
        TaskCompletionSource repaired = new();
        await using var service = new Instance(_kafka, _group);
        await service.StartAsync(
            Instance.Reading(topic) with { Concurrency = 2, Retries = int.MaxValue },
            (record, _) => record.Offset < 2 && !repaired.Task.IsCompleted ? throw new IOException("down") : ledger.Add(service, record));

        await ledger.HasAsync(3);
        await service.HealthIsAsync(HealthStatus.Degraded, "times in a row");
        Assert.Equal([2, 5, 8], ledger.Numbers);
        Assert.Equal(0, await _kafka.CommittedAsync(_group, topic));

        repaired.SetResult();
        await _kafka.CommittedIsAsync(_group, topic, 9);
        await service.HealthIsAsync(HealthStatus.Healthy);
        Assert.Equal(9, ledger.Numbers.Length);
        ledger.AssertOrder(static record => record.Key);
    }
}
