using Barnabas.Client.Consuming;
using Barnabas.Client.Errors;
using Barnabas.Client.Hosting.Health;
using Barnabas.Protocol.Errors;

namespace Barnabas.Client.Hosting.Consuming.Polling;

/// <summary>
/// Commits a hosted consumer's progress. An exactly-once service commits only in transactions: a plain commit that arrived late would undo a later
/// transaction's offsets. Used by the poll loop only, except for <see cref="Trouble"/>.
/// </summary>
internal sealed class ServiceCommits<TKey, TValue>(KafkaConsumer<TKey, TValue> consumer, ServiceTransactions? transactions, ServiceContext context)
{
    /// <summary>Commits are sent one at a time, so they pile up if batches finish faster. Beyond this number, a later commit covers the batch.</summary>
    private const int MaxInFlight = 100;

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(100);

    /// <summary>For commits that can wait: after a failed one, during a handover, and transactions without records.</summary>
    private static readonly TimeSpan SlowInterval = TimeSpan.FromMilliseconds(500);

    /// <summary>Offsets that do not change are repeated, because they may expire otherwise.</summary>
    private static readonly TimeSpan RefreshInterval = TimeSpan.FromHours(1);

    /// <summary>The last offset sent for each partition. A partition is added when its first commit has succeeded.</summary>
    private readonly Dictionary<TopicPartition, OffsetAndMetadata> _sent = [];
    private long _sentAt = context.Time.GetTimestamp();
    private int _inFlight;
    private volatile Trouble? _trouble;

    /// <summary>Why the last commit has failed; null if it has not.</summary>
    public Trouble? Trouble => _trouble;

