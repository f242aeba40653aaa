using Barnabas.Simulation.Nodes;
using Barnabas.Simulation.Nodes.Transactions;

namespace Barnabas.Broker.Tests.Simulation;

/// <summary>Transactions of old and new clients on whole nodes: docs/design/simulated-transactions.md.</summary>
[Slow]
public sealed class SimulatedTransactionsTests
{
    /// <summary>A mistake must be noticed within this many seeds. The first one usually does it.</summary>
    private const int SeedsToNotice = 10;

    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, Tier.Choose(1, 2, 30))];

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Transactions_keep_their_promises(int seed)
    {
        Outcome outcome = TransactionRun.Run(seed);

        Assert.True(outcome.Failure is null, $"{outcome}");
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Flushed_transactions_and_offsets_survive_power_failures_of_all_nodes(int seed)
    {
        var flushing = new FeatureDraw(With: Features.Crashes | Features.ConsumerGroups, Without: Features.UnflushedRecords | Features.KillsWithoutFlush);

        Outcome outcome = TransactionRun.Run(seed, draw: flushing);

        Assert.True(outcome.Failure is null, $"{outcome}");
    }

    [Fact]
    public void A_power_failure_without_flushes_is_noticed()
    {
        Tier.RequireAll();
        SeedSearch.Find(knownSeed: 1, SeedsToNotice, static seed => TransactionRun.Run(seed, Mistake.SkipsFlushes).Failure is not null);
    }

    [Theory]
    [InlineData(nameof(Mistake.ForgetsAborted), nameof(Anomaly.AbortedRead), 1)]
    [InlineData(nameof(Mistake.FlipsMarkers), nameof(Anomaly.TornTransaction), 1)]
    [InlineData(nameof(Mistake.AbortsCommits), nameof(Anomaly.LostCommit), 1)]
    [InlineData(nameof(Mistake.RepeatsMarkers), nameof(Anomaly.DoubledMarker), 2)]
    [InlineData(nameof(Mistake.DropsMarkers), nameof(Anomaly.StuckStableOffset), 1)]
    [InlineData(nameof(Mistake.SkipsVerification), nameof(Anomaly.StuckStableOffset), 2)]
    [InlineData(nameof(Mistake.IgnoresEpochOfEnd), nameof(Anomaly.LateEnd), 1)]
    [InlineData(nameof(Mistake.IgnoresRequireStable), nameof(Anomaly.StaleOffset), 2)]
    [InlineData(nameof(Mistake.IgnoresEpochOfMember), nameof(Anomaly.OverwrittenOffset), 1)]
    public void A_mistake_is_noticed(string mistake, string anomaly, int knownSeed)
    {
        Tier.RequireAll();
        SeedSearch.Find(
            knownSeed,
            SeedsToNotice,
            seed => TransactionRun.Run(seed, Enum.Parse<Mistake>(mistake)).Failure?.Contains($"{anomaly}:", StringComparison.Ordinal) == true);
    }
}
