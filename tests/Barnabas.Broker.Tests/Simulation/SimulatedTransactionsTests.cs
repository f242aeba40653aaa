using System.Diagnostics;
using Barnabas.Simulation.Nodes.Transactions;

namespace Barnabas.Broker.Tests.Simulation;

/// <summary>Transactions of old and new clients on whole nodes: docs/design/simulated-transactions.md.</summary>
public sealed class SimulatedTransactionsTests
{
    /// <summary>A mistake must be noticed within this many seeds. The first one usually does it.</summary>
    private const int SeedsToNotice = 10;

    [Theory]
    [InlineData(101)]
    [InlineData(197)]
    public void Transactions_keep_their_promises(int seed) => Assert.Null(TransactionRun.Run(seed).Failure);

    /// <summary>Two processes hash strings differently, which a run must not depend on.</summary>
    [Fact]
    public async Task A_seed_does_the_same_in_every_process()
    {
        string simulator = Path.Combine(AppContext.BaseDirectory, "Barnabas.Simulation.Nodes.dll");
        using var process = Process.Start(new ProcessStartInfo("dotnet", ["exec", simulator, "transactions", "--seeds", "1"]) { RedirectStandardOutput = true })!;
        var outcome = TransactionRun.Run(1);
        Assert.Null(outcome.Failure);
        Assert.Equal(outcome.ToString(), await process.StandardOutput.ReadLineAsync());
    }

    [Theory]
    [InlineData(nameof(Mistake.ForgetsAborted), nameof(Anomaly.AbortedRead))]
    [InlineData(nameof(Mistake.FlipsMarkers), nameof(Anomaly.TornTransaction))]
    [InlineData(nameof(Mistake.AbortsCommits), nameof(Anomaly.LostCommit))]
    [InlineData(nameof(Mistake.RepeatsMarkers), nameof(Anomaly.DoubledMarker))]
    [InlineData(nameof(Mistake.DropsMarkers), nameof(Anomaly.StuckStableOffset))]
    [InlineData(nameof(Mistake.SkipsVerification), nameof(Anomaly.StuckStableOffset))]
    [InlineData(nameof(Mistake.IgnoresEpochOfEnd), nameof(Anomaly.LateEnd))]
    [InlineData(nameof(Mistake.IgnoresRequireStable), nameof(Anomaly.StaleOffset))]
    [InlineData(nameof(Mistake.IgnoresEpochOfMember), nameof(Anomaly.OverwrittenOffset))]
    public void A_mistake_is_noticed(string mistake, string anomaly) => Assert.Contains(
        Enumerable.Range(1, SeedsToNotice), seed => TransactionRun.Run(seed, Enum.Parse<Mistake>(mistake)).Failure?.Contains($"{anomaly}:", StringComparison.Ordinal) == true);
}
