using System.Collections.Concurrent;
using Barnabas.Client.Administration;
using Barnabas.Client.Consuming;
using Barnabas.Client.Errors;
using Barnabas.Client.Hosting.Tests.Consuming;
using Barnabas.Client.Producing;
using Barnabas.Client.Redriving;
using Barnabas.Client.Tables;
using Microsoft.Extensions.DependencyInjection;

namespace Barnabas.Client.Hosting.Tests.Tables;

/// <summary>Handlers of different partitions or services that write the same key of a table.</summary>
public sealed class KeyOwnerTests(Cluster cluster) : IAsyncLifetime
{
    private readonly Totals _totals = new(cluster);

    public async ValueTask InitializeAsync() => await _totals.CreateAsync(partitions: 2);

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Two_partitions_that_update_one_key_stop_the_service_even_if_it_has_dead_letters(bool isCaught)
    {
        await _totals.SendAsync(0, "shared");
        await _totals.SendAsync(1, "shared");
        await using var service = await _totals.StartAsync(
            (table, record) => isCaught ? Task.WhenAny(Task.Run(() => Totals.Count(table, record))) : Totals.Count(table, record),
            _totals.Service with { DeadLetters = true, Retries = 1 });

        AssertConflict(await Totals.FailureOfAsync(service));
        Assert.Equal(["shared=1"], await _totals.AfterAsync(1));
    }

    [Fact]
    public async Task Two_partitions_in_one_batch_are_told_apart()
    {
        await _totals.SendAsync(0, "skipped", "shared");
        await _totals.SendAsync(1, "skipped", "shared");
        await using var service = await _totals.StartBatchesAsync(static (instance, records) =>
        {
            foreach (var record in records.Where(static record => record.Key == "shared"))
            {
                Totals.Count(Totals.TableOf(instance), record);
            }
        });

        AssertConflict(await Totals.FailureOfAsync(service));
    }

    [Fact]
    [Slow]
    public async Task Two_instances_that_update_one_key_are_noticed()
    {
        ConcurrentDictionary<int, string> handlers = [];
        await using Instance first = await StartAsync("first"), second = await StartAsync("second");
        await Poll.UntilAsync("each instance has a partition", Cluster.Bound, async () =>
        {
            await Task.WhenAll(_totals.SendAsync(0, "own0"), _totals.SendAsync(1, "own1"));
            return handlers.Values.Distinct().Count() == 2;
        });

        await _totals.SendAsync(0, "shared");
        await Poll.UntilAsync("both tables have the key", Cluster.Bound, () =>
            Totals.TableOf(first).ContainsKey("shared") && Totals.TableOf(second).ContainsKey("shared"));
        await _totals.SendAsync(1, "shared");

        AssertConflict(await Totals.FailureOfAsync(first, second));

        Task<Instance> StartAsync(string member) => _totals.StartAsync(
            (table, record) =>
            {
                handlers[record.Partition] = member;
                return Totals.Count(table, record);
            },
            instance: _totals.NewInstance(member));
    }

    [Fact]
    public async Task All_partitions_may_read_a_key_and_may_write_it_without_reading()
    {
        string[] steps = [.. Enumerable.Repeat<string[]>(["read", "write"], 50).SelectMany(static pair => pair)];
        await Task.WhenAll(_totals.SendAsync(0, steps), _totals.SendAsync(1, steps));
        await using var service = await _totals.StartAsync(static (table, record) =>
        {
            if (record.Key == "write")
            {
                table.Set("rate", "7");
            }
            else if (Totals.ValueOf(table, "rate") >= 0)
            {
                table.Set($"{record.Partition}", $"{Totals.ValueOf(table, $"{record.Partition}") + 1}");
            }

            return Task.CompletedTask;
        });

        Assert.Equal(["0=50", "1=50", "rate=7"], await _totals.AfterAsync(200));
    }

    [Fact]
    public async Task One_instance_can_work_off_a_key_that_is_in_two_partitions()
    {
        await Task.WhenAll(_totals.SendAsync(0, Enumerable.Repeat("moved", 50)), _totals.SendAsync(1, Enumerable.Repeat("moved", 50)));
        await using var service = await _totals.StartAsync(Totals.Count, table: new() { SharesKeysInProcess = true });

        Assert.Equal(["moved=100"], await _totals.AfterAsync(100));
    }

