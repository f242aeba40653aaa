using Barnabas.Client.Consuming;
using Barnabas.Testing;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Barnabas.Client.Hosting.Tests.Consuming;

/// <summary>The delays here are the handlers' work, which has to outlast real timeouts of the broker.</summary>
public sealed class SlowHandlerTests(Cluster cluster)
{
    private readonly KafkaCluster _kafka = cluster.Kafka;
    private readonly string _group = cluster.NewName("group");
    private readonly Ledger _ledger = new();

    [Fact]
    public async Task A_poll_that_would_outlast_max_poll_interval_ms_is_handled_in_parts()
    {
        string topic = await cluster.NewTopicAsync();
        await _kafka.FillAsync(topic, 25);
        await using var service = new Instance(_kafka, _group) { Consumer = static options => options with { MaxPollIntervalMs = 2000 } };
        await service.StartBatchesAsync(Instance.Reading(topic), async (records, cancellation) =>
        {
            await Task.Delay(100 * records.Count, cancellation);
            await _ledger.Add(service, records);
        });

        await _kafka.ConsumedAsync(_group, topic, Cluster.Bound);
        Assert.Equal(Enumerable.Range(0, 25), _ledger.Numbers.Distinct());
    }

    [Fact]
    public async Task A_batch_is_cancelled_before_its_transaction_times_out_and_comes_again_in_parts()
    {
        string topic = await cluster.NewTopicAsync(), copies = await cluster.NewTopicAsync();
        await _kafka.FillAsync(topic, 20);
        await using var service = new Instance(_kafka, _group) { Transactions = static options => options with { TransactionTimeoutMs = 4000 } };
        bool hasHung = false;
        await service.StartBatchesAsync(Instance.Reading(topic), async (records, cancellation) =>
        {
            await Task.WhenAll(records.Select(record => service.Producer.SendAsync(new(copies, record.Key, record.Value), cancellation)));
            if (records.Count > 1 && !hasHung)
            {
                hasHung = true;
                await Task.Delay(Timeout.Infinite, cancellation);
            }
        });

        await _kafka.ConsumedAsync(_group, topic, Cluster.Bound);
        Assert.Equal(Enumerable.Range(0, 20), (await _kafka.ReadAsync<string>(copies, 20)).Select(Topics.Number));
        Assert.Contains(service.Log, static line => line.Contains("came close to transaction.timeout.ms, which is 4000"));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_handler_that_hangs_is_degraded(bool takesBatches)
    {
        string topic = await cluster.NewTopicAsync();
        await _kafka.FillAsync(topic, 1);
        var released = new TaskCompletionSource();
        await using var service = new Instance(_kafka, _group) { Consumer = static options => options with { MaxPollIntervalMs = 1500 } };
        await (takesBatches
            ? service.StartBatchesAsync(Instance.Reading(topic), (_, _) => released.Task)
            : service.StartAsync(Instance.Reading(topic), (_, _) => released.Task));

        await service.HealthIsAsync(HealthStatus.Degraded, "more than max.poll.interval.ms");
        released.SetResult();
        await _kafka.ConsumedAsync(_group, topic, Cluster.Bound);
        await service.HealthIsAsync(HealthStatus.Healthy);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task When_the_shutdown_timeout_expires_finished_work_is_committed_and_the_member_leaves(bool takesBatches)
    {
        string topic = await cluster.NewTopicAsync();
        await _kafka.FillAsync(topic, 100);
        var hangs = new TaskCompletionSource<Task>(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var service = new Instance(_kafka, _group) { Consumer = static options => options with { GroupInstanceId = null } };
        Task HandleAsync(IReadOnlyList<ConsumerRecord<string, string>> records, CancellationToken cancellation)
        {
            if (records[^1].Offset < 50)
            {
                return _ledger.Add(service, records);
            }

            hangs.SetResult(Task.Delay(Timeout.Infinite, cancellation));
            return hangs.Task.Unwrap();
        }

        await (takesBatches
            ? service.StartBatchesAsync(Instance.Reading(topic), HandleAsync)
            : service.StartAsync(Instance.Reading(topic), (record, cancellation) => HandleAsync([record], cancellation)));
        Task handler = await hangs.Task.WaitAsync(Cluster.Bound);

        await service.Host.StopAsync(new CancellationToken(canceled: true));

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => handler.WaitAsync(Cluster.Bound));
        await service.Ended;
        Assert.NotEmpty(_ledger.Numbers);
        await _kafka.CommittedIsAsync(_group, topic, _ledger.Numbers.Length);
        await _kafka.GroupSettledAsync(_group, members: 0, TimeSpan.FromSeconds(30));
    }
}
