using System.Runtime.InteropServices;

namespace Barnabas.Coordination.Groups.Streams.Tasks;

/// <summary>
/// The assignor <c>sticky</c>. The members' numbers of active tasks differ by at most one. Within that limit a task stays with its owner, or else goes to the
/// process with the best copy of its state. Standbys are placed likewise, each in a process that does not have the task yet. Lives for one assignment.
/// </summary>
internal sealed class StickyTaskAssignor
{
    public const string Name = "sticky";

    private readonly List<Member> _members = [];
    private readonly List<Process> _processes = [];

    /// <summary>The members with a claim to each task, best first.</summary>
    private readonly Dictionary<TaskId, List<Claim>> _claims = [];

    private StickyTaskAssignor(IEnumerable<TaskCandidate> candidates)
    {
        foreach (var threads in candidates.OrderBy(static member => member.MemberId, StringComparer.Ordinal).GroupBy(static member => member.ProcessId))
        {
            Process process = new(_processes.Count);
            _processes.Add(process);
            foreach (TaskCandidate candidate in threads)
            {
                Member member = new(candidate.MemberId, process, process.Members.Count);
                process.Members.Add(member);
                _members.Add(member);
                AddClaims(member, candidate);
            }
        }

        foreach (List<Claim> claims in _claims.Values)
        {
            claims.Sort(static (a, b) =>
                (a.Kind, b.Offset, a.Member.Process.Index, a.Member.Index).CompareTo((b.Kind, a.Offset, b.Member.Process.Index, b.Member.Index)));
        }
    }

    private enum ClaimKind
    {
        Owner,
        NextOwner,
        Copy,
        NextCopy,
        LocalState,
    }

    /// <summary>Returns the target assignment of every member.</summary>
    public static Dictionary<string, TaskSet> Assign(
        IEnumerable<TaskCandidate> members, IReadOnlyList<(string Id, int Tasks, bool IsStateful)> subtopologies, int standbyReplicas)
    {
        StickyTaskAssignor assignor = new(members);
        if (assignor._members.Count > 0)
        {
            List<TaskId> all = TasksOf(subtopologies);
            assignor.AssignActive(all);
            int replicas = Math.Min(standbyReplicas, assignor._processes.Count - 1);
            if (replicas > 0)
            {
                assignor.AssignStandbys(TasksOf(subtopologies.Where(static subtopology => subtopology.IsStateful)), replicas, all.Count);
            }
        }

        return assignor._members.ToDictionary(static member => member.Id, static member => TaskSet.Of(member.Tasks), StringComparer.Ordinal);
    }

    private static List<TaskId> TasksOf(IEnumerable<(string Id, int Tasks, bool IsStateful)> subtopologies) =>
        [.. subtopologies.SelectMany(static subtopology => Enumerable.Range(0, subtopology.Tasks).Select(partition => new TaskId(subtopology.Id, partition)))];

    private void AddClaims(Member member, TaskCandidate candidate)
    {
        foreach (var (task, role) in candidate.Assigned.All)
        {
            Add(task, role == TaskRole.Active ? ClaimKind.Owner : ClaimKind.Copy);
        }

        foreach (var (task, role) in candidate.Target.All.Where(task => !candidate.Assigned.Contains(task)))
        {
            Add(task, role == TaskRole.Active ? ClaimKind.NextOwner : ClaimKind.NextCopy);
        }

        foreach (TaskId task in candidate.Offsets.Keys)
        {
            Add(task, ClaimKind.LocalState);
        }

        void Add(TaskId task, ClaimKind kind) =>
            (CollectionsMarshal.GetValueRefOrAddDefault(_claims, task, out _) ??= []).Add(new(kind, candidate.Offsets.GetValueOrDefault(task), member));
    }

