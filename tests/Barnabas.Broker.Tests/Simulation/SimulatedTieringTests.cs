using Barnabas.Simulation.Nodes;
using Barnabas.Simulation.Nodes.Tiering;

namespace Barnabas.Broker.Tests.Simulation;

/// <summary>Tiered topics on whole nodes: docs/design/simulated-nodes.md.</summary>
[Slow]
public sealed class SimulatedTieringTests
{
    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, Tier.Choose(2, 3, 40))];

    public static TheoryData<int> AgeingSeeds => [.. Enumerable.Range(1, Tier.Choose(1, 1, 12))];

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

    [Theory]
    [MemberData(nameof(AgeingSeeds))]
    public async Task A_backup_of_five_weeks_uploads_its_records_twice_and_restores_every_point(int seed)
    {
        var run = new AgeingRun(seed);

        Assert.Null(await run.RunAsync());

        // Only the pack in which a log's new start lies is uploaded once more.
        TestContext.Current.TestOutputHelper?.WriteLine($"{run.MeanUploads:0.00} uploads a record, and {run.OftenUploaded:P1} more than two.");
        Assert.InRange(run.MeanUploads, 1, 2.02);
        Assert.InRange(run.OftenUploaded, 0, 0.03);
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
