using System.Text.RegularExpressions;
using Barnabas.Client.Administration.Topics;
using Barnabas.Client.Consuming;
using Barnabas.Client.Consuming.Offsets;
using Barnabas.Client.Hosting.Consuming;
using Barnabas.Client.Hosting.Tests.Telemetry;
using Barnabas.Testing;

namespace Barnabas.Client.Hosting.Tests.Consuming;

public sealed class OffsetResetTests(Cluster cluster)
{
    private readonly KafkaCluster _kafka = cluster.Kafka;
    private readonly string _group = cluster.NewName("group");
    private readonly Ledger _ledger = new();

    [Theory]
    [InlineData(false, GroupProtocol.Classic)]
    [InlineData(true, GroupProtocol.Classic)]
    [InlineData(false, GroupProtocol.Consumer)]
    public async Task Only_partitions_that_are_older_than_the_subscription_start_at_their_end(bool byPattern, GroupProtocol protocol)
    {
        string old = await cluster.NewTopicAsync(), young = cluster.NewName("young");
        await _kafka.FillAsync(old, 5);
        await DeleteBeforeAsync(old, 2);
        TaskCompletionSource filled = new(TaskCreationOptions.RunContinuationsAsynchronously);
        ConsumerServiceOptions reading = byPattern
            ? Instance.Reading(old) with { Topics = [], Pattern = new Regex($"^({old}|{young})$") }
            : Instance.Reading(old) with { Topics = [old, young] };
        await using var service = new Instance(_kafka, _group)
        {
            Reset = null,
            Consumer = options => options with { MetadataMaxAgeMs = 100, GroupProtocol = protocol, HeartbeatIntervalMs = 3000 },
        };
        // While a handler of batches waits, the service takes no new partitions, so it finds records in them.
        await service.StartBatchesAsync(reading, (records, cancellation) => Task.WhenAll(_ledger.Add(service, records), filled.Task.WaitAsync(cancellation)));
        await _kafka.CommittedIsAsync(_group, old, 5);
        await _kafka.FillAsync(old, 1, first: 5);
        await _ledger.HasAsync(1);

        await _kafka.CreateTopicAsync(young);
        await _kafka.FillAsync(young, 2, first: 6);
        (await _kafka.Admin.CreatePartitionsAsync(new Dictionary<string, NewPartitions> { [old] = new(2) })).EnsureSuccess();
        await using var producer = _kafka.CreateProducer<string, string>();
        await producer.SendAsync(new(old, 1, null, "key", "8"));
        filled.SetResult();

        await _ledger.HasAsync(4);
        Assert.Equal([5, 6, 7, 8], _ledger.Numbers.Order());
        Assert.Equal(
            $"Skipped 3 records, because the group has no valid offset and auto.offset.reset is not earliest: {old}-0@2..4.",
            Assert.Single(service.Log, static line => line.Contains("Skipped")));
    }

    [Theory]
    [InlineData(false, 9)]
    [InlineData(true, 0)]
    public async Task An_expired_record_skips_the_backlog_only_if_latest_was_chosen_and_all_skips_are_counted(bool choosesLatest, int handled)
    {
        string topic = await cluster.NewTopicAsync();
        await using (var first = new Instance(_kafka, _group))
        {
            await first.StartAsync(Instance.Reading(topic), static (_, _) => Task.CompletedTask);
            await _kafka.CommittedIsAsync(_group, topic, 0);
        }

        await _kafka.FillAsync(topic, 10);
        await DeleteBeforeAsync(topic, 1);
        using var counts = new Counts(_group);
        await using var service = new Instance(_kafka, _group) { Reset = choosesLatest ? AutoOffsetReset.Latest : null };
        await service.StartAsync(Instance.Reading(topic), (record, _) => _ledger.Add(service, record));
        await _kafka.CommittedIsAsync(_group, topic, 10);
        await service.StopAsync();

        Assert.Equal(Enumerable.Range(1, handled), _ledger.Numbers);
        Assert.Equal(1, counts.Of("skipped", "expired"));
        Assert.Equal(9 - handled, counts.Of("skipped", "offset_reset"));
    }

    [Fact]
    public async Task Partitions_that_appear_while_the_service_is_down_are_read_from_their_beginning()
    {
        string old = await cluster.NewTopicAsync(), young = cluster.NewName("young"), added = await cluster.NewTopicAsync();
        await _kafka.FillAsync(old, 2, first: 100);
        await RunAsync([old, young], () => _kafka.CommittedIsAsync(_group, old, 2));

        await _kafka.CreateTopicAsync(young);
        await _kafka.FillAsync(added, 3, first: 200);
        (await _kafka.Admin.CreatePartitionsAsync(new Dictionary<string, NewPartitions> { [old] = new(2) })).EnsureSuccess();
        await using var producer = _kafka.CreateProducer<string, string>();
        await producer.SendAsync(new(old, 1, 1000, "key", "300"));
        await producer.SendAsync(new(old, 1, 1000, "key", "0"));
        await DeleteBeforeAsync(old, 1, partition: 1);
        await producer.SendAsync(new(young, "key", "1"));
        await RunAsync([old, young], () => _ledger.HasAsync(2));

        // A topic that is new to the subscription starts at its end.
        await RunAsync([old, young, added], () => _kafka.CommittedIsAsync(_group, added, 3));
        Assert.Equal([0, 1], _ledger.Numbers.Order());
        var offsets = (await _kafka.Admin.ListConsumerGroupOffsetsAsync(_group)).EnsureSuccess();
        Assert.Equal(2, CommitNote.Parse(offsets[new TopicPartition(old, 0)]!.Metadata).Skips["offset_reset"].Count);
        Assert.Equal(1, CommitNote.Parse(offsets[new TopicPartition(old, 1)]!.Metadata).Skips["expired"].Count);

        async Task RunAsync(string[] topics, Func<Task> until)
        {
            await using var service = new Instance(_kafka, _group) { Reset = null, Consumer = static options => options with { GroupInstanceId = null } };
            await service.StartAsync(Instance.Reading(old) with { Topics = topics }, (record, _) => _ledger.Add(service, record));
            await until();
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Brokers_that_allow_no_metadata_still_get_the_commits(bool isTransactional)
    {
        await using var kafka = await KafkaCluster.StartAsync(("offset.metadata.max.bytes", "1"));
        await kafka.CreateTopicAsync("orders");
        await kafka.FillAsync("orders", 1);
        await using var service = new Instance(kafka, _group) { Reset = null, Transactions = isTransactional ? static options => options : null };
        await service.StartAsync(Instance.Reading("orders"), static (_, _) => Task.CompletedTask);
        await kafka.CommittedIsAsync(_group, "orders", 1);
        Assert.Single(service.Log, static line => line.Contains("offset.metadata.max.bytes is too low"));
    }

    private async Task DeleteBeforeAsync(string topic, long offset, int partition = 0) =>
        (await _kafka.Admin.DeleteRecordsAsync(new Dictionary<TopicPartition, long> { [new TopicPartition(topic, partition)] = offset })).EnsureSuccess();
}
