using Barnabas.Simulation.Mirrors;

namespace Barnabas.Tools.Tests.Mirroring;

[Slow]
public sealed class MirrorSimulationTests(ITestOutputHelper output)
{
    /// <summary>Tried first. If a change of the commands makes a seed miss its mistake, the test searches and prints another.</summary>
    private static readonly Dictionary<Mistake, int> KnownSeeds = new()
    {
        [Mistake.ForgottenDifferences] = 17,
        [Mistake.NoOffsetsAge] = 21,
        [Mistake.NoRetention] = 4,
        [Mistake.NoReplicas] = 91,
        [Mistake.NoTrials] = 17,
        [Mistake.SameConnection] = 18,
        [Mistake.NoLeaderEpoch] = 341,
        [Mistake.SameIds] = 13,
        [Mistake.NoAbortedList] = 1,
        [Mistake.EndsBeforeGroups] = 14,
        [Mistake.NoExpectedEnd] = 1,
        [Mistake.ForgottenHolds] = 26,
        [Mistake.EternalTombstones] = 687,
        [Mistake.NoSync] = 1,
    };

    public static TheoryData<string> Mistakes() => [.. Enum.GetNames<Mistake>().Except([nameof(Mistake.None)])];

    [Fact]
    public void The_rules_hold_and_a_seed_repeats()
    {
        Assert.All(Enumerable.Range(1, Tier.Choose(20, 100, 2000)), static seed => Assert.Null(Run(seed, Mistake.None).Failure));
        Assert.Equal(Run(1, Mistake.None), Run(1, Mistake.None));
    }

    [Fact]
    public void A_failback_notices_a_tombstone_that_expires_by_the_other_clusters_delete_horizon() => Assert.Null(Run(513, Mistake.None).Failure);

    [Fact]
    public void A_compacted_source_that_was_cut_back_is_noticed_if_its_new_records_there_were_aborted() =>
        Assert.Null(Run(500508398, Mistake.None).Failure);

    [Fact]
    public void A_source_that_was_cut_back_and_compacted_since_is_noticed_by_its_keys() => Assert.Null(Run(232, Mistake.None).Failure);

    [Theory]
    [MemberData(nameof(Mistakes))]
    public void A_deliberate_mistake_is_found(string name)
    {
        var mistake = Enum.Parse<Mistake>(name);
        var (seed, failure) = Enumerable.Range(1, 1000).Prepend(KnownSeeds.GetValueOrDefault(mistake, 1))
            .Select(seed => (seed, Run(seed, mistake).Failure)).FirstOrDefault(static run => run.Failure is not null);
        output.WriteLine($"[Mistake.{mistake}] = {seed}, {failure}");
        Assert.NotNull(failure);
        Assert.Null(Run(seed, Mistake.None).Failure);
    }

    private static (long Calls, string? Failure) Run(int seed, Mistake mistake) => Scenario.Run(seed, mistake, TextWriter.Null);
}
