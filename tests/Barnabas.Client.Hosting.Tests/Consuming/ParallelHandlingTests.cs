using System.Collections.Concurrent;
using Barnabas.Client.Consuming;
using Barnabas.Client.Consuming.Assignors;
using Barnabas.Client.Hosting.Consuming;
using Barnabas.Testing;

namespace Barnabas.Client.Hosting.Tests.Consuming;

public sealed class ParallelHandlingTests(Cluster cluster)
{
    private readonly KafkaCluster _kafka = cluster.Kafka;
    private readonly string _group = cluster.NewName("group");
    private readonly Ledger _ledger = new();

    [Theory]
    [InlineData(RecordOrdering.ByKey, 1, 16)]
    [InlineData(RecordOrdering.ByPartition, 3, 3)]
    public async Task As_many_handlers_run_at_once_as_the_ordering_allows(RecordOrdering ordering, int partitions, int expected)
    {
        string topic = await cluster.NewTopicAsync(partitions);
        await _kafka.FillAsync(topic, 200, keys: 50);
        var all = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        int running = 0;
        await using var service = new Instance(_kafka, _group);
        await service.StartAsync(Instance.Reading(topic) with { Concurrency = 16, Ordering = ordering }, async (_, cancellation) =>
        {
            int now = Interlocked.Increment(ref running);
            Assert.InRange(now, 1, expected);
            await (now == expected && all.TrySetResult() ? Task.CompletedTask : all.Task.WaitAsync(cancellation));
            Interlocked.Decrement(ref running);
        });

        await _kafka.ConsumedAsync(_group, topic, Cluster.Bound);
        Assert.True(all.Task.IsCompleted);
    }

    [Theory]
    [InlineData(RecordOrdering.ByKey)]
    [InlineData(RecordOrdering.ByPartition)]
    public async Task A_kill_loses_nothing_keeps_the_order_and_repeats_only_what_was_not_committed(RecordOrdering ordering)
    {
        const int Count = 1500;
        string topic = await cluster.NewTopicAsync(partitions: 3);
        await _kafka.FillAsync(topic, Count, keys: 40);
        await using Instance first = new(_kafka, _group), second = new(_kafka, _group);
        ConsumerServiceOptions options = Instance.Reading(topic) with { Concurrency = 16, Ordering = ordering };
        Task StartAsync(Instance instance) => instance.StartAsync(options, async (record, cancellation) =>
        {
            await Task.Delay(instance == first && record.Offset == 300 ? Timeout.Infinite : record.Offset % 7 == 0 ? 2 : 0, cancellation);
            await _ledger.Add(instance, record);
        });
        await StartAsync(first);
        await _ledger.HasAsync(Count / 2);
        await Poll.UntilAsync("something is committed", Cluster.Bound, async () => await _kafka.CommittedAsync(_group, topic) > 0);
        await first.KillAsync();
        long?[] committed = await Task.WhenAll(Enumerable.Range(0, 3).Select(partition => _kafka.CommittedAsync(_group, topic, partition)));
        await StartAsync(second);

        await _kafka.ConsumedAsync(_group, topic, Cluster.Bound);
        Assert.Equal(Enumerable.Range(0, Count), _ledger.Numbers.Distinct().Order());
        _ledger.AssertOrder(record => ordering == RecordOrdering.ByKey ? record.Key : record.Partition);
        Assert.All(_ledger.Of(second), record => Assert.True(record.Offset >= committed[record.Partition]));
    }

    [Fact]
    public async Task A_record_that_hangs_holds_back_its_partition_within_a_window_and_no_other()
    {
        string slow = await cluster.NewTopicAsync(), other = await cluster.NewTopicAsync();
        await _kafka.FillAsync(slow, 1000, keys: 1000);
        var released = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var service = new Instance(_kafka, _group) { Consumer = static options => options with { MaxPollRecords = 10 } };
        await service.StartAsync(
            Instance.Reading(slow) with { Topics = [slow, other], Concurrency = 4 },
            (record, _) => record.Topic == other ? Task.CompletedTask : record.Offset == 5 ? released.Task : _ledger.Add(service, record));
        await _ledger.HasAsync(64);

        await _kafka.FillAsync(other, 500);
        await _kafka.ConsumedAsync(_group, other, Cluster.Bound);
        (int last, long? committed) = (_ledger.Numbers.Max(), await _kafka.CommittedAsync(_group, slow));
        released.SetResult();

        Assert.InRange(last, 64, 5 + (4 * 16) + 10);
        Assert.Equal(5, committed);
        await _kafka.ConsumedAsync(_group, slow, Cluster.Bound);
    }

