using Barnabas.Client.Consuming.Groups;
using Barnabas.Client.Consuming.Positions;

namespace Barnabas.Client.Consuming;

/// <summary>
/// Hands partitions over in the order that keeps two members from reading the same record: commit the offsets of the revoked partitions, call the listener,
/// stop reading them, and only then let the group assign them to another member. For the application's thread.
/// </summary>
internal sealed class PartitionHandover(ConsumerOptions options, AssignmentControl assignment, AutoCommit autoCommit, BackgroundCommits commits, GroupParticipation group, ConcurrentUseGuard user)
{
    /// <summary>Applies a rebalance. Commits the offsets of revoked partitions first.</summary>
    public async Task TakeOverAsync(Rebalance rebalance, CancellationToken cancellation)
    {
        if (rebalance.Revoked.Count > 0)
        {
            // Give up on commits that take longer: they would arrive when another member already has the partitions.
            using var bound = new CancellationTokenSource(TimeSpan.FromMilliseconds(options.RequestTimeoutMs), options.Time);
            autoCommit.Begin();
            await commits.EndAsync(bound.Token).WaitAsync(cancellation).ConfigureAwait(false);
        }

        using ConcurrentUseGuard.Pause callbacks = user.LetIn();
        await group.TakeOverAsync(
            rebalance,
            change => assignment.Replace([.. assignment.Partitions.Except(change.Revoked).Except(change.Lost).Union(change.Assigned ?? [])])).ConfigureAwait(false);
    }

    /// <summary>Gives up all partitions and leaves the group. Waits for commits in flight first, but does not start one: that is up to the caller.</summary>
    public async Task LeaveAsync(GroupMembershipOperation operation, string reason, CancellationToken cancellation)
    {
        try
        {
            if (group.IsActive)
            {
                using ConcurrentUseGuard.Pause callbacks = user.LetIn();
                await group.NotifyLeavingAsync(assignment.Partitions).ConfigureAwait(false);
            }
        }
        finally
        {
            assignment.Clear();
            await commits.EndAsync(cancellation).ConfigureAwait(false);
            await group.LeaveAsync(operation, reason, cancellation).ConfigureAwait(false);
        }
    }
}
