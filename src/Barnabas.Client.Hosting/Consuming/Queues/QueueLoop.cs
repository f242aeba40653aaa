using System.Collections.Concurrent;
using Barnabas.Client.Errors;
using Barnabas.Client.Hosting.Consuming.DeadLettering;
using Barnabas.Client.Hosting.Consuming.Polling;
using Barnabas.Client.Hosting.Health;
using Barnabas.Client.Hosting.Telemetry;
using Barnabas.Client.Sharing;

namespace Barnabas.Client.Hosting.Consuming.Queues;

/// <summary>
/// Runs a queue service: as many workers as its concurrency, each of which asks the consumer for one record whenever it is free. So the consumer acquires
/// exactly what can be handled at once. Owns the consumer, the dead letters and the context.
/// </summary>
internal sealed class QueueLoop<TKey, TValue>(
    KafkaShareConsumer<byte[]?, byte[]?> consumer,
    int concurrency,
    DeliveryProcessor<TKey, TValue> processor,
    WaitingJobs held,
    QueueDeadLetters letters,
    HandledRecordSweep sweep,
    QueueStart start,
    QueueWatch watch,
    HandlingContext context)
    : IServiceLoop
{
    /// <summary>The consumer repeats a refusal while it lasts, and says nothing when it is over. This is how long one counts without a repeat.</summary>
    private readonly TimeSpan _refusalLifetime = TimeSpan.FromMilliseconds(2000 + (2.0 * context.Client.RetryBackoffMaxMs));

    /// <summary>The timestamps of the jobs that the workers have.</summary>
    private readonly ConcurrentDictionary<Delivery<byte[]?, byte[]?>, long> _unfinished = [];
    private Refusal? _refusal;
    private volatile ServiceHealth? _health;

    public HandlingContext Context => context;

    public Trouble? Trouble => _health?.Check();

    public Task DelayStartAsync(CancellationToken cancellation) => start.DelayHostAsync(cancellation);

    public async Task RunAsync(CancellationToken stopping)
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        _health = new ServiceHealth(context, consumer.Cluster, [.. context.Service.Topics, .. consumer.SideTopics], Waiting, static () => null);
        _health.Start(stopping);
        using var threads = new ThreadReserve(concurrency);
        using var age = new WaitingAge(
            context.Group, context.Time, () => _unfinished.Select(static job => (long?)job.Value).Append(held.OldestTimestamp).Min());
        Task workers = Task.CompletedTask;
        try
        {
            await start.BeforeJoinAsync(stopping).ConfigureAwait(false);
            await letters.StartAsync(start.Settings, stopping).ConfigureAwait(false);
            consumer.Loop.Rejected += (partition, range) =>
                context.Outcomes.Skipped(partition, range.First, range.Last, range.Last - range.First + 1, SkipReason.Corrupt);
            Subscribe();
            workers = RunJobsAsync(ending);
            await start.AfterJoinAsync(ending.Token).ConfigureAwait(false);
            await Task.WhenAll(
                letters.CompleteAsync(Subscribe, ending.Token),
                watch.RunAsync(start.Settings.MayReadCommitted, ending.Token),
                sweep.RunAsync(ending.Token)).ConfigureAwait(false);
            ConsumerServiceLog.Stopping(context.Logger, context.Service.Subscription);
            await workers.WaitAsync(context.Abort).ConfigureAwait(false);
        }
        catch (OperationCanceledException e) when (stopping.IsCancellationRequested && !workers.IsFaulted)
        {
            if (!workers.IsCompleted)
            {
                ConsumerServiceLog.OutOfTime(context.Logger, e, context.Service.Subscription);
            }
        }
        finally
        {
            _health.Stop();
            await CloseAsync().ConfigureAwait(false);
        }
    }

    private void Subscribe() => consumer.Subscribe([.. context.Service.Topics, .. letters.Redrives]);

    private IEnumerable<WaitingWork> Waiting()
    {
        List<WaitingWork> waiting = [.. watch.Waiting()];
        if (Volatile.Read(ref _refusal) is { } refusal && IsRecent(refusal))
        {
            waiting.Add(new WaitingWork(this, new Trouble($"cannot read: {refusal.Failure.Message.TrimEnd('.')}", refusal.Failure)));
        }

        if (consumer.MembershipFailure is { } failure)
        {
            waiting.Add(new WaitingWork(consumer, new Trouble($"cannot reach its group: {failure.TrimEnd('.')}")));
        }

        if (consumer.Loop.Stall is { } stall)
        {
            // The consumer measures how long its fetches have had no answer, by the same limit.
            waiting.Add(new WaitingWork(consumer.Loop, new Trouble(stall.TrimEnd('.'))) { Waited = Waits.MaxQuietTime });
        }

        return waiting;
    }

    /// <summary>Ends when the workers have, and all jobs that waited without one are settled.</summary>
    private async Task RunJobsAsync(CancellationTokenSource ending)
    {
        Task workers = Task.WhenAll(Enumerable.Range(0, concurrency).Select(_ => Task.Run(() => WorkAsync(ending), CancellationToken.None)));
        if (await Task.WhenAny(workers, held.Faulted).ConfigureAwait(false) != workers && !context.Abort.IsCancellationRequested)
        {
            await ending.CancelAsync().ConfigureAwait(false);
        }

        await workers.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await Task.WhenAll(workers, held.SettledAsync()).ConfigureAwait(false);
    }

    private async Task WorkAsync(CancellationTokenSource ending)
    {
        CancellationToken stopping = ending.Token;
        try
        {
            while (!stopping.IsCancellationRequested)
            {
                if (await ReceiveAsync(stopping).ConfigureAwait(false) is { } delivery)
                {
                    _unfinished[delivery] = delivery.Record.Timestamp;
                    await processor.ProcessAsync(delivery, stopping).ConfigureAwait(false);
                    _unfinished.TryRemove(delivery, out _);
                    sweep.OnReceived(delivery.Record.TopicPartition, delivery.Record.Offset + 1);
                }
            }
        }
        catch when (!stopping.IsCancellationRequested)
        {
            // The other workers finish their records, and then the failure stops the service.
            await ending.CancelAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>Returns null if the service stops, or after a failure that may pass. There is no pause, because the consumer backs off by itself.</summary>
    private async Task<Delivery<byte[]?, byte[]?>?> ReceiveAsync(CancellationToken stopping)
    {
        try
        {
            return await consumer.ReceiveAsync(wanted: 1, stopping).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            return null;
        }
        catch (RecordDeserializationException)
        {
            // A corrupt batch, which the consumer has logged and settled.
            return null;
        }
        catch (KafkaException failure) when (TransientFailures.Includes(failure))
        {
            if (Interlocked.Exchange(ref _refusal, new(failure, context.Time.GetTimestamp())) is not { } earlier || !IsRecent(earlier))
            {
                ConsumerServiceLog.CannotRead(context.Logger, failure, context.Service.Subscription);
            }

            return null;
        }
    }

    private bool IsRecent(Refusal refusal) => context.Time.GetElapsedTime(refusal.Timestamp) < _refusalLifetime;

    private async Task CloseAsync()
    {
        using (context)
        {
            using var limit = new CancellationTokenSource(Timeout.InfiniteTimeSpan, context.Time);
            using (context.Abort.Register(() => limit.CancelAfter(HandlingContext.LastRequestTime)))
            {
                await consumer.CloseAsync(limit.Token).ConfigureAwait(false);
            }

            await start.DisposeAsync().ConfigureAwait(false);
            await letters.DisposeAsync().ConfigureAwait(false);
        }
    }

    private sealed record Refusal(KafkaException Failure, long Timestamp);
}
