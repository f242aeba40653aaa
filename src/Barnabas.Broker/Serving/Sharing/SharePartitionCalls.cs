using Barnabas.Broker.Sharing.DeadLetters;
using Barnabas.Coordination.ShareState;
using Barnabas.Coordination.Sharing;
using Barnabas.Metadata.Control;
using Barnabas.Protocol.Errors;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Sharing;

/// <summary>
/// Makes the calls of a <see cref="SharePartitionLeader"/> to the share coordinator and the writer of dead letters, and reports their outcomes to it. A call
/// may end on the calling thread, so no lock may be held. Stateless.
/// </summary>
internal sealed class SharePartitionCalls(SharePartitionLeader leader, SharingContext context)
{
    public void Load(int leaderEpoch) => Start("loading share state", () => LoadAsync(leaderEpoch));

    /// <summary>Finds out whether the stored state is still the one that was loaded.</summary>
    public void Verify(int stateEpoch, int leaderEpoch) => Start("verifying share state", () => VerifyAsync(stateEpoch, leaderEpoch));

    public void Write(ShareStateWrite write, List<TaskCompletionSource<ApiError>>? waiting) =>
        Start("writing share state", () => WriteAsync(write, waiting));

    public void WriteDeadLetters(RecordRange range) => Start("writing dead letters", () => WriteDeadLettersAsync(range));

    private async Task LoadAsync(int leaderEpoch)
    {
        var stored = await ShareStateLoading.LoadAsync(leader.Key, leader.Partition, leaderEpoch, context).ConfigureAwait(false);
        if (stored.Error == ErrorCode.None)
        {
            leader.OnLoaded(stored);
            return;
        }

        // Any client can name a group that has no state, again and again.
        var level = ShareErrors.IsTransient(stored.Error) ? LogLevel.Warning : LogLevel.Debug;
        context.Logger.ShareStateNotLoaded(level, leader.Key.GroupId, leader.Partition.Id, stored.Error, stored.Message);
        leader.Close(ShareErrors.OfLoad(stored));
    }

    private async Task VerifyAsync(int stateEpoch, int leaderEpoch)
    {
        var stored = await context.Store.ReadAsync(leader.Key, leaderEpoch).ConfigureAwait(false);

        // Without an answer the state stays, because a new load could miss a write in flight. If it is outdated, the next write is fenced.
        leader.OnVerified(stored.Error == ErrorCode.None ? stored.StateEpoch == stateEpoch && stored.StartOffset >= 0 : ShareErrors.IsTransient(stored.Error));
    }

    private async Task WriteAsync(ShareStateWrite write, List<TaskCompletionSource<ApiError>>? waiting)
    {
        var outcome = ShareErrors.Of(ErrorCode.UnknownServerError);
        bool yields;
        try
        {
            var writing = context.Store.WriteAsync(leader.Key, write);
            bool endedAtOnce = writing.IsCompleted;
            var result = await writing.ConfigureAwait(false);
            outcome = ShareErrors.OfWrite(result);
            var (isFirstFailure, hasMore) = leader.OnWritten(result.Error == ErrorCode.None);
            if (isFirstFailure)
            {
                context.Logger.ShareStateNotWritten(leader.Key.GroupId, leader.Partition.Id, result.Error, result.Message);
            }

            if (!ShareErrors.IsTransient(result.Error) && result.Error != ErrorCode.None)
            {
                leader.Close(outcome);
            }

            // A coordinator on this broker may commit within the call. The request that began this write must not carry out the next ones too.
            yields = endedAtOnce && hasMore;
            if (!yields)
            {
                leader.Proceed();
            }
        }
        finally
        {
            waiting?.ForEach(acknowledgement => acknowledgement.SetResult(outcome));
        }

        if (yields)
        {
            leader.ReviewSoon();
        }
    }

    private async Task WriteDeadLettersAsync(RecordRange range)
    {
        // An attempt may end at once, and the next must not deepen the stack.
        await context.Threads.Yield().ConfigureAwait(false);
        bool hasTopic = context.DeadLetters.IsEnabledFor(leader.Key.GroupId);
        if (!hasTopic)
        {
            context.Dropped.Report(leader.Key.GroupId);
        }

        var reason = range.IsRejected ? DeadLetterReason.Rejected : DeadLetterReason.DeliveryLimitReached;
        var writing = context.DeadLetters.WriteAsync(new(leader.Key, range.First, range.Last, range.DeliveryCount, reason));
        var outcome = await context.Calls.UntilStopping(writing).ConfigureAwait(false);
        long next = Math.Clamp(outcome.NextOffset, range.First, range.Last + 1);
        leader.OnDeadLettersEnded(range.First, next - 1, hasTopic ? next - range.First : 0, outcome.Failure);
    }

    private void Start(string name, Func<Task> call) => context.Calls.Start(name, () => WatchAsync(call()));

    private async Task WatchAsync(Task work)
    {
        try
        {
            await work.ConfigureAwait(false);
        }
        catch (Exception failure) when (!context.Calls.IsStop(failure))
        {
            leader.Fail(failure);
        }
    }
}