    private void AssignActive(List<TaskId> tasks)
    {
        var (share, extra) = Math.DivRem(tasks.Count, _members.Count);
        HashSet<TaskId> placed = [];

        // By partition, and with the subtopologies taking turns to be last, so that members with too many tasks lose some of each.
        TaskId[] byPartition =
        [
            .. tasks.GroupBy(static task => task.Partition)
                .SelectMany(static same => same.Skip(same.Key % same.Count()).Concat(same.Take(same.Key % same.Count()))),
        ];
        foreach (ClaimKind weakest in (ClaimKind[])[ClaimKind.Owner, ClaimKind.NextOwner, ClaimKind.LocalState])
        {
            foreach (TaskId task in byPartition.Where(task => !placed.Contains(task)))
            {
                if (Claimants(task, weakest).FirstOrDefault(member => member.Tasks.Count < share + Math.Sign(extra)) is { } member)
                {
                    extra -= member.Tasks.Count == share ? 1 : 0;
                    member.Take(task, TaskRole.Active);
                    placed.Add(task);
                }
            }
        }

        // In the order of subtopologies, and in turns among the processes, so that each gets a similar mix of work.
        PriorityQueue<Member, (int, double, int)> byLoad = new(_members.Select(static member => (member, member.Turn)));
        foreach (TaskId task in tasks.Where(task => !placed.Contains(task)))
        {
            Member member = byLoad.Dequeue();
            member.Take(task, TaskRole.Active);
            byLoad.Enqueue(member, member.Turn);
        }
    }

    private void AssignStandbys(List<TaskId> tasks, int replicas, int activeTasks)
    {
        long share = (activeTasks + ((long)tasks.Count * replicas) + _members.Count - 1) / _members.Count;
        Dictionary<TaskId, int> missing = [];
        foreach (TaskId task in tasks.OrderByDescending(static task => task.Partition))
        {
            missing[task] = replicas;
            foreach (Member member in Claimants(task, ClaimKind.LocalState))
            {
                if (missing[task] > 0 && member.Tasks.Count < share && !member.Process.Tasks.Contains(task))
                {
                    member.Take(task, TaskRole.Standby);
                    missing[task]--;
                }
            }
        }

        PriorityQueue<Process, (double, int)> byLoad = new(_processes.Select(static process => (process, process.Turn)));
        List<Process> visited = [];
        foreach (TaskId task in tasks)
        {
            for (int left = missing[task]; left > 0;)
            {
                Process process = byLoad.Dequeue();
                visited.Add(process);
                if (!process.Tasks.Contains(task))
                {
                    process.Members.Min!.Take(task, TaskRole.Standby);
                    left--;
                }
            }

            visited.ForEach(process => byLoad.Enqueue(process, process.Turn));
            visited.Clear();
        }
    }

    /// <summary>
    /// The members with a claim to a task. Once weak claims count, each is followed by the least busy thread of its process, which shares its state directory.
    /// </summary>
    private IEnumerable<Member> Claimants(TaskId task, ClaimKind weakest)
    {
        foreach (Claim claim in _claims.GetValueOrDefault(task)?.TakeWhile(claim => claim.Kind <= weakest) ?? [])
        {
            yield return claim.Member;
            if (weakest == ClaimKind.LocalState)
            {
                yield return claim.Member.Process.Members.Min!;
            }
        }
    }

    private readonly record struct Claim(ClaimKind Kind, long Offset, Member Member);

    private sealed class Process(int index)
    {
        private static readonly Comparer<Member> ByLoad =
            Comparer<Member>.Create(static (a, b) => (a.Tasks.Count, a.Index).CompareTo((b.Tasks.Count, b.Index)));

        public int Index => index;

        public SortedSet<Member> Members { get; } = new(ByLoad);

        public HashSet<TaskId> Tasks { get; } = [];

        public (double, int) Turn => ((double)Tasks.Count / Members.Count, index);
    }

    private sealed class Member(string id, Process process, int index)
    {
        public string Id => id;

        public Process Process => process;

        /// <summary>The member's place within its process.</summary>
        public int Index => index;

        public List<(TaskId Task, TaskRole Role)> Tasks { get; } = [];

        public (int, double, int) Turn => (Tasks.Count, (double)index / process.Members.Count, process.Index);

        public void Take(TaskId task, TaskRole role)
        {
            process.Members.Remove(this);
            Tasks.Add((task, role));
            process.Members.Add(this);
            process.Tasks.Add(task);
        }
    }
}
