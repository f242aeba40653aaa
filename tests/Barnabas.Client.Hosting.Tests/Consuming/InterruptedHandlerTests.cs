using Barnabas.Client.Consuming;
using Barnabas.Client.Hosting.Consuming;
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

    [Theory]
    [Slow]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public async Task A_paused_queue_keeps_its_jobs_through_restarts(bool isKilled, bool hasDeadLetters)
    {
        Assert.SkipWhen(OtherBrokers.Address is not null, "Apache Kafka counts the deliveries to a paused service.");
        string topic = await cluster.NewTopicAsync();
        await _kafka.FillAsync(topic, 4);
        await _kafka.ConfigureGroupAsync(_group, ("share.delivery.count.limit", "2"), ("share.auto.offset.reset", "earliest"));
        var queue = new QueueServiceOptions { Topics = [topic], Prefetch = 2, DeadLetters = hasDeadLetters, DeadLetterAfter = 1 };
        for (int start = 0; start < 3; start++)
        {
            await using var service = await StartQueueAsync(queue, static (_, _) => throw new IOException("down"));
            await service.LogsAsync("A dependency is down");
            await (isKilled ? service.KillAsync() : service.StopAsync());
            Assert.DoesNotContain(service.Log, static line => line.Contains("its last"));
        }

        await using var last = await StartQueueAsync(queue, (service, record) => _ledger.Add(service, record));

        await _ledger.HasAsync(4);
        Assert.Equal([0, 1, 2, 3], _ledger.Numbers.Order());
        Assert.All(_ledger.Of(last), static entry => Assert.Equal(1, entry.DeliveryCount));
    }

    [Fact]
    public async Task The_last_delivery_of_a_paused_job_is_reported_only_if_a_stop_uses_it_up()
    {
        bool isApache = OtherBrokers.Address is not null;
        string topic = await cluster.NewTopicAsync();
        await _kafka.FillAsync(topic, 1);
        await _kafka.ConfigureGroupAsync(_group, ("share.delivery.count.limit", "2"), ("share.auto.offset.reset", "earliest"));
        await using var service = await StartQueueAsync(
            new QueueServiceOptions { Topics = [topic], DeadLetters = false, RetryPause = TimeSpan.Zero },
            static (_, record) => record.DeliveryCount == 1 ? throw new FormatException() : throw new IOException("down"));

        await service.LogsAsync("A dependency is down");
        Assert.Equal(isApache, service.Log.Any(static line => line.Contains("is paused in its last delivery")));

        await service.StopAsync();
        Assert.Equal(isApache, service.Log.Any(static line => line.Contains("was its last")));
    }

    [Fact]
    public async Task A_job_that_fails_during_the_pause_of_another_uses_up_its_deliveries()
    {
        string topic = await cluster.NewTopicAsync();
        await _kafka.FillAsync(topic, 1);
        await _kafka.ConfigureGroupAsync(_group, ("share.delivery.count.limit", "2"), ("share.auto.offset.reset", "earliest"));
        await using var service = await StartQueueAsync(
            new QueueServiceOptions { Topics = [topic], Concurrency = 2, DeadLetters = false, RetryPause = TimeSpan.Zero },
            static (_, record) => record.Offset == 0 ? throw new IOException("down") : throw new FormatException());
        await service.LogsAsync("A dependency is down");

        await _kafka.FillAsync(topic, 1);

        await service.LogsAsync($"Delivery 2 of {topic}-0@1 failed, and was its last");
    }

    [Fact]
    [Slow]
    public async Task A_crash_after_the_end_of_a_pause_costs_a_delivery()
    {
        string topic = await cluster.NewTopicAsync();
        await _kafka.FillAsync(topic, 2);
        await _kafka.ConfigureGroupAsync(_group, ("share.auto.offset.reset", "earliest"));
        var queue = new QueueServiceOptions { Topics = [topic] };
        TaskCompletionSource running = new(TaskCreationOptions.RunContinuationsAsynchronously);
        int calls = 0;
        await using (var first = await StartQueueAsync(queue, (_, _) => Interlocked.Increment(ref calls) switch
        {
            1 => throw new IOException("down"),
            2 => Task.CompletedTask,
            _ => HangAsync(),
        }))
        {
            await running.Task.WaitAsync(Cluster.Bound);
            await first.KillAsync();
        }

        await using var second = await StartQueueAsync(queue, (service, record) => _ledger.Add(service, record));

        await _ledger.HasAsync(1);
        Assert.Equal(2, _ledger.Of(second).First().DeliveryCount);

        Task HangAsync()
        {
            running.TrySetResult();
            return new TaskCompletionSource().Task;
        }
    }

    private Task<Instance> StartQueueAsync(QueueServiceOptions queue, Func<Instance, ConsumerRecord<string, string>, Task> handle)
    {
        var service = new Instance(_kafka, _group);
        return service.StartAsync(services => services
            .AddKafkaQueueService<string, string>(queue, options => options with { GroupId = _group, Dialer = service })
            .PauseOn<IOException>()
            .Handle((record, _, _) => handle(service, record)));
    }

    private static Func<ProducerOptions, ProducerOptions>? TransactionsIf(bool isExactlyOnce) => isExactlyOnce ? static options => options : null;
}
