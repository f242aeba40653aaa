using Barnabas.Client.Producing;
using Barnabas.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace Barnabas.Client.Hosting.Tests.Consuming;

public sealed class InterruptedHandlerTests(Cluster cluster)
{
    private readonly KafkaCluster _kafka = cluster.Kafka;
    private readonly string _group = cluster.NewName("group");
    private readonly Ledger _ledger = new();

    public static TheoryData<ServiceKind, bool> Services => new()
    {
        { ServiceKind.Records, false },
        { ServiceKind.Records, true },
        { ServiceKind.Batches, false },
        { ServiceKind.Batches, true },
        { ServiceKind.Queue, false },
    };

    [Theory]
    [MemberData(nameof(Services))]
    public async Task A_record_whose_handler_returns_when_a_stop_cancels_it_runs_again(ServiceKind kind, bool isExactlyOnce)
    {
        string topic = await cluster.NewTopicAsync();
        await _kafka.FillAsync(topic, 1);
        TaskCompletionSource running = new(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var first = new Instance(_kafka, _group) { Transactions = TransactionsIf(isExactlyOnce) };
        await first.StartAsync(kind, topic, async (_, cancellation) =>
        {
            running.TrySetResult();
            await Task.Delay(Timeout.Infinite, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        });
        await running.Task.WaitAsync(Cluster.Bound);
        await first.Host.StopAsync(new CancellationToken(canceled: true));
        await first.Ended;

        await using var second = new Instance(_kafka, _group) { Transactions = TransactionsIf(isExactlyOnce) };
        await second.StartAsync(kind, topic, (record, _) => _ledger.Add(second, record));

        await _ledger.HasAsync(1);
        Assert.Equal([0], _ledger.Numbers.Distinct());
    }

    [Fact]
    public async Task A_filter_does_not_take_a_cancelled_handler_for_finished()
    {
        string topic = await cluster.NewTopicAsync();
        await _kafka.FillAsync(topic, 1);
        TaskCompletionSource<Task> inner = new(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var service = await new Instance(_kafka, _group).StartAsync(
            ServiceKind.Records,
            topic,
            static async (_, cancellation) =>
                await Task.Delay(Timeout.Infinite, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing),
            builder => builder.AddFilter((_, _, next, _) =>
            {
                inner.SetResult(next());
                return inner.Task.Unwrap();
            }));
        Task handler = await inner.Task.WaitAsync(Cluster.Bound);

        await service.Host.StopAsync(new CancellationToken(canceled: true));

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => handler.WaitAsync(Cluster.Bound));
    }

    [Theory]
    [MemberData(nameof(Services))]
    public async Task An_outage_uses_up_no_attempt_but_another_failure_does(ServiceKind kind, bool isExactlyOnce)
    {
        string topic = await cluster.NewTopicAsync();
        await _kafka.FillAsync(topic, 2);
        int calls = 0;
        await using var service = new Instance(_kafka, _group) { Transactions = TransactionsIf(isExactlyOnce) };
        await service.StartAsync(
            kind,
            topic,
            (record, _) => Interlocked.Increment(ref calls) switch
            {
                1 => throw new InvalidOperationException("wrapped", new IOException("down")),
                2 => throw new AggregateException(new FormatException(), new IOException("down")),
                _ => record.Offset == 0 ? _ledger.Add(service, record) : throw new IOException("bad record"),
            },
            static builder => builder.PauseOn<IOException>(static failure => failure.Message == "down"));

        await service.LogsAsync(kind == ServiceKind.Batches ? $"asked: {topic}-0@1" : $"Attempt 1 to handle {topic}-0@1 failed");

        Assert.InRange(Assert.Single(_ledger.Of(service)).DeliveryCount, 0, 1);
        Assert.Equal(2, service.Log.Count(static line => line.StartsWith("A dependency is down", StringComparison.Ordinal)));
    }

    [Theory]
    [MemberData(nameof(Services))]
    public async Task A_stop_during_an_outage_leaves_the_backlog_to_the_next_instance(ServiceKind kind, bool isExactlyOnce)
    {
        string topic = await cluster.NewTopicAsync();
        await _kafka.FillAsync(topic, 3);
        await using (var first = new Instance(_kafka, _group) { Transactions = TransactionsIf(isExactlyOnce) })
        {
            await first.StartAsync(kind, topic, static (_, _) => throw new IOException("down"), static builder => builder.PauseOn<IOException>());
            await first.LogsAsync("A dependency is down");
        }

        await using var second = new Instance(_kafka, _group);
        await second.StartAsync(kind, topic, (record, _) => _ledger.Add(second, record));

        await _ledger.HasAsync(3);
        Assert.Equal([0, 1, 2], _ledger.Numbers.Order());
    }

    [Fact]
    public async Task A_stop_that_uses_up_the_last_delivery_of_a_paused_job_is_reported()
    {
        string topic = await cluster.NewTopicAsync();
        await _kafka.FillAsync(topic, 1);
        await _kafka.ConfigureGroupAsync(_group, ("share.delivery.count.limit", "2"), ("share.auto.offset.reset", "earliest"));
        for (int delivery = 1; delivery <= 2; delivery++)
        {
            await using var service = new Instance(_kafka, _group);
            await service.StartAsync(services => services
                .AddKafkaQueueService<string, string>(new() { Topics = [topic] }, options => options with { GroupId = _group })
                .PauseOn<IOException>()
                .Handle(static (_, _, _) => throw new IOException("down")));
            await service.LogsAsync("A dependency is down");
            await service.StopAsync();

            Assert.Equal(delivery == 2, service.Log.Any(static line => line.Contains("was its last")));
        }
    }

    private static Func<ProducerOptions, ProducerOptions>? TransactionsIf(bool isExactlyOnce) => isExactlyOnce ? static options => options : null;
}
