using System.Collections.Concurrent;
using Barnabas.Client.Administration;
using Barnabas.Client.Consuming;
using Barnabas.Client.Errors;
using Barnabas.Client.Hosting.Consuming.DeadLettering;
using Barnabas.Client.Hosting.Consuming.Polling;
using Barnabas.Client.Hosting.Health;
using Barnabas.Client.Hosting.Registration;
using Barnabas.Protocol.Errors;

namespace Barnabas.Client.Hosting.Consuming.Queues;

/// <summary>
/// The dead letters of a queue service: whether the service writes them, at which delivery, and which redrive topics it can read.
/// Topics that are missing or forbidden hold up only the jobs that fail. Thread-safe after <see cref="StartAsync"/>.
/// </summary>
internal sealed class QueueDeadLetters(QueueServiceOptions queue, FailureTopics topics, HandlingContext context) : IAsyncDisposable
{
    private static readonly TimeSpan MaxBackoff = TimeSpan.FromSeconds(30);

    /// <summary>For this long, a refusal that concerns a whole topic spares the other jobs their attempts.</summary>
    private static readonly TimeSpan RefusalLifetime = TimeSpan.FromSeconds(1);

    /// <summary>A refused job that has not come back by then is taken to be settled by another instance.</summary>
    private static readonly TimeSpan MaxWaitInQueue = TimeSpan.FromMinutes(10);

    /// <summary>Why the last dead letter of each source topic has gone back to the queue.</summary>
    private readonly ConcurrentDictionary<string, (KafkaException Failure, long At)> _refusals = [];

    // Stopping at a refused dead letter would only repeat the failure after each restart.
    private readonly FailureWriter _writer = new(topics, context) { RetriesRefusals = true };
    private volatile bool _isReady = true;
    private bool _hasWarned;
    private bool _hasWarnedOfLimit;

    public bool IsOn { get; private set; }

    /// <summary>Whether a dead letter is likely to be accepted.</summary>
    public bool MayWrite => IsOn && (_isReady || _writer.HasPrepared) && _refusals.IsEmpty;

    /// <summary>The jobs that wait in the queue for their dead letters.</summary>
    public IEnumerable<WaitingWork> Waiting =>
        from refusal in _refusals
        where context.Time.GetElapsedTime(refusal.Value.At) < MaxWaitInQueue
        let reason = new Trouble($"cannot write to {topics.DeadLetterTopicOf(refusal.Key)}", refusal.Value.Failure)
        select new WaitingWork((this, refusal.Key), reason);

    /// <summary>The redrive topics that the service may read. One forbidden topic would make the brokers refuse the whole subscription.</summary>
    public string[] Redrives { get; private set; } = [];

    /// <summary>Called once, before the service joins its group.</summary>
    public async Task StartAsync(QueueSettings settings, CancellationToken stopping)
    {
        IsOn = queue.DeadLetters ?? string.IsNullOrWhiteSpace(settings["errors.deadletterqueue.topic.name"]);
        if (IsOn)
        {
            await PrepareAsync(stopping).ConfigureAwait(false);
        }
    }

    /// <summary>Warns once. Only the broker of a job knows whether the group has a limit.</summary>
    public void WarnOfLowLimit(DeliveryLimit known)
    {
        if (IsOn && known.Count is { } limit && queue.DeadLetterAfter is { } after && after >= limit
            && !Interlocked.Exchange(ref _hasWarnedOfLimit, true))
        {
            QueueLog.NoSpareDelivery(context.Logger, context.Group, limit);
            if (after > limit)
            {
                ConsumerServiceLog.DeliveryLimitIsLower(context.Logger, context.Group, limit, after);
            }
        }
    }

    /// <summary>Keeps trying until all topics exist and may be read, or until the service stops.</summary>
    /// <param name="subscribe">Called when <see cref="Redrives"/> has changed.</param>
    /// <param name="stopping">Ends the attempts without an exception.</param>
    public async Task CompleteAsync(Action subscribe, CancellationToken stopping)
    {
        try
        {
            for (int attempt = 1; !_isReady || topics.Postponed.Count > 0; attempt++)
            {
                await Task.Delay(TimeSpan.FromSeconds(Math.Min(attempt, MaxBackoff.TotalSeconds)), context.Time, stopping).ConfigureAwait(false);
                string[] before = Redrives;
                await PrepareAsync(stopping).ConfigureAwait(false);
                if (!Redrives.SequenceEqual(before))
                {
                    subscribe();
                }
            }
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            // The next start tries again.
        }
    }

    /// <summary>The delivery whose failure moves a job. By default one delivery is left over, for a job that crashes the service.</summary>
    public int LastAttempt(DeliveryLimit limit) =>
        Math.Min(queue.DeadLetterAfter ?? (limit.Count ?? DeliveryLimit.Usual) - 1, limit.Count ?? int.MaxValue);

