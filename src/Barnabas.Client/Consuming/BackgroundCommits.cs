using System.Collections.Concurrent;
using Barnabas.Client.Clusters;
using Barnabas.Client.Consuming.Groups;
using Barnabas.Client.Consuming.Offsets;
using Barnabas.Client.Errors;
using Barnabas.Protocol.Errors;

namespace Barnabas.Client.Consuming;

/// <summary>
/// Commits in the background, one after the other, so that a later commit cannot overtake an earlier one. Each may take <c>request.timeout.ms</c>. Their
/// callbacks are queued for the application's thread, which is also the thread that calls this class.
/// </summary>
internal sealed class BackgroundCommits(CommittedOffsets committed, ConsumerOptions options, LoopSignal poll, Action<IReadOnlyDictionary<TopicPartition, OffsetAndMetadata>>? onCommitted) : IAsyncDisposable
{
    private readonly ConcurrentQueue<Action> _callbacks = new();
    private CancellationTokenSource _abandoning = new();
    private Task _last = Task.CompletedTask;
    private long _finished;

    /// <summary>The number of commits begun so far.</summary>
    public long Begun { get; private set; }

    /// <summary>The number of commits that have succeeded or failed. The poll is woken whenever it grows.</summary>
    public long Finished => Interlocked.Read(ref _finished);

    /// <summary>Queues a commit. A commit of first positions leaves out the partitions in which the group has another offset by then.</summary>
    /// <returns>Completes when the commit has succeeded or failed; never faults.</returns>
    public Task Begin(
        IReadOnlyDictionary<TopicPartition, OffsetAndMetadata> offsets,
        Func<MemberIdentity> member,
        Action<IReadOnlyDictionary<TopicPartition, OffsetAndMetadata>, KafkaException?> callback,
        bool waitsForTopics = true,
        bool isFirst = false)
    {
        Begun++;
        return _last = CommitAfterAsync(_last, offsets, member(), member, callback, waitsForTopics, isFirst, _abandoning.Token);
    }

    /// <summary>Whether callbacks are queued.</summary>
    public bool HasEnded => !_callbacks.IsEmpty;

    /// <summary>Notifies the interceptors of a successful awaited commit, after those of earlier commits.</summary>
    public void Tell(IReadOnlyDictionary<TopicPartition, OffsetAndMetadata> offsets)
    {
        if (onCommitted is not null && offsets.Count > 0)
        {
            _callbacks.Enqueue(() => onCommitted(offsets));
        }
    }

    /// <summary>Runs the queued callbacks. An exception from a callback is the application's own and is passed on.</summary>
    public void CallBack()
    {
        while (_callbacks.TryDequeue(out Action? callback))
        {
            callback();
        }
    }

    /// <summary>Waits for the commits in flight, which must complete before an awaited commit starts.</summary>
    public Task DrainAsync(CancellationToken cancellation) => _last.WaitAsync(cancellation);

    /// <summary>
    /// Waits for the commits in flight until the token is cancelled. Those not done by then fail. No commit is still being sent when this returns.
    /// </summary>
    /// <returns>False if a commit was abandoned.</returns>
    public async Task<bool> EndAsync(CancellationToken cancellation)
    {
        await DrainAsync(cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (cancellation.IsCancellationRequested && !_last.IsCompleted)
        {
            await AbandonAsync().ConfigureAwait(false);
            return false;
        }

        return true;
    }

    public async ValueTask DisposeAsync()
    {
        await AbandonAsync().ConfigureAwait(false);
        _abandoning.Dispose();
    }

    /// <summary>Fails the commits in flight. None is still being sent when this returns.</summary>
    public async Task AbandonAsync()
    {
        await _abandoning.CancelAsync().ConfigureAwait(false);
        await _last.ConfigureAwait(false);
        _abandoning.Dispose();
        _abandoning = new();
    }

    private async Task CommitAfterAsync(
        Task before,
        IReadOnlyDictionary<TopicPartition, OffsetAndMetadata> offsets,
        MemberIdentity begun,
        Func<MemberIdentity> member,
        Action<IReadOnlyDictionary<TopicPartition, OffsetAndMetadata>, KafkaException?> callback,
        bool waitsForTopics,
        bool isFirst,
        CancellationToken abandoned)
    {
        await new InlineAwait(before);
        KafkaException? failure = null;
        using var bound = new CancellationTokenSource(TimeSpan.FromMilliseconds(options.RequestTimeoutMs), options.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(bound.Token, abandoned);
        try
        {
            if (isFirst)
            {
                offsets = await WithoutCommittedAsync(offsets, member, either.Token).ConfigureAwait(false);
            }

            await new InlineAwait(committed.CommitAsync(offsets, begun, member, either.Token, waitsForTopics, isFirst));
        }
        catch (KafkaException e)
        {
            failure = e;
        }
        catch (OperationCanceledException e)
        {
            failure = new KafkaException(ErrorCode.RequestTimedOut, "The offsets were not committed in time.", e);
        }
        catch (Exception e)
        {
            // Later commits, and the closing of the consumer, wait for this task, so it must not fault.
            failure = new KafkaException(ErrorCode.UnknownServerError, $"The offsets were not committed: {e.Message}", e);
        }

        _callbacks.Enqueue(() =>
        {
            if (failure is null && offsets.Count > 0)
            {
                onCommitted?.Invoke(offsets);
            }

            callback(offsets, failure);
        });
        Interlocked.Increment(ref _finished);
        poll.Signal();
    }

    /// <summary>An equal offset is committed again, because a start that only the coordinator has recorded may be withdrawn.</summary>
    private async Task<Dictionary<TopicPartition, OffsetAndMetadata>> WithoutCommittedAsync(
        IReadOnlyDictionary<TopicPartition, OffsetAndMetadata> offsets, Func<MemberIdentity> member, CancellationToken cancellation)
    {
        var found = await committed.FetchAsync([.. offsets.Keys], member, cancellation).ConfigureAwait(false);
        return offsets
            .Where(pair => !found.TryGetValue(pair.Key, out var other) || (other.Offset == pair.Value.Offset && other.Metadata.Length == 0))
            .ToDictionary();
    }
}
