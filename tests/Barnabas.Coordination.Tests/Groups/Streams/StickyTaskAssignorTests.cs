using Barnabas.Coordination.Groups.Streams.Tasks;

namespace Barnabas.Coordination.Tests.Groups.Streams;

public sealed class StickyTaskAssignorTests
{
    [Fact]
    public void Few_tasks_are_spread_over_processes_and_not_over_the_threads_of_one()
    {
        var targets = Assign(["a1", "a2", "a3", "b1", "b2", "b3"], [], tasks: 1, standbys: 0);

        Assert.Equal(["a1", "b1"], targets.Where(static target => target.Value.Count > 0).Select(static target => target.Key));
    }

    [Fact]
    public void A_new_member_takes_only_its_share_and_nothing_else_moves()
    {
        var before = Assign(["a1", "b1", "c1"], [], tasks: 6, standbys: 1);
        var after = Assign(["a1", "b1", "c1", "d1"], before, tasks: 6, standbys: 1);

        Assert.All(before, member => Assert.Subset(Active(member.Value), Active(after[member.Key])));
        Assert.Equal([1, 2], Active(after["d1"]).CountBy(static task => task.Subtopology).Select(static tasks => tasks.Value).Order());
        Assert.All(Assign([.. after.Keys], after, tasks: 6, standbys: 1), member => Assert.True(member.Value.HasTasksOf(after[member.Key])));
    }

    [Fact]
    public void The_standby_takes_over_from_a_member_that_has_left()
    {
        var before = Assign(["a1", "b1", "c1"], [], tasks: 3, standbys: 1);
        var after = Assign(["a1", "b1"], before, tasks: 3, standbys: 1);

        TaskId stateful = Active(before["c1"]).Single(static task => task.Subtopology == "1");
        Assert.Contains(stateful, Active(after[before.Single(member => member.Value.Contains((stateful, TaskRole.Standby))).Key]));
    }

    [Fact(Timeout = 60_000)]
    public async Task Many_members_and_tasks_do_not_take_quadratic_time()
    {
        string[] members = [.. Enumerable.Range(0, 3000).Select(static n => $"{(char)('a' + (n % 3))}{n}")];

        var targets = await Task.Run(() => Assign(members, [], tasks: 15_000, standbys: 2), TestContext.Current.CancellationToken);

        Assert.All(targets.Values, static target => Assert.Equal(20, target.Count));
    }

    private static HashSet<TaskId> Active(TaskSet tasks) => [.. tasks.All.Where(static task => task.Role == TaskRole.Active).Select(static task => task.Task)];

    /// <summary>A member's first letter is its process. Subtopology 1 is stateful, and 0 is not.</summary>
    private static Dictionary<string, TaskSet> Assign(string[] members, Dictionary<string, TaskSet> last, int tasks, int standbys) => StickyTaskAssignor.Assign(
        members.Select(id => new TaskCandidate(id, id[..1], last.GetValueOrDefault(id, TaskSet.Empty), TaskSet.Empty, TaskOffsets.None.Offsets)),
        [("0", tasks, false), ("1", tasks, true)],
        standbys);
}
