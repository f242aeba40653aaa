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
/// Finds out why a queue service finishes no job although its fetches succeed: every handler fails or hangs, or a record
/// holds the queue up in the broker. Thread-safe.
/// </summary>
internal sealed class QueueWatch(QueueServiceOptions options, QueueInspector inspector, HandlingContext context)
{
    public const int DefaultDeliveryLimit = 5;
    private static readonly TimeSpan Interval = Waits.MaxQuietTime / 2;
    private static readonly TimeSpan LimitLifetime = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan MaxFailureGap = TimeSpan.FromMinutes(1);

    private readonly ConcurrentDictionary<Task, (ConsumerRecord<byte[]?, byte[]?> Record, long Since)> _handlers = [];
    private volatile bool _hasOtherJobs;
    private volatile bool _hasProgressed;
    private volatile Trouble? _heldUp;
    private volatile Failures? _failures;
    private volatile KnownLimit? _limit;

    public Trouble? Trouble => _failures is { } failures && context.Time.GetElapsedTime(failures.Since) >= Waits.MaxQuietTime
        && context.Time.GetElapsedTime(failures.Last) < failures.Backoff + Waits.MaxQuietTime
        ? new Trouble($"finishes no job, because its handlers keep failing, last at {failures.Record}", failures.Cause)
        : _heldUp ?? SlowHandler;

    /// <summary>A handler with a timeout ends by itself, so it counts only if it keeps other jobs waiting.</summary>
    private Trouble? SlowHandler
    {
        get
        {
            Trouble[] slow =
            [
                .. _handlers.Values.OrderBy(static handler => handler.Since)
                    .Select(handler => HandlerTimeouts.IfSlow(context, handler.Record, handler.Since, Waits.MaxQuietTime))
                    .OfType<Trouble>(),
            ];
            bool blocks = _hasOtherJobs && slow.Length >= options.Concurrency;
            return blocks || options.HandlerTimeout == Timeout.InfiniteTimeSpan ? slow.FirstOrDefault() : null;
        }
    }

    /// <summary>Counts the record's handler as running until <paramref name="ended"/>, which never fails.</summary>
    public async Task WatchHandlerAsync(ConsumerRecord<byte[]?, byte[]?> record, Task ended)
    {
        _handlers[ended] = (record, context.Time.GetTimestamp());
        await ended.ConfigureAwait(false);
        _handlers.TryRemove(ended, out _);
    }

    /// <summary>A job has been handled, moved or rejected.</summary>
    public void OnProgress()
    {
        _hasProgressed = true;
        _failures = null;
        _heldUp = null;
    }

    public void OnRetry(string record, Exception cause, TimeSpan backoff)
    {
        // A job that another instance has finished since leaves a failure here, which must not count for ever.
        long now = context.Time.GetTimestamp();
        long since = _failures is { } earlier && context.Time.GetElapsedTime(earlier.Last) < earlier.Backoff + MaxFailureGap
            ? earlier.Since
            : now;
        _failures = new Failures(record, cause, since, now, backoff);
    }

    /// <summary>If the group's limit cannot be read, Kafka's default is assumed.</summary>
    public async Task<bool> IsLastDeliveryAsync(int count, CancellationToken cancellation)
    {
        if (count < 2)
        {
            return false;
        }

        return await DeliveryLimitAsync(cancellation).ConfigureAwait(false) is { } limit ? count >= limit : count == DefaultDeliveryLimit;
    }

    public void OnDeliveryLimit(int limit) => _limit = new KnownLimit(limit, context.Time.GetTimestamp());

    /// <summary>Null if the brokers do not tell.</summary>
    public async Task<int?> DeliveryLimitAsync(CancellationToken cancellation)
    {
        if (_limit is not { } known || context.Time.GetElapsedTime(known.ReadAt) > LimitLifetime)
        {
            int? limit = await AskAsync(inspector.DeliveryLimitAsync, _limit?.Value, cancellation).ConfigureAwait(false);
            limit ??= (await AskAsync(inspector.StatusesAsync, null, cancellation).ConfigureAwait(false))?.Min(static queue => (int?)queue.DeliveryLimit);
            known = new KnownLimit(limit, context.Time.GetTimestamp());
            _limit = known;
        }

        return known.Value;
    }

    /// <summary>Asks the brokers whenever there was no progress for a while, until the service stops.</summary>
    public async Task RunAsync(CancellationToken stopping)
    {
        HashSet<(string, int, long)> earlier = [];
        while (true)
        {
            _hasProgressed = false;
            await Task.Delay(Interval, context.Time, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (stopping.IsCancellationRequested)
            {
                return;
            }

            _hasOtherJobs = !_hasProgressed && _handlers.Count >= options.Concurrency
                && (await AskAsync(inspector.LagAsync, null, stopping).ConfigureAwait(false) ?? long.MaxValue) > options.Concurrency;
            var queues = _hasProgressed ? [] : await AskAsync(inspector.StatusesAsync, [], stopping).ConfigureAwait(false);
            QueueStatus[] blocked = [.. (queues ?? []).Where(IsBlocked)];
            _heldUp = Array.Find(blocked, queue => earlier.Contains(HeadOf(queue))) is { } stuck
                ? new Trouble($"is held up in {stuck.Topic}-{stuck.Partition}: {ReasonOf(stuck)}")
                : null;
            earlier = [.. blocked.Select(HeadOf)];
        }
    }

    private static bool IsBlocked(QueueStatus queue) =>
        queue.IsFull || queue.DeadLetterProblem is not null || queue.Head == QueueHead.Writing;

    private static (string, int, long) HeadOf(QueueStatus queue) => (queue.Topic, queue.Partition, queue.StartOffset);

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

    private sealed record Failures(string Record, Exception Cause, long Since, long Last, TimeSpan Backoff);

    private sealed record KnownLimit(int? Value, long ReadAt);
}
