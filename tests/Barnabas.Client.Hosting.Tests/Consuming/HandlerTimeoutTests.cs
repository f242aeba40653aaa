using Barnabas.Client.Errors;
using Barnabas.Client.Hosting.Consuming;
using Barnabas.Testing;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Barnabas.Client.Hosting.Tests.Consuming;

public sealed class HandlerTimeoutTests(Cluster cluster)
{
    private readonly KafkaCluster _kafka = cluster.Kafka;
    private readonly string _group = cluster.NewName("group");
    private readonly Ledger _ledger = new();

    [Fact]
    public async Task A_handler_that_ignores_its_timeout_is_reported_and_awaited_and_its_record_fails()
    {
        string topic = await cluster.NewTopicAsync();
        await _kafka.FillAsync(topic, 2);
        TaskCompletionSource released = new(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var service = new Instance(_kafka, _group);
        await service.StartAsync(
            Limited(topic) with { DeadLetters = true }, (record, _) => record.Offset == 0 ? released.Task : _ledger.Add(service, record));

        await service.HealthIsAsync(HealthStatus.Degraded, $"the cancelled handler of {topic}-0@0");
        Assert.Empty(_ledger.Numbers);
        released.SetResult();

        await _kafka.CommittedIsAsync(_group, topic, 2);
        Assert.Equal([1], _ledger.Numbers);
        Assert.Equal("0", (await _kafka.ReadAsync<string>($"{topic}.{_group}.dead-letter", 1))[0].Value);
    }

    [Fact]
    public async Task A_batch_that_times_out_is_cancelled_and_retried_in_smaller_ones()
    {
        string topic = await cluster.NewTopicAsync();
        await _kafka.FillAsync(topic, 3);
        await using var service = new Instance(_kafka, _group);
        await service.StartBatchesAsync(
            Limited(topic),
            (records, cancellation) => records.Count > 1 ? Task.Delay(Timeout.Infinite, cancellation) : _ledger.Add(service, records),
            static failure => failure is TimeoutException ? AfterFailure.Retry : AfterFailure.Stop);

        await _kafka.CommittedIsAsync(_group, topic, 3);
        Assert.Equal([0, 1, 2], _ledger.Numbers.Distinct());
    }

    [Fact]
    public async Task A_timeout_of_zero_keeps_the_host_from_starting()
    {
        await using var service = new Instance(_kafka, _group);
        var refusal = await Assert.ThrowsAsync<ClientConfigurationException>(
            () => service.StartAsync(Instance.Reading("any") with { HandlerTimeout = TimeSpan.Zero }, static (_, _) => Task.CompletedTask));
        Assert.Contains("HandlerTimeout is 00:00:00", refusal.Message);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_handler_that_keeps_records_waiting_is_reported_before_its_timeout(bool inBatches)
    {
        string topic = await cluster.NewTopicAsync();
        await cluster.Kafka.FillAsync(topic, 2);
        TaskCompletionSource reported = new(TaskCreationOptions.RunContinuationsAsynchronously);
        ConsumerServiceOptions options = Instance.Reading(topic) with
        {
            HandlerTimeout = TimeSpan.FromHours(1),
            SlowHandlerThreshold = TimeSpan.FromMilliseconds(50),
        };
        await using var service = new Instance(cluster.Kafka, cluster.NewName("group"));
        await (inBatches ? service.StartBatchesAsync(options, HangAsync) : service.StartAsync(options, HangAsync));

        await service.HealthIsAsync(HealthStatus.Degraded, $"s for the handler of {topic}-0@0");
        reported.SetResult();
        await service.HealthIsAsync(HealthStatus.Healthy);

        Task HangAsync(object records, CancellationToken cancellation) => reported.Task.WaitAsync(cancellation);
    }

    private static ConsumerServiceOptions Limited(string topic) => Instance.Reading(topic) with { HandlerTimeout = TimeSpan.FromSeconds(1) };
}