    [Fact]
    public async Task A_key_may_move_to_another_partition_between_two_starts()
    {
        await _totals.SendAsync(0, "moved");
        await using (await _totals.StartAsync(Totals.Count))
        {
            await _totals.CommittedIsAsync(0, 1);
        }

        await _totals.SendAsync(1, "moved");
        await using var service = await _totals.StartAsync(Totals.Count);

        Assert.Equal(["moved=2"], await _totals.AfterAsync(2));
    }

    [Fact]
    public async Task A_redriven_record_counts_for_the_partition_that_it_first_came_from()
    {
        bool isBroken = true;
        await _totals.SendAsync(1, "a", "a");
        await using var service = await _totals.StartAsync(
            (table, record) => isBroken && record.Offset == 1 ? throw new IOException("broken") : Totals.Count(table, record),
            _totals.Service with { DeadLetters = true });
        await _totals.CommittedIsAsync(1, 2);

        isBroken = false;
        var redrive = new Redrive(
            _totals.Kafka.Admin, new AdminOptions { BootstrapServers = _totals.Kafka.BootstrapServers }, $"{_totals.Input}.{_totals.Group}.dead-letter");
        RedrivePlan plan = await redrive.PlanAsync(CancellationToken.None);
        await redrive.RunAsync(plan.Ends, plan.DefaultTarget!, CancellationToken.None);

        await Poll.UntilAsync("the record is counted", Cluster.Bound, () => Totals.ValueOf(Totals.TableOf(service), "a") == 2);
    }

    /// <summary>Both services hold one key when they ask for the other's, which would be a deadlock with locks on keys.</summary>
    [Fact]
    public async Task Services_of_one_instance_take_turns_at_the_keys_that_both_update()
    {
        await _totals.SendAsync(0, Enumerable.Repeat("any", 200));
        string[] groups = [_totals.Group, cluster.NewName("group")];
        TaskCompletionSource[] hasBegun = [new(), new()];
        TaskCompletionSource[] hasWritten = [new(), new()];
        await using var instance = await new Instance(_totals.Kafka, _totals.Group).StartAsync(services =>
        {
            services.AddKafkaTable<string, string>(_totals.Topic);
            foreach (var (index, group) in groups.Index())
            {
                services.AddKafkaProducer<string, string>(options => options with { TransactionalId = group }, serviceKey: group);
                services
                    .AddKafkaConsumerService<string, string>(
                        new() { Topics = [_totals.Input], TransactionalProducer = all => all.GetRequiredKeyedService<IKafkaProducer<string, string>>(group) },
                        options => options with { GroupId = group, AutoOffsetReset = AutoOffsetReset.Earliest })
                    .Handle(async (_, all, cancellation) =>
                    {
                        // A service that is still waiting for its table would wait for the other one's open transaction.
                        hasBegun[index].TrySetResult();
                        await hasBegun[1 - index].Task.WaitAsync(cancellation);

                        var table = all.GetRequiredService<KafkaTable<string, string>>();
                        table.Set($"{index}", $"{Totals.ValueOf(table, $"{index}") + 1}");
                        hasWritten[index].TrySetResult();
                        await hasWritten[1 - index].Task.WaitAsync(cancellation);
                        table.Set($"{1 - index}", $"{Totals.ValueOf(table, $"{1 - index}") + 1}");
                    });
            }
        });

        await _totals.Kafka.CommittedIsAsync(groups[1], _totals.Input, 200);
        Assert.Equal(["0=400", "1=400"], await _totals.AfterAsync(200));
    }

    private void AssertConflict(Exception failure)
    {
        string message = Assert.IsType<KafkaException>(failure).Message;
        Assert.Contains($"both read and write the key 'shared' of the table of {_totals.Topic}", message);
        Assert.Contains($"{_totals.Input}-0", message);
        Assert.Contains($"{_totals.Input}-1", message);
    }
}
