using Barnabas.Broker.Partitions;
using Barnabas.Storage.Disk;
using Barnabas.Threading;
using Microsoft.Extensions.Time.Testing;

namespace Barnabas.Broker.Tests.Fetching;

public sealed class FanOutTests
{
    private const int InARow = PartitionWatchers.MaxWakeUpsInARow;

    private readonly QueuedThreads _threads = new();

    [Theory]
    [InlineData(1)]
    [InlineData(InARow)]
    public void Few_consumers_are_woken_by_the_thread_that_appends(int consumers)
    {
        var watchers = new PartitionWatchers(_threads);
        FetchWait[] waits = Wait(watchers, consumers);

        watchers.OnReadable(1);

        Assert.Equal((consumers, 0), (Ended(waits), _threads.Posted.Count));
    }

    [Theory]
    [InlineData(InARow + 1)]
    [InlineData(1000)]
    public void A_crowd_costs_that_thread_one_hand_over_and_is_woken_in_small_pieces(int consumers)
    {
        var watchers = new PartitionWatchers(_threads);
        FetchWait[] waits = Wait(watchers, consumers);

        watchers.OnReadable(1);

        Assert.Equal((InARow, 1), (Ended(waits), _threads.Posted.Count));
        while (_threads.Posted.TryDequeue(out Action? piece))
        {
            int before = Ended(waits);
            piece();
            Assert.InRange(Ended(waits) - before, 1, InARow);
        }

        Assert.Equal(consumers, Ended(waits));
    }

    [Fact]
    public void A_crowd_is_handed_over_after_the_acknowledgement_that_follows_a_flush()
    {
        var watchers = new PartitionWatchers(_threads);
        var flush = new TaskCompletionSource<bool>();
        (int Consumers, int HandOvers)? atAcknowledgement = null;
        FetchWait[] waits = Wait(watchers, 100);
        _ = flush.Task.ContinueWith(
            _ =>
            {
                // A connection that releases its responses opens a scope of its own.
                using (HandOvers.Postpone())
                {
                    watchers.OnReadable(1);
                }

                atAcknowledgement = (Ended(waits), _threads.Posted.Count);
            },
            TestContext.Current.CancellationToken,
            TaskContinuationOptions.ExecuteSynchronously,
            TaskScheduler.Default);

        new DiskThreads(_threads, "flush", static () => 1).Complete(flush, static () => true);

        Assert.Equal((InARow, 0), atAcknowledgement);
        Assert.Single(_threads.Posted);
    }

    private static int Ended(FetchWait[] waits) => waits.Count(static wait => wait.Ended.IsCompleted);

    private static FetchWait[] Wait(PartitionWatchers watchers, int consumers) => [.. Enumerable.Range(0, consumers).Select(_ =>
    {
        var asked = new FetchedPartition(FetchKey.ByName("t", 0));
        var watch = new FetchWatch();
        watch.Add(asked);
        asked.Watch!.Subscribe(watchers);
        var wait = new FetchWait(1, Timeout.InfiniteTimeSpan, new FakeTimeProvider());
        watch.Await(wait, watch.BeginRead([]));
        return wait;
    })];

    private sealed class QueuedThreads : Threads
    {
        public Queue<Action> Posted { get; } = new();

        public override void Post(Action work) => Posted.Enqueue(work);

        public override Action<Action> Pool(string name, Func<int> limit) => static work => work();

        public override Task Run(string name, IEnumerable<Task> loop) => throw new NotSupportedException();

        public override void ForEach<T>(IEnumerable<T> items, int limit, Action<T> work) => throw new NotSupportedException();

        public override ValueTask Yield() => throw new NotSupportedException();

        public override Task Delay(TimeSpan delay, TimeProvider time, CancellationToken cancellation) => throw new NotSupportedException();

        public override Task CancelAsync(CancellationTokenSource source) => throw new NotSupportedException();
    }
}
