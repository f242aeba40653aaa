using System.Collections.Concurrent;
using Barnabas.Client.Consuming;
using Barnabas.Client.Hosting.Tests.Consuming;
using Barnabas.Client.Producing;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Barnabas.Client.Hosting.Tests.Tables;

/// <summary>Totals whose partitions move between instances.</summary>
[Slow]
public sealed class TableRebalanceTests(Cluster cluster) : IAsyncLifetime
{
    private readonly Totals _totals = new(cluster);

    /// <summary>The member that has last handled each partition.</summary>
    private readonly ConcurrentDictionary<int, string> _handlers = [];

    private int _rounds;

    public async ValueTask InitializeAsync() => await _totals.CreateAsync(partitions: 2);

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    [Fact]
    public async Task A_partition_that_comes_back_goes_on_from_the_totals_of_its_last_owner()
    {
        await using Instance first = await StartAsync("first");
        await SendUntilAsync(() => _handlers.Count == 2);
        await using (await StartAsync("second"))
        {
            await SendUntilAsync(() => _handlers.Values.Contains("second"));
        }

        await RemoveAsync("second");
        await SendUntilAsync(() => !_handlers.Values.Contains("second"));

        Assert.Equal([$"0={_rounds}", $"1={_rounds}"], await _totals.AfterAsync(2 * _rounds));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_open_transaction_of_a_dead_instance_holds_up_only_its_own_partition(bool hasOffsets)
    {
        await using Instance survivor = await StartAsync("first"), dead = await StartAsync("second");
        await SendUntilAsync(() => _handlers.Values.Distinct().Count() == 2);
        await _totals.AfterAsync(2 * _rounds);
        int kept = _handlers.Single(static pair => pair.Value == "first").Key, orphan = 1 - kept;

        // The dead instance's last commit lies behind the open transaction, where the survivor's table cannot read it.
        await using (var open = _totals.Kafka.CreateProducer<string, string>(new ProducerOptions { TransactionalId = _totals.Group }))
        {
            await open.InitTransactionsAsync();
            open.BeginTransaction();
            await open.SendAsync(new(_totals.Topic, $"{orphan}", "1000000"));
            await _totals.SendAsync(orphan, $"{orphan}");
            await _totals.CommittedIsAsync(orphan, _rounds + 1);
            await dead.KillAsync();
            if (hasOffsets)
            {
                await open.SendOffsetsToTransactionAsync(
                    new Dictionary<TopicPartition, OffsetAndMetadata> { [new(_totals.Input, orphan)] = new(_rounds + 2) }, new(_totals.Group));
            }

            await _totals.SendAsync(orphan, $"{orphan}");
            await RemoveAsync("second");
            await survivor.HealthIsAsync(HealthStatus.Degraded, hasOffsets
                ? $"holds {_totals.Input}-{orphan} back until its offset is known"
                : $"holds {_totals.Input}-{orphan} back until the table of {_totals.Topic} is current: an open transaction");
            await _totals.SendAsync(kept, $"{kept}", $"{kept}");
            await _totals.CommittedIsAsync(kept, _rounds + 2);
            Assert.Equal("second", _handlers[orphan]);
        }

        Assert.Equal([$"0={_rounds + 2}", $"1={_rounds + 2}"], await _totals.AfterAsync(2 * (_rounds + 2)));
    }

    [Fact]
    public async Task The_loss_of_an_instance_moves_no_partition_between_the_others()
    {
        const int Partitions = 6;
        var totals = new Totals(cluster);
        await totals.CreateAsync(Partitions);
        await using Instance dead = await StartMemberAsync("a"), second = await StartMemberAsync("b"), third = await StartMemberAsync("c");
        (int Partition, string? Member)[] before = await OwnersAsync(members: 3);

        await dead.KillAsync();
        (await totals.Kafka.Admin.RemoveMembersFromConsumerGroupAsync(totals.Group, [new("a")])).EnsureSuccess();

        Assert.Empty(before.Where(static owner => owner.Member != "a").Except(await OwnersAsync(members: 2)));

        Task<Instance> StartMemberAsync(string member) => totals.StartAsync(Totals.Count, instance: totals.NewInstance(member));

        async Task<(int, string?)[]> OwnersAsync(int members)
        {
            (int Partition, string? Member)[] owners = [];
            await Poll.UntilAsync($"{members} members have all partitions", Cluster.Bound, async () =>
            {
                var described = (await totals.Kafka.Admin.DescribeConsumerGroupsAsync([totals.Group])).EnsureSuccess()[totals.Group];
                owners = [.. from member in described.Members from partition in member.Assignment select (partition.Partition, member.InstanceId)];
                return owners.Length == Partitions && owners.DistinctBy(static owner => owner.Member).Count() == members;
            });
            return owners;
        }
    }

    [Fact]
    public async Task An_instance_that_starts_again_does_not_wait_for_its_own_open_transaction()
    {
        await _totals.SendAsync(0, "0");
        await using var lastRun = _totals.Kafka.CreateProducer<string, string>(
            new ProducerOptions { TransactionalId = $"{_totals.Group}-first", TransactionTimeoutMs = 600_000 });
        await lastRun.InitTransactionsAsync();
        lastRun.BeginTransaction();
        await lastRun.SendAsync(new(_totals.Topic, "0", "1000000"));

        await using Instance restarted = await StartAsync("first");

        Assert.Equal(["0=1"], await _totals.AfterAsync(1));
    }

    [Fact]
    public async Task A_table_that_has_lost_its_topic_still_serves_look_ups_in_a_new_partition_but_no_writes()
    {
        await _totals.Kafka.FillAsync(_totals.Topic, 1, first: 7);
        string input = cluster.NewName("late");
        ConcurrentQueue<int> seen = [];
        await using Instance service = await _totals.StartAsync(
            (table, record) =>
            {
                seen.Enqueue(Totals.ValueOf(table, "0"));
                return record.Offset == 0 ? Task.CompletedTask : Totals.Count(table, record);
            },
            Instance.Reading(input),
            table: new() { MaxStaleness = TimeSpan.FromMilliseconds(300) });
        (await _totals.Kafka.Admin.DeleteTopicsAsync([_totals.Topic])).EnsureSuccess();
        await Poll.UntilAsync("the table is cut off", Cluster.Bound, () => Totals.TableOf(service).Status.Error is not null);

        await _totals.Kafka.CreateTopicAsync(input);
        await _totals.Kafka.FillAsync(input, 1);
        await _totals.Kafka.CommittedIsAsync(_totals.Group, input, 1);
        await _totals.Kafka.FillAsync(input, 1);
        await Poll.UntilAsync("the handler has tried to write", Cluster.Bound, () => seen.Count == 2);

        await service.HealthIsAsync(HealthStatus.Degraded, $"waits until the table of {_totals.Topic} is current");
        Assert.Equal([7, 7], seen);
        Assert.Equal(1, await _totals.Kafka.CommittedAsync(_totals.Group, input));
    }

    private Task<Instance> StartAsync(string member) => _totals.StartAsync(
        (table, record) =>
        {
            _handlers[record.Partition] = member;
            return Totals.Count(table, record);
        },
        instance: _totals.NewInstance(member));

    private async Task RemoveAsync(string member) =>
        (await _totals.Kafka.Admin.RemoveMembersFromConsumerGroupAsync(_totals.Group, [new(member)])).EnsureSuccess();

    private Task SendUntilAsync(Func<bool> isReached) => Poll.UntilAsync("the partitions have moved", Cluster.Bound, async () =>
    {
        await Task.WhenAll(_totals.SendAsync(0, "0"), _totals.SendAsync(1, "1"));
        _rounds++;
        return isReached();
    });
}
