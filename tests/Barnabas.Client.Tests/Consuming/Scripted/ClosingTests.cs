using System.Collections.Concurrent;
using Barnabas.Client.Consuming;
using Microsoft.Extensions.Logging;

namespace Barnabas.Client.Tests.Consuming.Scripted;

/// <summary>Closing from wherever an application does it.</summary>
public sealed class ClosingTests : ScriptedConsumers
{
    private readonly LogLines _errors = new() { Lowest = LogLevel.Error };

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Poll_of_another_task_ends_and_then_the_consumer()
    {
        var consumer = Member(new RebalanceLog());
        await PollUntilAsync(consumer, () => consumer.Assignment.Count == 1);
        var poll = consumer.PollAsync(Timeout.InfiniteTimeSpan, Cancellation).AsTask();

        await Time.RunAsync(Task.WhenAll(consumer.DisposeAsync().AsTask(), consumer.DisposeAsync().AsTask()));

        await Assert.ThrowsAsync<ObjectDisposedException>(() => poll.WaitAsync(Bound, Cancellation));
        Assert.Null(Cluster.Group("g").MemberId);
        await Assert.ThrowsAsync<ObjectDisposedException>(() => consumer.PollAsync(ShortPoll, Cancellation).AsTask());
        await consumer.DisposeAsync();
    }

    [Fact]
    public async Task With_the_cluster_down_disposing_gives_up_early_and_says_so()
    {
        var consumer = await StrandedAsync();
        TimeSpan start = Time.Elapsed;

        await Time.RunAsync(consumer.DisposeAsync().AsTask());

        Assert.InRange((Time.Elapsed - start).TotalSeconds, 5, 20);
        Assert.Contains(_errors.Texts, static line => line.Contains("group g may read records again") && line.Contains("CloseAsync"));
    }

    [Fact]
    public async Task With_the_cluster_down_closing_waits_for_the_timeout_of_the_application()
    {
        var consumer = await StrandedAsync();
        TimeSpan start = Time.Elapsed;

        await Time.RunAsync(consumer.CloseAsync(TimeSpan.FromSeconds(30)));

        Assert.True(Time.Elapsed - start >= TimeSpan.FromSeconds(30));
    }

    [Fact]
    public async Task Rebalance_that_is_under_way_ends_first()
    {
        TaskCompletionSource told = new(), goOn = new();
        var listener = new Listener(async _ =>
        {
            told.SetResult();
            await goOn.Task;
        });
        var consumer = Member(listener);
        Task poll = consumer.PollAsync(LongPoll, Cancellation).AsTask();
        await Time.RunAsync(told.Task);

        Task closing = consumer.DisposeAsync().AsTask();
        Assert.False(closing.IsCompleted);
        goOn.SetResult();

        await Time.RunAsync(closing);
        await Assert.ThrowsAsync<ObjectDisposedException>(() => poll);
        Assert.Null(Cluster.Group("g").MemberId);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Listener_may_close_the_consumer_that_calls_it(bool blocks)
    {
        KafkaConsumer<string?, string?> consumer = null!;
        consumer = Member(new Listener(async _ =>
        {
            if (blocks)
            {
                consumer.Dispose();
            }
            else
            {
                await consumer.DisposeAsync();
            }
        }));

        await FailAsync<ObjectDisposedException>(consumer);

        await Time.RunAsync(consumer.DisposeAsync().AsTask());
        Assert.Null(Cluster.Group("g").MemberId);
    }

    [Fact]
    public async Task Body_of_a_loop_may_close_the_consumer()
    {
        Write(Partition, "a", "b");
        var consumer = Member(new RebalanceLog(), autoCommit: true);

        await Assert.ThrowsAsync<ObjectDisposedException>(() => Time.RunAsync(LoopAsync()));

        Assert.Null(Cluster.Group("g").MemberId);

        async Task LoopAsync()
        {
            await foreach (var record in consumer.ReadAllAsync(Cancellation))
            {
                Assert.Equal("a", record.Value);
                await consumer.DisposeAsync();
            }
        }
    }

    [Fact]
    public async Task Listener_that_never_returns_does_not_keep_the_consumer_open()
    {
        TaskCompletionSource told = new(), never = new();
        var consumer = Member(new Listener(_ =>
        {
            told.SetResult();
            return never.Task;
        }));
        Task poll = Time.RunAsync(consumer.PollAsync(LongPoll, Cancellation).AsTask());
        await told.Task.WaitAsync(Bound, Cancellation);

        await Time.RunAsync(consumer.CloseAsync(TimeSpan.FromSeconds(1)));

        never.SetResult();
        await Assert.ThrowsAsync<ObjectDisposedException>(() => poll.WaitAsync(Bound, Cancellation));
    }

    /// <summary>As in a user interface: the listener's continuation is posted to the thread that blocks.</summary>
    [Fact]
    public async Task Blocking_close_needs_no_other_thread_for_the_listener()
    {
        var consumer = Member(new Listener(static _ => Task.CompletedTask, static async _ => await Task.Yield()));
        await PollUntilAsync(consumer, () => consumer.Assignment.Count == 1);
        var interfaceThread = Task.Factory.StartNew(
            () =>
            {
                SynchronizationContext.SetSynchronizationContext(new OneThread());
                consumer.Dispose();
                return SynchronizationContext.Current is OneThread;
            },
            Cancellation,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default);

        Assert.True(await Time.RunAsync(interfaceThread));
    }

    /// <summary>Returns a member that has an offset to commit, and no running broker.</summary>
    private async Task<KafkaConsumer<string?, string?>> StrandedAsync()
    {
        Write(Partition, "a");
        var consumer = Consumer("g", options => options with { EnableAutoCommit = true, Logging = _errors });
        consumer.Subscribe(["t"]);
        await ReadAsync(consumer, 1);
        await Task.WhenAll(Cluster.Brokers.Select(static broker => broker.StopAsync()));
        return consumer;
    }

    private KafkaConsumer<string?, string?> Member(IConsumerRebalanceListener listener, bool autoCommit = false)
    {
        var consumer = Consumer("g", options => options with { EnableAutoCommit = autoCommit });
        consumer.Subscribe(["t"], listener);
        return consumer;
    }

    private sealed class Listener(Func<IReadOnlyCollection<TopicPartition>, Task> onAssigned, Func<IReadOnlyCollection<TopicPartition>, Task>? onRevoked = null) : IConsumerRebalanceListener
    {
        public Task OnPartitionsAssignedAsync(IReadOnlyCollection<TopicPartition> partitions) => onAssigned(partitions);

        public Task OnPartitionsRevokedAsync(IReadOnlyCollection<TopicPartition> partitions) => onRevoked?.Invoke(partitions) ?? Task.CompletedTask;
    }

    /// <summary>Keeps what is posted for a thread that never gets to it.</summary>
    private sealed class OneThread : SynchronizationContext
    {
        private readonly ConcurrentQueue<(SendOrPostCallback, object?)> _posted = new();

        public override void Post(SendOrPostCallback d, object? state) => _posted.Enqueue((d, state));
    }
}
