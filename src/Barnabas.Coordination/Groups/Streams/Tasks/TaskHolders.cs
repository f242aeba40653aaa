using System.Runtime.InteropServices;

namespace Barnabas.Coordination.Groups.Streams.Tasks;

/// <summary>
/// The members that hold each task, including those that have yet to give it up. While a compacted log is loading, a task may have several active holders.
/// Owned by the shard's loop.
/// </summary>
internal sealed class TaskHolders
{
    private readonly Dictionary<TaskId, List<Holder>> _holders = [];

    public void Add(StreamsMember member)
    {
        foreach (var (task, role) in member.Assigned.All.Concat(member.PendingRevocation.All))
        {
            (CollectionsMarshal.GetValueRefOrAddDefault(_holders, task, out _) ??= new(1)).Add(new(member.Id, member.ProcessId, role));
        }
    }

    public void Remove(StreamsMember member)
    {
        foreach (var (task, role) in member.Assigned.All.Concat(member.PendingRevocation.All))
        {
            List<Holder> holders = _holders[task];
            holders.Remove(new(member.Id, member.ProcessId, role));
            if (holders.Count == 0)
            {
                _holders.Remove(task);
            }
        }
    }

    /// <summary>
    /// Whether another member must give up the task first. A task is active only once. It also exists only once in a process, whatever its role, because the
    /// threads of a process share a state directory.
    /// </summary>
    public bool IsTaken(TaskId task, TaskRole role, string memberId, string processId) =>
        _holders.TryGetValue(task, out List<Holder>? holders)
        && holders.Exists(other => other.MemberId != memberId && (other.ProcessId == processId || (role == TaskRole.Active && other.Role == TaskRole.Active)));

    private readonly record struct Holder(string MemberId, string ProcessId, TaskRole Role);
}
