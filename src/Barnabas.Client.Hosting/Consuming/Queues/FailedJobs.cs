using System.Numerics;
using Barnabas.Client.Consuming;
using Barnabas.Client.Errors;
using Barnabas.Client.Hosting.Consuming.DeadLettering;
using Barnabas.Client.Hosting.Consuming.Polling;
using Barnabas.Client.Sharing;

namespace Barnabas.Client.Hosting.Consuming.Queues;

/// <summary>
/// Settles the jobs that have failed or were interrupted. A job that has to wait takes no worker. It waits in the queue if its
/// broker never gives it up, and otherwise in the service, which renews its lock. Thread-safe.
/// </summary>
internal sealed class FailedJobs(
    FailureTopics topics,
    QueueDeadLetters letters,
    DeliveryLimits limits,
    QueueSettings settings,
    WaitingJobs waiting,
    QueueWatch watch,
    HandlingContext context)
{
    /// <summary>Each new job that fails in a row adds this part of the <c>RetryPause</c> to the workers' rest.</summary>
    private const double RestStep = 0.01;

    private readonly QueuePause _pause = context.Pause!;
    private readonly UnwrittenFailures _unwritten = new();
    private int _failuresInARow;

    /// <summary>
    /// A job that kills its process never gets as far as a failure, so its count has to decide. Returns a failure if this
    /// delivery is spent on a dead letter, and not on another attempt.
    /// </summary>
    public async Task<RecordFailure?> FailureOfEarlierAsync(Delivery<byte[]?, byte[]?> delivery)
    {
        if (!letters.IsOn || delivery.DeliveryCount == 1
            || !IsSpare(delivery.DeliveryCount, await limits.OfAsync(delivery, context.Abort).ConfigureAwait(false)))
        {
            return null;
        }

        string message = $"The record was delivered {delivery.DeliveryCount - 1} times without being finished. The service has "
            + "crashed, was stopped, has lost the record's lock, or could not write the dead letter. Its log has any earlier exception.";
        return _unwritten.Of(delivery.Record) ?? new RecordFailure(new InvalidOperationException(message), IsUnreadable: false);
    }

    public void OnSucceeded(Delivery<byte[]?, byte[]?> delivery)
    {
        Volatile.Write(ref _failuresInARow, 0);
        if (delivery.DeliveryCount > 1)
        {
            _unwritten.Remove(delivery.Record);
        }
    }

    /// <summary>Completes when the job's worker is free, and returns how long it should rest before the next job.</summary>
    public async Task<TimeSpan> OnFailedAsync(Job job, RecordFailure failure, CancellationToken stopping)
    {
        if (failure is { IsUnreadable: true, Exception: RecordDeserializationException unreadable })
        {
            failure = failure with { Exception = unreadable.WithRemedy("Check the service's deserializers, and the producer of the record.") };
        }

        context.Progress.OnFailed(job.Original, failure.Exception);
        bool isWorthRetrying = context.Service.IsWorthRetrying(failure.Exception);
        if (!isWorthRetrying && !letters.IsOn)
        {
            context.Outcomes.Rejected(job.Original, failure, AttemptsOf(job));
            job.Delivery.Reject();
            return TimeSpan.Zero;
        }

        DeliveryLimit limit = await limits.OfAsync(job.Delivery, context.Abort).ConfigureAwait(false);
        letters.WarnOfLowLimit(limit);
        bool moves = letters.IsOn && (!isWorthRetrying || job.Count >= letters.LastAttempt(limit));
        await waiting.AddAsync(job.Delivery.Record, SettleAsync(job, failure, limit, moves, stopping)).ConfigureAwait(false);
        return moves || job.Count > 1 ? TimeSpan.Zero : RestAfterFirstFailure(limit);
    }

    /// <summary>Outside a pause, a stop or a lost lock costs a delivery like a failure does.</summary>
    public async Task OnInterruptedAsync(Job job, Exception cause)
    {
        ConsumerServiceLog.Interrupted(context.Logger, cause, job.Original.TopicPartition, job.Original.Offset);

        // A release would count. The broker takes the job back when its lock or the session ends.
        if (_pause.IsOn && job.Delivery.IsFreeInPause)
        {
            return;
        }

        bool isLast = await IsLastAsync(job, context.Abort).ConfigureAwait(false);
        if (isLast && letters.IsOn && job.Delivery.IsFreeInPause && !job.Delivery.LockLost.IsCancellationRequested)
        {
            // The job has no dead letter yet, so it must keep this delivery.
            _pause.Begin();
            _pause.End(isInterrupted: true);
            return;
        }

        job.Delivery.Release();
        if (isLast)
        {
            ReportExhausted(job, cause);
        }
    }

    /// <summary>Warns if nothing would keep the job through a restart.</summary>
    public async Task OnPausedWithoutBrokerAsync(Job job, CancellationToken leaving)
    {
        if (!letters.IsOn && await IsLastAsync(job, leaving).ConfigureAwait(false))
        {
            QueueLog.PausedInLastDelivery(context.Logger, job.Original.TopicPartition, job.Original.Offset);
        }
    }

    private async Task<bool> IsLastAsync(Job job, CancellationToken cancellation) =>
        job.Count > 1 && (await limits.OfAsync(job.Delivery, cancellation).ConfigureAwait(false)).EndsWith(job.Count);

    private int AttemptsOf(Job job) => topics.EarlierAttempts(job.Delivery.Record) + job.Count;

    /// <summary>
    /// Stops and lost locks raise the count too, so only the last delivery is spare, or any late one if the limit is unknown.
    /// Without a limit, a high count may also belong to a job that waits for its dead letter, and that should run again. So
    /// only the fifth delivery is spare there, and then the tenth, the twentieth and so on.
    /// </summary>
    private bool IsSpare(int count, DeliveryLimit limit)
    {
        if (count <= letters.LastAttempt(limit))
        {
            return false;
        }

        int first = Math.Max(letters.LastAttempt(limit) + 1, DeliveryLimit.Usual);
        return limit.GivesUp ? count >= limit.Count.GetValueOrDefault() : count % first == 0 && BitOperations.IsPow2(count / first);
    }

    /// <summary>
    /// New jobs that fail in a row suggest an outage, which must not move the whole queue to the dead letters, let alone drop it.
    /// </summary>
    private TimeSpan RestAfterFirstFailure(DeliveryLimit limit)
    {
        int earlier = Interlocked.Increment(ref _failuresInARow) - 1;
        if (earlier == 0 || !(limit.GivesUp || letters.MayWrite))
        {
            return TimeSpan.Zero;
        }

        return letters.IsOn
            ? TimeSpan.FromSeconds(Math.Min(context.Service.RetryPause.TotalSeconds * RestStep * earlier, context.Service.RetryPauseMax.TotalSeconds))
            : context.Service.PauseAfter(earlier);
    }

    private async Task SettleAsync(Job job, RecordFailure failure, DeliveryLimit limit, bool moves, CancellationToken stopping)
    {
        using var leaving = CancellationTokenSource.CreateLinkedTokenSource(job.Delivery.LockLost, context.Abort, stopping);
        try
        {
            await (moves ? MoveAsync(job, failure, limit, leaving.Token, stopping) : RetryAsync(job, failure, limit, leaving.Token))
                .ConfigureAwait(false);
        }
        catch (Exception e) when (context.Abort.IsCancellationRequested || (e is OperationCanceledException && leaving.IsCancellationRequested))
        {
            await OnInterruptedAsync(job, e).ConfigureAwait(false);
        }
    }

    private async Task RetryAsync(Job job, RecordFailure failure, DeliveryLimit limit, CancellationToken leaving)
    {
        TimeSpan backoff = context.Service.PauseAfter(job.Count);
        watch.OnRetry($"{job.Delivery.Record.TopicPartition}@{job.Delivery.Record.Offset}", failure.Exception, backoff);
        if (limit.EndsWith(job.Count))
        {
            ReportExhausted(job, failure.Exception);
        }
        else
        {
            // A job that is held in its first delivery would keep the broker from delivering those far behind it.
            bool brokerBacksOff = context.Service.RetryPause <= settings.FirstBackoff;
            backoff = !limit.GivesUp && (brokerBacksOff || waiting.IsFull) ? TimeSpan.Zero : backoff;
            context.Outcomes.Released(job.Original, failure, AttemptsOf(job), backoff);
            await Task.Delay(backoff, context.Time, leaving).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        job.Delivery.Release();
    }

    private async Task MoveAsync(Job job, RecordFailure failure, DeliveryLimit limit, CancellationToken leaving, CancellationToken stopping)
    {
        _unwritten.Add(job.Delivery.Record, failure);
        KafkaException? refusal = limit.GivesUp ? null : letters.RecentRefusalOf(job.Original.Topic);
        refusal ??= await WriteInPauseAsync(job, failure, limit, leaving, stopping).ConfigureAwait(false);
        if (refusal is null)
        {
            _unwritten.Remove(job.Delivery.Record);

            // Rejecting it would make a second dead letter if the group has a topic for them.
            job.Delivery.Accept();
        }
        else
        {
            context.Outcomes.LeftInQueue(job.Original, failure, AttemptsOf(job), refusal);
            job.Delivery.Release();
        }
    }

    /// <summary>
    /// In a pause, a crash or a stop costs the job no delivery, so it comes back for the attempt that yields its exception.
    /// Returns why the dead letter was not written, which happens only without a limit.
    /// </summary>
    private async Task<KafkaException?> WriteInPauseAsync(
        Job job, RecordFailure failure, DeliveryLimit limit, CancellationToken leaving, CancellationToken stopping)
    {
        _pause.Begin();
        try
        {
            bool isSafe = await job.AnnouncePauseAsync(leaving).ConfigureAwait(false);
            if (!limit.GivesUp)
            {
                return await letters.TryWriteAsync(job.Original, failure, AttemptsOf(job), stopping).ConfigureAwait(false);
            }

            // If the lock is lost, only a job that the broker may have dropped is still this instance's to write.
            isSafe |= job.Count < (limit.Count ?? 0);
            await letters.WriteAsync(job.Original, failure, AttemptsOf(job), isSafe ? leaving : stopping).ConfigureAwait(false);
            return null;
        }
        finally
        {
            _pause.End(leaving.IsCancellationRequested);
        }
    }

    private void ReportExhausted(Job job, Exception cause)
    {
        ConsumerRecord<byte[]?, byte[]?> original = job.Original;
        QueueLog.Exhausted(context.Logger, cause, job.Count, original.TopicPartition, original.Offset);
        context.Outcomes.Skipped(original.TopicPartition, original.Offset, original.Offset, 1, SkipReason.Exhausted);
    }
}
