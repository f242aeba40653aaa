using Barnabas.Simulation.Nodes;
using Barnabas.Simulation.Nodes.Tiering;

namespace Barnabas.Broker.Tests.Simulation;

/// <summary>Tiered topics on whole nodes: docs/design/simulated-nodes.md.</summary>
[Slow]
public sealed class SimulatedTieringTests
{
    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, Tier.Choose(2, 3, 40))];

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Tiered_topics_keep_their_promises(int seed)
    {
        Outcome outcome = TieringRun.Run(seed);

        Assert.True(outcome.Failure is null, $"{outcome}");
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public void A_cluster_that_loses_all_disks_comes_back_consistent(int seed)
    {
        Outcome outcome = RestoreRun.Run(seed);

        Assert.True(outcome.Failure is null, $"{outcome}");
    }

    [Fact]
    public void Point_that_forgets_its_open_commits_is_noticed()
    {
        Tier.RequireAll();

        // These seeds stop within a commit, but its producer may not know yet that it has succeeded.
        int[] seeds = [1, 5, 9, 13];
        string? failure = seeds.Select(static seed => RestoreRun.Run(seed, TieringMistake.ForgottenCommits).Failure)
            .FirstOrDefault(static failure => failure is not null);

        Assert.Matches("LostCommit|TornTransaction", failure);
    }

    [Fact]
    public void Lost_object_is_noticed()
    {
        Tier.RequireAll();

        Assert.Contains("a reader still waits", TieringRun.Run(1, TieringMistake.ForgetfulStore).Failure, StringComparison.Ordinal);
    }
}