    [Theory]
    [InlineData(GroupProtocol.Classic, false)]
    [InlineData(GroupProtocol.Classic, true)]
    [InlineData(GroupProtocol.Consumer, false)]
    public async Task Rebalances_and_a_shutdown_wait_for_running_handlers_and_repeat_nothing(GroupProtocol protocol, bool isCooperative)
    {
        await using var kafka = await KafkaCluster.StartAsync(
            ("group.consumer.heartbeat.interval.ms", "100"), ("group.consumer.min.heartbeat.interval.ms", "100"));
        await kafka.CreateTopicAsync("orders", 4);
        ConcurrentDictionary<string, bool> running = [];
        Instance New() => new(kafka, "billing")
        {
            Consumer = options => options with
            {
                GroupInstanceId = null,
                GroupProtocol = protocol,
                PartitionAssignmentStrategy = isCooperative ? [new CooperativeStickyConsumerAssignor()] : options.PartitionAssignmentStrategy,
            },
        };
        await using Instance first = New(), second = New();
        Task StartAsync(Instance instance) => instance.StartAsync(Instance.Reading("orders") with { Concurrency = 8 }, async (record, cancellation) =>
        {
            Assert.True(running.TryAdd(record.Key, true));
            await Task.Delay(record.Key == "0" ? 20 : 3, cancellation);
            await _ledger.Add(instance, record);
            running.TryRemove(record.Key, out _);
        });
        int sent = 0;
        Task FeedUntilAsync(Func<bool> condition) => Poll.UntilAsync("the service has got on", Cluster.Bound, async () =>
        {
            if (sent - _ledger.Numbers.Length < 200)
            {
                await kafka.FillAsync("orders", 200, keys: 20, first: sent);
                sent += 200;
            }

            return condition();
        });

        await StartAsync(first);
        await FeedUntilAsync(() => _ledger.Of(first).Length > 50);
        await StartAsync(second);
        await FeedUntilAsync(() => _ledger.Of(second).Length > 50);
        await first.StopAsync();

        await kafka.ConsumedAsync("billing", "orders", Cluster.Bound);
        Assert.Equal(Enumerable.Range(0, sent), _ledger.Numbers.Order());
        _ledger.AssertOrder(static record => record.Key);
    }

    [Fact]
    public async Task A_rebalance_cancels_a_handler_that_takes_too_long_and_its_record_is_no_dead_letter()
    {
        string topic = await cluster.NewTopicAsync();
        await _kafka.FillAsync(topic, 3);
        var hangs = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Instance New() => new(_kafka, _group) { Consumer = static options => options with { GroupInstanceId = null, MaxPollIntervalMs = 3000 } };
        await using Instance first = New(), second = New();
        Task StartAsync(Instance instance) => instance.StartAsync(
            Instance.Reading(topic) with { Concurrency = 4, DeadLetters = true },
            (record, cancellation) => record.Offset == 1 && hangs.TrySetResult() ? Task.Delay(Timeout.Infinite, cancellation) : _ledger.Add(instance, record));
        await StartAsync(first);
        await hangs.Task.WaitAsync(Cluster.Bound);

        await StartAsync(second);

        await _kafka.ConsumedAsync(_group, topic, Cluster.Bound);
        Assert.Equal([0, 1, 2], _ledger.Numbers.Distinct());
        Assert.Contains(first.Log, static line => line.Contains("are cancelled"));
        Assert.Empty(await _kafka.ReadAsync<string>($"{topic}.{_group}.dead-letter", 0));
    }

    [Fact]
    public async Task A_member_that_the_group_has_removed_cancels_its_handlers_and_joins_again()
    {
        string topic = await cluster.NewTopicAsync();
        await _kafka.FillAsync(topic, 3);
        var hangs = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var service = new Instance(_kafka, _group);
        await service.StartAsync(
            Instance.Reading(topic) with { Concurrency = 4 },
            (record, cancellation) => record.Offset == 0 && hangs.TrySetResult() ? Task.Delay(Timeout.Infinite, cancellation) : _ledger.Add(service, record));
        await hangs.Task.WaitAsync(Cluster.Bound);

        (await _kafka.Admin.RemoveMembersFromConsumerGroupAsync(_group)).EnsureSuccess();

        await _kafka.ConsumedAsync(_group, topic, Cluster.Bound);
        Assert.Equal([0, 1, 2], _ledger.Numbers);
    }
}
