using Barnabas.Testing;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Barnabas.Client.Hosting.Tests.Consuming;

public sealed class BackoffTests(Cluster cluster)
{
    private readonly KafkaCluster _kafka = cluster.Kafka;
    private readonly string _group = cluster.NewName("group");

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
