using System.Collections.Concurrent;
using Barnabas.Client.Administration.Groups;
using Barnabas.Client.Consuming;
using Barnabas.Client.Errors;
using Barnabas.Client.Hosting.Consuming.Polling;
using Barnabas.Client.Hosting.Health;
using Barnabas.Client.Sharing;
using Barnabas.Protocol.History;

namespace Barnabas.Client.Hosting.Consuming.Queues;

/// <summary>
/// Lists the jobs that wait for a queue service although its fetches succeed. Thread-safe.
/// </summary>
internal sealed class QueueWatch(
    QueueServiceOptions options, QueueInspector inspector, DeliveryLimits limits, QueueDeadLetters letters, HandlingContext context)
{
    /// <summary>A released job that has not failed again by then is taken to be with another instance.</summary>
    private static readonly TimeSpan RedeliveryTime = TimeSpan.FromSeconds(2);
    private readonly ConcurrentDictionary<Task, (ConsumerRecord<byte[]?, byte[]?> Record, long Since)> _handlers = [];
    private volatile bool _hasOtherJobs;
    private volatile WaitingWork[] _heldUp = [];
    private volatile Retry? _retry;

    public IEnumerable<WaitingWork> Waiting()
    {
        List<WaitingWork> waiting = [.. _heldUp, .. letters.Waiting];
        if (_retry is { } retry && context.Time.GetElapsedTime(retry.Since) < retry.Backoff)
        {
            waiting.Add(new WaitingWork((this, "retry"), retry.Reason, context.Progress.Successes));
        }

        RunningHandler[] running = [.. _handlers.Values.Select(handler => context.Running(handler.Record, handler.Since))];
        RunningHandler? oldest = running.MaxBy(static handler => handler.Elapsed);
        bool hasOnlyThreshold = options.SlowHandlerThreshold is not null && options.HandlerTimeout == Timeout.InfiniteTimeSpan;
        waiting.AddRange(oldest?.AgainstLimits(hasOnlyThreshold, maxPollInterval: null) ?? []);
        if (_hasOtherJobs && running.Length >= options.Concurrency)
        {
            waiting.Add(RunningHandler.Behind(oldest, this, context.Progress.Finished));
        }

        return waiting;
    }

    /// <summary>Counts the record's handler as running until <paramref name="ended"/>, which never fails.</summary>
    public async Task WatchHandlerAsync(ConsumerRecord<byte[]?, byte[]?> record, Task ended)
    {
        _handlers[ended] = (record, context.Time.GetTimestamp());
        await ended.ConfigureAwait(false);
        _handlers.TryRemove(ended, out _);
    }

    public void OnRetry(string record, Exception cause, TimeSpan backoff)
    {
        var reason = new Trouble($"finishes no job, because its handlers keep failing, last at {record}", cause);
        _retry = new Retry(reason, context.Time.GetTimestamp(), backoff + RedeliveryTime);
    }

    /// <summary>Asks the brokers what waits, until the service stops.</summary>
    public async Task RunAsync(bool readsCommitted, CancellationToken stopping)
    {
        while (true)
        {
            long finished = context.Progress.Finished;
            await Task.Delay(options.StallTime / 2, context.Time, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (stopping.IsCancellationRequested)
            {
                return;
            }

            var queues = await AskAsync(inspector.StatusesAsync, null, stopping).ConfigureAwait(false) ?? [];
            limits.OnStatuses(queues);
            if (queues.All(static queue => queue is { Released: 0, DeliveryCount: <= 1 }))
            {
                letters.OnNoJobWaits();
            }

            long acquired = Math.Max(options.Concurrency, queues.Sum(static queue => queue.Acquired));
            _hasOtherJobs = finished == context.Progress.Finished && _handlers.Count >= options.Concurrency
                && await LagAsync(stopping).ConfigureAwait(false) > (options.Prefetch > 0 ? options.Concurrency : acquired);

            var transactions = readsCommitted ? await AskAsync(inspector.OpenTransactionsAsync, [], stopping).ConfigureAwait(false) : [];
            _heldUp =
            [
                .. queues.Where(IsBlocked).Select(WorkIn),
                .. transactions.Select(static open => WaitingWork.BehindTransaction(open.Partition, open.Offset)),
            ];
        }
    }

    /// <summary>No answer counts as waiting jobs.</summary>
    private async Task<long> LagAsync(CancellationToken cancellation)
    {
        var lags = await AskAsync(inspector.LagsAsync, [], cancellation).ConfigureAwait(false);
        return lags.Count == 0 ? long.MaxValue : lags.Values.Sum();
    }

    private static bool IsBlocked(QueueStatus queue) =>
        queue.IsFull || queue.DeadLetterProblem is not null || queue.Head == QueueHead.Writing;

    private static WaitingWork WorkIn(QueueStatus queue) => new(
        (queue.Topic, queue.Partition), new Trouble($"is held up in {queue.Topic}-{queue.Partition}: {ReasonOf(queue)}"), queue.StartOffset);

    private static string? ReasonOf(QueueStatus queue) => (QueueEvents.Problem(queue) ?? QueueEvents.Head(queue, null))?.TrimEnd('.');

    /// <summary>The heartbeats use the same connection, and report if it fails.</summary>
    private async Task<T> AskAsync<T>(Func<CancellationToken, Task<T>> ask, T fallback, CancellationToken cancellation)
    {
        try
        {
            return await ask(cancellation).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is KafkaException || cancellation.IsCancellationRequested)
        {
            QueueLog.NotInspected(context.Logger, failure, context.Group);
            return fallback;
        }
    }

    private sealed record Retry(Trouble Reason, long Since, TimeSpan Backoff);
}
