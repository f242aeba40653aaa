using Barnabas.Coordination.Runtime;
using Barnabas.Coordination.Tests.Support;

namespace Barnabas.Coordination.Tests.Runtime;

public sealed class PendingCommitsTests
{
    [Fact]
    public void Overdue_decisions_are_dropped_unless_the_shard_waits_for_their_outcome()
    {
        Decision awaitsCommit = NewDecision();
        awaitsCommit.OnCommitted(_ => { });
        Decision mayBeLost = NewDecision();
        mayBeLost.Append(Ledger.Record("a"));
        mayBeLost.OnFailed((_, _) => { });
        Decision hasNothingToLose = NewDecision();
        hasNothingToLose.OnFailed((_, _) => { });
        Decision inTime = NewDecision();
        PendingCommits commits = new();
        foreach (var decision in (Decision[])[NewDecision(), awaitsCommit, NewDecision(), mayBeLost, hasNothingToLose])
        {
            commits.Add(endOffset: 1, deadlineMs: 100, decision);
        }

        commits.Add(endOffset: 1, deadlineMs: 200, inTime);

        Assert.Equal(5, commits.Overdue(100).Count);
        Assert.Empty(commits.Overdue(100));
        Assert.Equal((3, 200L), (commits.Count, commits.EarliestDeadlineMs));
        Assert.Null(commits.Take(0));
        Assert.Equal([awaitsCommit, mayBeLost, inTime, null], [commits.Take(1), commits.Take(1), commits.Take(1), commits.Take(1)]);
    }

    private static Decision NewDecision() => new(0, FakeTopicCatalog.Empty);
}