    /// <summary>Keeps trying until the brokers have the dead letter.</summary>
    public async Task WriteAsync(ConsumerRecord<byte[]?, byte[]?> original, RecordFailure failure, int attempts, CancellationToken leaving)
    {
        if (await TryWriteOnceAsync(original, failure, attempts, leaving).ConfigureAwait(false) is not { } refusal)
        {
            return;
        }

        // On Apache Kafka, the exception would not survive a restart.
        QueueLog.Held(context.Logger, failure.Exception, attempts, original.TopicPartition, original.Offset, refusal.Message);
        await _writer.PrepareAsync(original.Topic, leaving).ConfigureAwait(false);
        string target = topics.DeadLetterTopicOf(original.Topic);
        await _writer.WriteAsync(target, original, failure, attempts, leaving, context.Abort).ConfigureAwait(false);
        context.Outcomes.Moved(original, failure, attempts, target, isDeadLetter: true);
    }

    /// <summary>Makes one attempt for a job that can wait in the queue. Returns why it has failed; null if it has not.</summary>
    public async Task<KafkaException?> TryWriteAsync(
        ConsumerRecord<byte[]?, byte[]?> original, RecordFailure failure, int attempts, CancellationToken stopping)
    {
        KafkaException? refusal = await TryWriteOnceAsync(original, failure, attempts, stopping).ConfigureAwait(false);
        if (refusal is null)
        {
            _refusals.TryRemove(original.Topic, out _);
        }
        else
        {
            _refusals[original.Topic] = (refusal, context.Time.GetTimestamp());
        }

        return refusal;
    }

    /// <summary>Null unless the next dead letter of this topic would most likely be refused too.</summary>
    public KafkaException? RecentRefusalOf(string source) =>
        _refusals.TryGetValue(source, out var last) && context.Time.GetElapsedTime(last.At) < RefusalLifetime
            && last.Failure.Code is not (ErrorCode.MessageTooLarge or ErrorCode.RecordListTooLarge or ErrorCode.InvalidRecord)
            ? last.Failure
            : null;

    /// <summary>The refused jobs have been settled since, here or by others.</summary>
    public void OnNoJobWaits() => _refusals.Clear();

    public ValueTask DisposeAsync() => _writer.DisposeAsync();

    private async Task<KafkaException?> TryWriteOnceAsync(
        ConsumerRecord<byte[]?, byte[]?> original, RecordFailure failure, int attempts, CancellationToken leaving)
    {
        try
        {
            string target = await _writer.WriteDeadLetterOnceAsync(original, failure, attempts, leaving).ConfigureAwait(false);
            context.Outcomes.Moved(original, failure, attempts, target, isDeadLetter: true);
            return null;
        }
        catch (KafkaException refusal)
        {
            return refusal;
        }
    }

    private async Task PrepareAsync(CancellationToken stopping)
    {
        AdminClient admin = SideClients.AdminLike(context.Client);
        await using (admin.ConfigureAwait(false))
        {
            _isReady = true;
            await TryAsync(() => _writer.CreateTopicsAsync(admin, stopping)).ConfigureAwait(false);
            await TryAsync(() => FindRedrivesAsync(admin, stopping)).ConfigureAwait(false);
        }
    }

    private async Task FindRedrivesAsync(AdminClient admin, CancellationToken stopping)
    {
        var found = await admin.DescribeTopicsAsync(topics.Read.Except(Redrives), new() { IncludeAuthorizedOperations = true }, stopping)
            .ConfigureAwait(false);
        foreach (var (name, topic) in found)
        {
            if (!topic.IsSuccess)
            {
                OnNotReady(topic.Error);
            }
            else if (topic.Value.AuthorizedOperations is { } allowed && !allowed.Contains(AclOperation.Read))
            {
                OnNotReady(new KafkaException(ErrorCode.TopicAuthorizationFailed, $"The service lacks the ACL Read on {name}."));
            }
            else
            {
                Redrives = [.. Redrives, name];
            }
        }
    }

    private async Task TryAsync(Func<Task> step)
    {
        try
        {
            await step().ConfigureAwait(false);
        }
        catch (KafkaException failure)
        {
            OnNotReady(failure);
        }
    }

    /// <summary>Warns once. A topic that has just been created may still be unknown to a broker, which is not worth a warning.</summary>
    private void OnNotReady(KafkaException failure)
    {
        _isReady = false;
        if (!_hasWarned && failure.Code != ErrorCode.UnknownTopicOrPartition)
        {
            _hasWarned = true;
            QueueLog.DeadLettersNotReady(context.Logger, failure, context.Group, string.Join(", ", topics.All));
        }
    }
}