    /// <summary>
    /// Called after each poll. The first commit of a partition is awaited: until it has succeeded, a restart would apply <c>auto.offset.reset</c> again, and
    /// could begin after records that were never handled.
    /// </summary>
    /// <param name="assigned">The number of assigned partitions.</param>
    /// <param name="progress">Returns the offsets that are safe to commit.</param>
    /// <param name="cancellation">Cancels the wait.</param>
    public async Task CommitIfDueAsync(int assigned, Func<Dictionary<TopicPartition, OffsetAndMetadata>> progress, CancellationToken cancellation)
    {
        if (_sent.Count < assigned && progress() is var first && first.Count > 0 && !first.Keys.All(_sent.ContainsKey))
        {
            await CommitAsync(first, cancellation).ConfigureAwait(false);
        }
        else if (Due(progress) is { } offsets)
        {
            await CompleteAsync(static () => Task.CompletedTask, offsets, cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>Commits while the loop waits for handlers. It does not poll then, so it does not learn whether earlier commits have ended.</summary>
    public void BeginIfDue(Func<Dictionary<TopicPartition, OffsetAndMetadata>> progress)
    {
        if (transactions is null && context.Time.GetElapsedTime(_sentAt) >= SlowInterval && progress() is var offsets && HasChanged(offsets))
        {
            Begin(offsets);
        }
    }

    /// <summary>
    /// Runs the work and then commits: in one transaction with what the work has sent if the service is exactly-once, else in the background.
    /// </summary>
    public async Task CompleteAsync(Func<Task> work, Dictionary<TopicPartition, OffsetAndMetadata> offsets, CancellationToken cancellation)
    {
        if (transactions is null)
        {
            await work().ConfigureAwait(false);
            if (_inFlight < MaxInFlight)
            {
                Begin(offsets);
            }

            return;
        }

        await AwaitAsync(transactions.RunAsync(work, offsets, () => consumer.GroupMetadata, cancellation)).ConfigureAwait(false);
        OnSent(offsets);
    }

    /// <summary>Commits, and waits for the outcome.</summary>
    public async Task CommitAsync(Dictionary<TopicPartition, OffsetAndMetadata> offsets, CancellationToken cancellation)
    {
        using Waits.Call wait = context.Waits.Begin("commit its offsets");
        await AwaitAsync(transactions?.RunAsync(static () => Task.CompletedTask, offsets, () => consumer.GroupMetadata, cancellation)
            ?? consumer.CommitAsync(offsets, cancellation)).ConfigureAwait(false);
        OnSent(offsets);
        _trouble = null;
    }

    /// <summary>The last commit before partitions are given up. A failure is only logged, because their next owner handles the records again.</summary>
    public async Task FlushAsync(Dictionary<TopicPartition, OffsetAndMetadata> offsets, bool isClosing)
    {
        // Transactions have committed every finished record. A commit that timed out here would leave the producer unable to begin another one.
        if ((transactions is not null && !(isClosing && transactions.CanBegin)) || (_inFlight == 0 && !HasChanged(offsets)))
        {
            return;
        }

        using var bound = new CancellationTokenSource(TimeSpan.FromMilliseconds(context.Consumer.RequestTimeoutMs), context.Time);
        using CancellationTokenRegistration hurry = context.Abort.Register(() => bound.CancelAfter(ServiceContext.LastRequestTime));
        try
        {
            await CommitAsync(offsets, bound.Token).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is KafkaException or OperationCanceledException)
        {
            LogFailure(offsets, failure);
        }
    }

    /// <summary>The last offset sent for a partition. In an exactly-once service, it is known to be committed.</summary>
    public long? OffsetOf(TopicPartition partition) => _sent.GetValueOrDefault(partition)?.Offset;

    public void Forget(IReadOnlyCollection<TopicPartition> partitions)
    {
        foreach (TopicPartition partition in partitions)
        {
            _sent.Remove(partition);
        }
    }

    private Dictionary<TopicPartition, OffsetAndMetadata>? Due(Func<Dictionary<TopicPartition, OffsetAndMetadata>> progress)
    {
        TimeSpan elapsed = context.Time.GetElapsedTime(_sentAt);
        if (_inFlight > 0 || elapsed < (transactions is null && _trouble is null ? Interval : SlowInterval))
        {
            return null;
        }

        Dictionary<TopicPartition, OffsetAndMetadata> offsets = progress();
        return HasChanged(offsets) || elapsed >= RefreshInterval ? offsets : null;
    }

    private bool HasChanged(Dictionary<TopicPartition, OffsetAndMetadata> offsets) =>
        _trouble is not null || offsets.Any(pair => !IsSent(pair.Key, pair.Value));

    private bool IsSent(TopicPartition partition, OffsetAndMetadata offset) => _sent.TryGetValue(partition, out OffsetAndMetadata? sent)
        && sent.Offset == offset.Offset && sent.TopicId == offset.TopicId && sent.Metadata == offset.Metadata;

    /// <summary>Awaits a commit. If the next one can succeed where this one fails, it prepares for that.</summary>
    private async Task AwaitAsync(Task commit)
    {
        try
        {
            await commit.ConfigureAwait(false);
        }
        catch (KafkaException failure) when (failure.Code == ErrorCode.UnknownTopicId)
        {
            consumer.Cluster.RequestUpdate();
            throw;
        }
        catch (KafkaException failure) when (DropsNotes(failure))
        {
            throw new KafkaException(ErrorCode.CoordinatorNotAvailable, "The commit is repeated without metadata.", failure);
        }
    }

    private bool DropsNotes(KafkaException failure)
    {
        if (failure.Code != ErrorCode.OffsetMetadataTooLarge || !context.Notes.TurnOff())
        {
            return false;
        }

        ConsumerServiceLog.NotesRefused(context.Logger);
        return true;
    }

    private void Begin(Dictionary<TopicPartition, OffsetAndMetadata> offsets)
    {
        consumer.CommitInBackground(offsets, OnCommitted);
        _inFlight++;
        _sentAt = context.Time.GetTimestamp();
        foreach (var (partition, offset) in offsets.Where(pair => _sent.ContainsKey(pair.Key)))
        {
            _sent[partition] = offset;
        }
    }

    private void OnSent(Dictionary<TopicPartition, OffsetAndMetadata> offsets)
    {
        _sentAt = context.Time.GetTimestamp();
        foreach (var (partition, offset) in offsets)
        {
            _sent[partition] = offset;
        }
    }

    private void OnCommitted(IReadOnlyDictionary<TopicPartition, OffsetAndMetadata> offsets, KafkaException? failure)
    {
        _inFlight--;
        _trouble = failure is null ? null : new("cannot commit its offsets", failure);
        if (failure is not null && !DropsNotes(failure))
        {
            LogFailure(offsets, failure);
        }
    }

    private void LogFailure(IReadOnlyDictionary<TopicPartition, OffsetAndMetadata> offsets, Exception failure) =>
        ConsumerServiceLog.CommitFailed(context.Logger, failure, string.Join(", ", offsets.Select(static pair => $"{pair.Key}@{pair.Value.Offset}")));
}
