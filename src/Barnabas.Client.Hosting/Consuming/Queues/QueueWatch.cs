using Barnabas.Client.Administration.Groups;
using Barnabas.Client.Errors;
using Barnabas.Client.Hosting.Consuming.Polling;
using Barnabas.Client.Hosting.Health;
using Barnabas.Client.Sharing;
using Barnabas.Protocol.History;

namespace Barnabas.Client.Hosting.Consuming.Queues;

/// <summary>
/// Finds out why a queue service finishes no job although its fetches succeed: every handler fails, or a record holds
/// the queue up in the broker. Thread-safe.
/// </summary>
internal sealed class QueueWatch(QueueInspector inspector, HandlingContext context)
{
    private const int DefaultDeliveryLimit = 5;
    private static readonly TimeSpan Interval = Waits.MaxQuietTime / 2;
    private static readonly TimeSpan LimitLifetime = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan MaxFailureGap = TimeSpan.FromMinutes(1);

    private volatile bool _hasProgressed;
    private volatile Trouble? _heldUp;
    private volatile Failures? _failures;
    private volatile KnownLimit? _limit;

    public Trouble? Trouble => _failures is { } failures && context.Time.GetElapsedTime(failures.Since) >= Waits.MaxQuietTime
        && context.Time.GetElapsedTime(failures.Last) < failures.Backoff + Waits.MaxQuietTime
        ? new Trouble($"finishes no job, because its handlers keep failing, last at {failures.Record}", failures.Cause)
        : _heldUp;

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

        if (_limit is not { } known || context.Time.GetElapsedTime(known.ReadAt) > LimitLifetime)
        {
            int? limit = await AskAsync(inspector.DeliveryLimitAsync, _limit?.Value, cancellation).ConfigureAwait(false);
            known = new KnownLimit(limit, context.Time.GetTimestamp());
            _limit = known;
        }

        return known.Value is { } value ? count >= value : count == DefaultDeliveryLimit;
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
