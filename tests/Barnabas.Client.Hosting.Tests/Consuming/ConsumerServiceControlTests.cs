using Barnabas.Client.Consuming;
using Barnabas.Testing;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Barnabas.Client.Hosting.Tests.Consuming;

public sealed class ConsumerServiceControlTests(Cluster cluster)
{
    private readonly KafkaCluster _kafka = cluster.Kafka;
    private readonly string _group = cluster.NewName("group");
    private readonly Ledger _ledger = new();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_paused_service_commits_what_it_has_finished_and_goes_on_from_there_after_a_resume_or_a_kill(bool takesBatches)
    {
        string topic = await cluster.NewTopicAsync();
        await _kafka.FillAsync(topic, 100);
        Instance New() => new(_kafka, _group) { Consumer = static options => options with { MaxPollRecords = 20 } };
        await using Instance first = New(), second = New();
        await StartAsync(first, topic, takesBatches, records =>
        {
            if (records.Any(static record => record.Offset is 5 or 50))
            {
                first.Control.Pause();
            }
        });
        async Task PausedAfterAsync(int count)
        {
            await _ledger.HasAsync(count);
            await first.HealthIsAsync(HealthStatus.Degraded, "is paused");
            await _kafka.CommittedIsAsync(_group, topic, _ledger.Numbers.Length);
            Assert.InRange(_ledger.Numbers.Length, count, takesBatches ? count + 19 : count);
        }

        await PausedAfterAsync(6);
        first.Control.Resume();
        await PausedAfterAsync(51);
        await first.KillAsync();
        await StartAsync(second, topic, takesBatches);

        await _kafka.ConsumedAsync(_group, topic, Cluster.Bound);
        Assert.Equal(Enumerable.Range(0, 100), _ledger.Numbers);
    }

    [Theory]
    [InlineData(true, false)]
    [InlineData(false, false)]
    [InlineData(false, true)]
    public async Task A_replay_goes_back_to_a_time_never_forward_and_survives_a_kill(bool takesBatches, bool isTransactional)
    {
        string topic = await cluster.NewTopicAsync();
        DateTimeOffset start = DateTimeOffset.UtcNow.AddHours(-1);
        await using var producer = _kafka.CreateProducer<string, string>();
        await Task.WhenAll(Enumerable.Range(0, 6).Select(i => producer.SendAsync(new(topic, "key", $"{i}") { Time = start.AddMinutes(i) })));
        Instance New() => new(_kafka, _group) { Transactions = isTransactional ? static options => options : null };
        await using Instance first = New(), second = New();
        await StartAsync(first, topic, takesBatches);
        await _kafka.ConsumedAsync(_group, topic, Cluster.Bound);
        async Task<long> ReplayAsync(DateTimeOffset from) => (await first.Control.ReplayAsync(from).WaitAsync(Cluster.Bound))[new(topic, 0)];

        Assert.Equal(4, await ReplayAsync(start.AddMinutes(4)));
        await _ledger.HasAsync(8);
        first.Control.Pause();
        Assert.Equal(0, await ReplayAsync(DateTimeOffset.MinValue));
        Assert.Equal(0, await ReplayAsync(start.AddMinutes(3)));
        await first.KillAsync();
        await StartAsync(second, topic, takesBatches);

        await _kafka.ConsumedAsync(_group, topic, Cluster.Bound);
        await _ledger.HasAsync(14);
        Assert.Equal([0, 1, 2, 3, 4, 5, 4, 5, 0, 1, 2, 3, 4, 5], _ledger.Numbers);
        await second.StopAsync();
        await Assert.ThrowsAsync<InvalidOperationException>(() => second.Control.ReplayAsync(start));
    }

    private Task<Instance> StartAsync(Instance instance, string topic, bool takesBatches, Action<IEnumerable<ConsumerRecord<string, string>>>? before = null)
    {
        Task HandleAsync(IEnumerable<ConsumerRecord<string, string>> records)
        {
            before?.Invoke(records);
            return _ledger.Add(instance, records);
        }

        return takesBatches
            ? instance.StartBatchesAsync(Instance.Reading(topic), (records, _) => HandleAsync(records))
            : instance.StartAsync(Instance.Reading(topic) with { Concurrency = instance.Transactions is null ? 4 : 1 }, (record, _) => HandleAsync([record]));
    }
}
