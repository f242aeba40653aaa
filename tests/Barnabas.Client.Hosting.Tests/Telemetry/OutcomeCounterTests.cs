using Barnabas.Client.Hosting.Consuming;
using Barnabas.Client.Hosting.Tests.Consuming;
using Barnabas.Testing;

namespace Barnabas.Client.Hosting.Tests.Telemetry;

public sealed class OutcomeCounterTests(Cluster cluster)
{
    private readonly KafkaCluster _kafka = cluster.Kafka;
    private readonly string _group = cluster.NewName("group");

    [Fact]
    public async Task Retries_and_dead_letters_are_counted()
    {
        string topic = await cluster.NewTopicAsync();
        await _kafka.FillAsync(topic, 1);
        using var counts = new Counts(_group);
        await using var service = new Instance(_kafka, _group);
        await service.StartAsync(
            Instance.Reading(topic) with { Retries = 1, RetryTopicDelays = [TimeSpan.Zero], DeadLetters = true },
            static (_, _) => throw new IOException("down"));

        await _kafka.CommittedIsAsync(_group, topic, 1);
        await _kafka.CommittedIsAsync(_group, $"{topic}.{_group}.retry-1", 1);
        Assert.Equal(3, counts.Of("retried", "handler"));
        Assert.Equal(1, counts.Of("dead_lettered", "handler"));
    }

    [Fact]
    public async Task The_records_that_a_handler_skips_are_counted()
    {
        string topic = await cluster.NewTopicAsync();
        await _kafka.FillAsync(topic, 6);
        using var counts = new Counts(_group);
        await using var service = new Instance(_kafka, _group);
        await service.StartBatchesAsync(
            Instance.Reading(topic),
            static (records, _) => records[0].Offset == 0 ? Task.CompletedTask : throw new IOException("down"),
            static _ => AfterFailure.Skip);

        await _kafka.CommittedIsAsync(_group, topic, 6);
        Assert.Equal(5, counts.Of("skipped", "handler"));
    }
}
