using Barnabas.Client.Clusters;
using Barnabas.Client.Consuming.Groups;
using Barnabas.Client.Consuming.Positions;

namespace Barnabas.Client.Consuming;

/// <summary>
/// The work of each poll before it returns records: runs callbacks, commits, applies rebalances and throws pending errors. Then it waits until there are
/// records or more such work. For the application's thread.
/// </summary>
internal sealed class PollCycle(
    ConsumerOptions options,
    ConcurrentUseGuard user,
    CallInterrupts wakeups,
    LoopSignal poll,
    GroupParticipation group,
    PartitionHandover handover,
    AssignmentControl assignment,
    AutoCommit autoCommit,
    FirstCommits firstCommits,
    TopicErrors topicErrors,
    Action callBack,
    Action throwFailure)
{
    /// <summary>Milliseconds until offsets have to be committed, or the group has to see another poll.</summary>
    private long DueInMs =>
        group.IsActive ? Math.Max(1, Math.Min(Math.Min(CommitDueInMs, handover.DueInMs), options.MaxPollIntervalMs / 3)) : autoCommit.DueInMs;

    private long CommitDueInMs => handover.IsWaiting ? autoCommit.DueInMs : Math.Min(autoCommit.DueInMs, firstCommits.DueInMs);

    /// <summary>Whether a cycle has to run before the next record may be returned.</summary>
    public bool IsDue => poll.IsSignalled || handover.IsWaiting;

    /// <summary>Repeats the cycle until there is something to return, or returns null after the timeout.</summary>
    /// <param name="read">Returns fetched records; null if there are none.</param>
    /// <param name="timeout">May be <see cref="Timeout.InfiniteTimeSpan"/>.</param>
    /// <param name="cancellation">Ends the wait. The caller must signal the poll when it is cancelled.</param>
    /// <exception cref="InvalidOperationException">The consumer has neither a subscription nor assigned partitions.</exception>
    public async ValueTask<T?> RunAsync<T>(Func<T?> read, TimeSpan timeout, CancellationToken cancellation)
        where T : class
    {
        if (!group.IsActive && assignment.IsEmpty)
        {
            throw new InvalidOperationException("The consumer reads nothing: subscribe to topics, or assign partitions, before polling.");
        }

        long start = options.Time.GetTimestamp();
        while (true)
        {
            poll.Take();
            user.ThrowIfClosing();
            wakeups.ThrowIfSet();
            cancellation.ThrowIfCancellationRequested();
            callBack();
            autoCommit.BeginIfDue();
            if (group.IsActive && await group.OnPollAsync().ConfigureAwait(false) is { } rebalance)
            {
                await handover.AdvanceAsync(rebalance).ConfigureAwait(false);
            }

            if (!handover.IsWaiting)
            {
                assignment.Ask();
                firstCommits.OnPoll();
                topicErrors.ThrowIfAny();
                throwFailure();
                if (read() is { } some)
                {
                    return some;
                }
            }

            TimeSpan left = timeout == Timeout.InfiniteTimeSpan ? TimeSpan.MaxValue : timeout - options.Time.GetElapsedTime(start);
            if (left <= TimeSpan.Zero)
            {
                return null;
            }

            await poll.WaitAsync(Math.Min(Math.Max(1, (long)left.TotalMilliseconds), DueInMs)).ConfigureAwait(false);
        }
    }

    /// <summary>Schedules a signal to the poll for when the next cycle is due, for a loop that is still working through fetched records.</summary>
    /// <param name="longestMs">The signal comes after this many milliseconds at the latest.</param>
    public void Schedule(long longestMs) => poll.SignalAfter(Math.Min(DueInMs, longestMs));
}
