using Barnabas.Client.Administration.Security;
using Barnabas.Client.Consuming;
using Barnabas.Client.Errors;
using Barnabas.Client.Hosting.Consuming;
using Barnabas.Protocol.Errors;
using Barnabas.Testing;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Barnabas.Client.Hosting.Tests.Consuming;

/// <summary>Transient failures are retried, the others go to the handler, and no record is lost either way.</summary>
public sealed class FailureRuleTests(Cluster cluster)
{
    private readonly KafkaCluster _kafka = cluster.Kafka;
    private readonly string _group = cluster.NewName("group");
    private readonly Ledger _ledger = new();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Records_that_arrive_between_two_runs_are_handled_although_the_first_run_had_none(bool isTransactional)
    {
        string topic = await cluster.NewTopicAsync();
        await _kafka.FillAsync(topic, 2);
        Instance New() => new(_kafka, _group)
        {
            Consumer = static options => options with { AutoOffsetReset = AutoOffsetReset.Latest },
            Transactions = isTransactional ? static options => options : null,
        };
        await using Instance first = New(), second = New();
        await first.StartBatchesAsync(Instance.Reading(topic), (records, _) => _ledger.Add(first, records));
        await _kafka.CommittedIsAsync(_group, topic, 2);
        await first.KillAsync();

        await _kafka.FillAsync(topic, 1, first: 2);
        await second.StartBatchesAsync(Instance.Reading(topic), (records, _) => _ledger.Add(second, records));

        await _kafka.ConsumedAsync(_group, topic, Cluster.Bound);
        Assert.Equal([2], _ledger.Numbers);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_position_after_a_transaction_marker_is_committed(bool isTransactional)
    {
        string topic = await cluster.NewTopicAsync();
        await using var service = new Instance(_kafka, _group)
        {
            Consumer = static options => options with { IsolationLevel = IsolationLevel.ReadUncommitted },
            Transactions = isTransactional ? static options => options : null,
        };
        await service.StartBatchesAsync(Instance.Reading(topic), (records, _) => _ledger.Add(service, records));
        await using var producer = _kafka.CreateProducer<string, string>(new() { TransactionalId = cluster.NewName("writer") });
        await producer.InitTransactionsAsync();
        await using var transaction = producer.BeginTransaction();
        await producer.SendAsync(new(topic, "key", "0"));
        await _kafka.CommittedIsAsync(_group, topic, isTransactional ? 0 : 1);

        await transaction.AbortAsync();

        await _kafka.CommittedIsAsync(_group, topic, 2);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Only_the_failing_record_is_skipped_even_if_the_service_is_killed_during_the_search(bool isTransactional)
    {
        string topic = await cluster.NewTopicAsync();
        await _kafka.FillAsync(topic, 100);
        Instance New() => new(_kafka, _group) { Transactions = isTransactional ? static options => options : null };
        await using Instance first = New(), second = New();
        Task StartAsync(Instance instance) => instance.StartBatchesAsync(
            Instance.Reading(topic),
            (records, cancellation) => records.Any(static record => record.Offset is 20 or 70) ? throw new InvalidDataException("bad")
                : instance == first && records[0].Offset == 30 ? Task.Delay(Timeout.Infinite, cancellation)
                : _ledger.Add(instance, records),
            static _ => AfterFailure.SkipFailingRecord);
        await StartAsync(first);
        await _kafka.CommittedIsAsync(_group, topic, 30);
        await first.KillAsync();
        await StartAsync(second);

        await _kafka.ConsumedAsync(_group, topic, Cluster.Bound);
        Assert.Equal(Enumerable.Range(0, 100).Except([20, 70]), _ledger.Numbers);
        Assert.Contains($"Skipped 1 records, as the handler asked: {topic}-0@70.", second.Log);
    }

    [Fact]
    public async Task Skip_logs_which_records_it_drops()
    {
        string topic = await cluster.NewTopicAsync();
        await _kafka.FillAsync(topic, 30);
        await using var service = new Instance(_kafka, _group);
        int[] dropped = [];
        await service.StartBatchesAsync(
            Instance.Reading(topic),
            (records, _) =>
            {
                dropped = records.Any(static record => record.Offset == 5) ? [.. records.Select(Topics.Number)] : dropped;
                return dropped.Contains(records[0].Number()) ? throw new InvalidDataException("bad") : Task.CompletedTask;
            },
            static _ => AfterFailure.Skip);

        await _kafka.ConsumedAsync(_group, topic, Cluster.Bound);
        Assert.Contains($"Skipped {dropped.Length} records, as the handler asked: {topic}-0@{dropped[0]}..{dropped[^1]}.", service.Log);
    }

    [Fact]
    public async Task A_record_that_the_broker_refuses_in_a_transaction_goes_to_the_handler()
    {
        string topic = await cluster.NewTopicAsync(), small = cluster.NewName("small");
        await _kafka.CreateTopicAsync(small, 1, ("max.message.bytes", "1000"));
        await _kafka.FillAsync(topic, 5);
        await using var service = new Instance(_kafka, _group) { Transactions = static options => options };
        List<Exception> failures = [];
        await service.StartBatchesAsync(
            Instance.Reading(topic),
            (records, _) =>
            {
                records.ToList().ForEach(record => service.Producer.Send(new(small, record.Key, record.Offset == 2 ? new string('x', 2000) : record.Value)));
                return Task.CompletedTask;
            },
            failure =>
            {
                failures.Add(failure);
                return AfterFailure.SkipFailingRecord;
            });

        await _kafka.ConsumedAsync(_group, topic, Cluster.Bound);
        Assert.Equal([0, 1, 3, 4], (await _kafka.ReadAsync<string>(small, 4)).Select(Topics.Number));
        Assert.Equal(ErrorCode.MessageTooLarge, Assert.IsAssignableFrom<KafkaException>(failures[^1]).Code);
    }

    [Fact]
    public async Task A_service_that_gives_up_is_unhealthy_and_sets_the_exit_code()
    {
        string topic = await cluster.NewTopicAsync();
        await _kafka.FillAsync(topic, 1);
        await using var service = new Instance(_kafka, _group);
        await service.StartBatchesAsync(Instance.Reading(topic), static (_, _) => throw new TaskCanceledException("An HTTP request has timed out."));

        Assert.IsType<TaskCanceledException>((await Assert.ThrowsAsync<InvalidOperationException>(() => service.Ended)).InnerException);
        Assert.Equal(HealthStatus.Unhealthy, (await service.HealthAsync()).Status);
        Assert.Equal(1, Environment.ExitCode);
    }

    [Fact]
    public async Task A_service_whose_topic_is_missing_is_degraded_until_it_is_created()
    {
        string topic = cluster.NewName("late");
        await using var service = new Instance(_kafka, _group);
        await service.StartAsync(Instance.Reading(topic), static (_, _) => Task.CompletedTask);
        await service.HealthIsAsync(HealthStatus.Degraded, $"waits for the topic {topic}");

        await _kafka.CreateTopicAsync(topic);
        await service.HealthIsAsync(HealthStatus.Healthy);
    }

    [Fact]
    public async Task A_refused_login_degrades_the_service_until_it_is_accepted_again()
    {
        await using var kafka = await KafkaCluster.StartSecureAsync(new TestUser("bob").Reads("orders"));
        await kafka.CreateTopicAsync("orders");
        await using var service = new Instance(kafka, "billing") { Settings = new(kafka.ClientProperties("bob")) { ["sasl.mechanism"] = "SCRAM-SHA-256" } };
        await service.StartBatchesAsync(Instance.Reading("orders"), (records, _) => _ledger.Add(service, records));
        await kafka.CommittedIsAsync("billing", "orders", 0);
        async Task SetPasswordAsync(string password) =>
            (await kafka.Admin.AlterUserScramCredentialsAsync([ScramAlteration.Upsert("bob", ScramMechanism.Sha256, password)])).EnsureSuccess();

        await SetPasswordAsync("another");
        await Poll.UntilAsync("the login is refused", Cluster.Bound, async () =>
            kafka.Disconnect("billing") >= 0 && await service.HealthAsync() is { Status: HealthStatus.Degraded, Exception: KafkaAuthenticationException }, 200);
        await SetPasswordAsync("bob-secret");
        await kafka.FillAsync("orders", 1);

        await _ledger.HasAsync(1);
        await service.HealthIsAsync(HealthStatus.Healthy);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task An_exactly_once_service_waits_out_an_outage_longer_than_max_block_ms(bool isAtStart)
    {
        await using var kafka = await KafkaCluster.StartAsync();
        await kafka.CreateTopicAsync("orders");
        await kafka.CreateTopicAsync("invoices");
        await kafka.FillAsync("orders", 3);
        Task? outage = isAtStart ? kafka.StopAsync() : null;
        await (outage ?? Task.CompletedTask);
        await using var service = new Instance(kafka, "billing") { Transactions = static options => options with { MaxBlockMs = 300 } };
        await service.StartAsync(Instance.Reading("orders"), async (record, cancellation) =>
        {
            await service.Producer.SendAsync(new("invoices", record.Key, record.Value), cancellation);
            await (outage ??= kafka.StopAsync());
        });

        await Poll.UntilAsync("the broker is down", Cluster.Bound, () => outage is { IsCompleted: true });
        int before = service.Log.Count;
        await Poll.UntilAsync("the service retries", Cluster.Bound, () => service.Log.Skip(before).Count(static line => line.Contains("will retry")) >= 2);
        await service.HealthIsAsync(HealthStatus.Degraded);
        await kafka.StartAgainAsync();

        await kafka.CommittedIsAsync("billing", "orders", 3);
        Assert.Equal([0, 1, 2], (await kafka.ReadAsync<string>("invoices", 3)).Select(Topics.Number));
        await service.HealthIsAsync(HealthStatus.Healthy);
    }

    [Fact]
    public async Task An_idle_service_is_degraded_during_an_outage()
    {
        await using var kafka = await KafkaCluster.StartAsync();
        await kafka.CreateTopicAsync("orders");
        await using var service = await new Instance(kafka, "billing").StartAsync(Instance.Reading("orders"), static (_, _) => Task.CompletedTask);
        await kafka.CommittedIsAsync("billing", "orders", 0);

        await kafka.StopAsync();
        await service.HealthIsAsync(HealthStatus.Degraded);
        await kafka.StartAgainAsync();
        await service.HealthIsAsync(HealthStatus.Healthy);
    }

    [Fact]
    public async Task A_service_that_cannot_connect_to_one_leader_is_degraded()
    {
        await using var kafka = await KafkaCluster.StartAsync(brokers: 2, ("offsets.topic.num.partitions", "1"));
        // Creates the offsets topic. The service can reach its coordinator, and the other broker leads its partition.
        Assert.Null(await kafka.CommittedAsync("mail", "orders"));
        KafkaNode leader = kafka.Node(3 - (await kafka.LeaderAsync(new("__consumer_offsets", 0))).Id);
        (await kafka.Admin.CreateTopicsAsync([new("orders") { Assignments = [[leader.Id]] }])).EnsureSuccess();
        await kafka.FillAsync("orders", 1);

        await using var service = new Instance(kafka, "mail") { Unreachable = leader.Address };
        await service.StartAsync(Instance.Reading("orders"), (record, _) => _ledger.Add(service, record));
        await service.HealthIsAsync(HealthStatus.Degraded, $"cannot connect to {leader.Address}, the leader of orders-0");

        service.Unreachable = null;
        await _ledger.HasAsync(1);
        await service.HealthIsAsync(HealthStatus.Healthy);
    }

    [Fact]
    public async Task A_batch_is_retried_if_a_rebalance_breaks_a_transaction_of_the_handler()
    {
        string topic = await cluster.NewTopicAsync();
        await _kafka.FillAsync(topic, 1);
        await using var producer = _kafka.CreateProducer<string, string>(new() { TransactionalId = cluster.NewName("own") });
        await producer.InitTransactionsAsync();
        await using var service = new Instance(_kafka, _group);
        int calls = 0;
        await service.StartBatchesAsync(
            Instance.Reading(topic),
            async (records, cancellation) =>
            {
                if (++calls == 1)
                {
                    await using var transaction = producer.BeginTransaction();
                    await transaction.SendOffsetsAsync(records.NextOffsets, new(_group, 7, "removed"), cancellation);
                }

                await _ledger.Add(service, records);
            },
            static _ => AfterFailure.Skip);

        await _kafka.CommittedIsAsync(_group, topic, 1);
        Assert.Equal(2, calls);
        Assert.Equal([0], _ledger.Numbers);
    }

    [Fact]
    public async Task Commits_do_not_pile_up_while_batches_finish_faster()
    {
        await using var kafka = await KafkaCluster.StartAsync();
        await kafka.CreateTopicAsync("orders");
        await kafka.FillAsync("orders", 1000);
        var commits = new CommitCounter();
        await using var service = new Instance(kafka, "billing") { Consumer = options => options with { MaxPollRecords = 1, Interceptors = [commits] } };
        await service.StartBatchesAsync(Instance.Reading("orders"), (records, _) =>
        {
            // One fetch has brought all records.
            if (records[0].Offset == 0)
            {
                kafka.Pause();
            }

            return _ledger.Add(service, records);
        });
        await _ledger.HasAsync(1000);

        kafka.Resume();

        await kafka.CommittedIsAsync("billing", "orders", 1000);
        Assert.InRange(commits.Count, 1, 200);
    }

    private sealed class CommitCounter : IConsumerInterceptor<string, string>
    {
        public int Count { get; private set; }

        public ConsumerRecords<string, string> OnConsume(ConsumerRecords<string, string> records) => records;

        public void OnCommit(IReadOnlyDictionary<TopicPartition, OffsetAndMetadata> offsets) => Count++;
    }
}
