using Barnabas.Client.Administration;
using Barnabas.Client.Consuming;
using Barnabas.Client.Errors;
using Barnabas.Client.Hosting.Consuming.DeadLettering;
using Barnabas.Client.Hosting.Consuming.Polling;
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

    // Stopping at a refused dead letter would only repeat the failure after each restart.
    private readonly FailureWriter _writer = new(topics, context) { RetriesRefusals = true };
    private bool _isReady = true;
    private bool _hasWarned;

    public bool IsOn { get; private set; }

    /// <summary>The redrive topics that the service may read. One forbidden topic would make the brokers refuse the whole subscription.</summary>
    public string[] Redrives { get; private set; } = [];

    /// <summary>Called once, before the service joins its group.</summary>
    public async Task StartAsync(QueueSettings settings, CancellationToken stopping)
    {
        IsOn = queue.DeadLetters ?? string.IsNullOrWhiteSpace(settings["errors.deadletterqueue.topic.name"]);
        if (!IsOn)
        {
            return;
        }

        if (settings.DeliveryLimit is { } limit && queue.DeadLetterAfter is { } after && after >= limit)
        {
            QueueLog.NoSpareDelivery(context.Logger, context.Group, limit);
            if (after > limit)
            {
                ConsumerServiceLog.DeliveryLimitIsLower(context.Logger, context.Group, limit, after);
            }
        }

        await PrepareAsync(stopping).ConfigureAwait(false);
    }

    /// <summary>Keeps trying until all topics exist and may be read, or until the service stops.</summary>
    /// <param name="subscribe">Called when <see cref="Redrives"/> has changed.</param>
    /// <param name="stopping">Ends the attempts without an exception.</param>
    public async Task CompleteAsync(Action subscribe, CancellationToken stopping)
    {
        try
        {
            for (int attempt = 1; !_isReady; attempt++)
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
    /// <param name="limit">The group's delivery limit; null if it is unknown.</param>
    public int LastAttempt(int? limit) =>
        Math.Min(queue.DeadLetterAfter ?? (limit ?? QueueWatch.DefaultDeliveryLimit) - 1, limit ?? int.MaxValue);

    /// <summary>Completes when the brokers have the dead letter. Goes on if the job's lock is lost, because this may be its last delivery.</summary>
    public async Task WriteAsync(ConsumerRecord<byte[]?, byte[]?> original, RecordFailure failure, int attempts, CancellationToken stopping)
    {
        await _writer.PrepareAsync(original.Topic, stopping).ConfigureAwait(false);
        string target = topics.DeadLetterTopicOf(original.Topic);
        await _writer.WriteAsync(target, original, failure, attempts, stopping, context.Abort).ConfigureAwait(false);
        context.Outcomes.Moved(original, failure, attempts, target, isDeadLetter: true);
    }

    public ValueTask DisposeAsync() => _writer.DisposeAsync();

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
