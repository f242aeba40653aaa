using Barnabas.Simulation.Nodes;
using Barnabas.Simulation.Nodes.Queues;

namespace Barnabas.Broker.Tests.Simulation;

/// <summary>Share groups on whole nodes: docs/design/simulated-queues.md.</summary>
[Slow]
public sealed class SimulatedQueuesTests
{
    /// <summary>A mistake must be noticed within this many seeds. The first one usually does it.</summary>
    private const int SeedsToNotice = 10;

    /// <summary>About one seed in seven notices skipped holes, and every change of timing draws other runs.</summary>
    private const int SeedsToNoticeHoles = 40;

    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, Tier.Choose(1, 2, 30))];

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Queues_keep_their_promises(int seed)
    {
        Outcome outcome = QueueRun.Run(seed);

        Assert.True(outcome.Failure is null, $"{outcome}");
    }

    [Theory]
    [InlineData(nameof(QueueMistake.ReleasesOnRenew), nameof(QueueAnomaly.TwoHolders), 1)]
    [InlineData(nameof(QueueMistake.ForgetsBatches), nameof(QueueAnomaly.Returned), 1)]
    [InlineData(nameof(QueueMistake.SkipsHoles), nameof(QueueAnomaly.Skipped), 33)]
    [InlineData(nameof(QueueMistake.CountsTwice), nameof(QueueAnomaly.WrongCount), 1)]
    [InlineData(nameof(QueueMistake.IgnoresAcquireMode), nameof(QueueAnomaly.TooManyRecords), 1)]
    [InlineData(nameof(QueueMistake.IgnoresIsolation), nameof(QueueAnomaly.AbortedDelivery), 1)]
    [InlineData(nameof(QueueMistake.DropsDeadLetters), nameof(QueueAnomaly.MissingDeadLetter), 1)]
    [InlineData(nameof(QueueMistake.RejectsOnRelease), nameof(QueueAnomaly.WrongDeadLetter), 1)]
    [InlineData(nameof(QueueMistake.ForgetsProgress), nameof(QueueAnomaly.StuckLag), 1)]
    [InlineData(nameof(QueueMistake.DropsSilently), nameof(QueueAnomaly.SilentDrop), 1)]
    [InlineData(nameof(QueueMistake.GivesUpByDefault), nameof(QueueAnomaly.Skipped), 1)]
    public void A_mistake_is_noticed(string mistake, string anomaly, int knownSeed)
    {
        Tier.RequireAll();
        SeedSearch.Find(
            knownSeed,
            mistake == nameof(QueueMistake.SkipsHoles) ? SeedsToNoticeHoles : SeedsToNotice,
            seed => QueueRun.Run(seed, Enum.Parse<QueueMistake>(mistake)).Failure?.Contains($"{anomaly}:", StringComparison.Ordinal) == true);
    }
}
