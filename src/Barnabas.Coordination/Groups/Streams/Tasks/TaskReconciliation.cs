namespace Barnabas.Coordination.Groups.Streams.Tasks;

/// <summary>
/// Moves a member one step towards its target assignment. It gives up tasks first, in its old epoch, and gets a new task only when no other member is in
/// the way. Stateless.
/// </summary>
internal static class TaskReconciliation
{
    /// <param name="member">The member as it is.</param>
    /// <param name="targetEpoch">The epoch of the target assignment.</param>
    /// <param name="target">The member's part of it.</param>
    /// <param name="owned">The tasks that the member reports to hold, or null if it does not report any.</param>
    /// <param name="isTaken">Whether another member must give up a task before this one may have it in a role.</param>
    /// <returns>The same object if nothing changes.</returns>
    public static StreamsMember Next(StreamsMember member, int targetEpoch, TaskSet target, TaskSet? owned, Func<TaskId, TaskRole, bool> isTaken)
    {
        bool wasRevoking = member.State == StreamsMemberState.UnrevokedTasks;
        if (member.IsReconciledTo(targetEpoch) || (wasRevoking && MayHold(owned, member.PendingRevocation)))
        {
            return member;
        }

        Dictionary<(TaskId Task, TaskRole Role), int> next = [];
        HashSet<(TaskId Task, TaskRole Role)> incoming = [];
        bool waits = false;
        foreach (var wanted in target.All)
        {
            if (member.Assigned.Contains(wanted))
            {
                next[wanted] = member.Assigned.EpochOf(wanted.Task) ?? 0;
            }
            else if (isTaken(wanted.Task, wanted.Role))
            {
                waits = true;
            }
            else
            {
                incoming.Add(wanted);
            }
        }

        TaskSet revoked = ChangeRoles(member.Assigned, target, incoming, next);
        if (revoked.Count > 0 && MayHold(owned, revoked))
        {
            return Move(member, wasRevoking ? member.Epoch + 1 : member.Epoch, StreamsMemberState.UnrevokedTasks, new(next), revoked);
        }

        foreach (var (task, role) in incoming)
        {
            next.Remove((task, TaskRole.Standby));
            next.Remove((task, TaskRole.Warmup));
            next[(task, role)] = role == TaskRole.Active ? targetEpoch : 0;
        }

        return Move(member, targetEpoch, waits ? StreamsMemberState.UnreleasedTasks : StreamsMemberState.Stable, new(next), TaskSet.Empty);
    }

    /// <summary>
    /// Handles the tasks that the target does not have in their present role, and returns those to revoke. A task that only changes its role never
    /// leaves the member's assignment, because the client would close it and lose an in-memory store.
    /// </summary>
    private static TaskSet ChangeRoles(
        TaskSet assigned, TaskSet target, HashSet<(TaskId Task, TaskRole Role)> incoming, Dictionary<(TaskId Task, TaskRole Role), int> next)
    {
        Dictionary<(TaskId Task, TaskRole Role), int> revoked = [];
        foreach (var (task, role) in assigned.All.Where(held => !target.Contains(held)))
        {
            if (target.Contains((task, TaskRole.Active)))
            {
                next[(task, role)] = 0;
                continue;
            }

            var copy = (task, role == TaskRole.Standby ? TaskRole.Warmup : TaskRole.Standby);
            bool staysAsCopy = incoming.Remove(copy);
            if (staysAsCopy)
            {
                next[copy] = 0;
            }

            // The next owner of an active task must wait until this member has confirmed that it stopped.
            if (!staysAsCopy || role == TaskRole.Active)
            {
                revoked[(task, role)] = assigned.EpochOf(task) ?? 0;
            }
        }

        return new(revoked);
    }

    private static bool MayHold(TaskSet? owned, TaskSet tasks) => owned is null || owned.Overlaps(tasks);

    private static StreamsMember Move(StreamsMember member, int epoch, StreamsMemberState state, TaskSet assigned, TaskSet revoked) =>
        epoch == member.Epoch && state == member.State && assigned.HasTasksOf(member.Assigned) && revoked.HasTasksOf(member.PendingRevocation)
            ? member
            : member with { Epoch = epoch, PreviousEpoch = member.Epoch, State = state, Assigned = assigned, PendingRevocation = revoked };
}
