using Barnabas.Simulation.Mirrors;

namespace Barnabas.Tools.Tests.Mirroring;

[Slow]
public sealed class MirrorSimulationTests
{
    private static readonly Dictionary<Mistake, int> KnownSeeds = new()
    {
        [Mistake.ForgottenDifferences] = 17,
        [Mistake.NoOffsetsAge] = 37,
        [Mistake.NoRetention] = 7,
        [Mistake.NoReplicas] = 17,
        [Mistake.NoTrials] = 3,
        [Mistake.SameConnection] = 18,
        [Mistake.NoLeaderEpoch] = 127,
        [Mistake.SameIds] = 13,
        [Mistake.NoAbortedList] = 1,
        [Mistake.EndsBeforeGroups] = 14,
        [Mistake.NoExpectedEnd] = 1,
        [Mistake.ForgottenHolds] = 66,
        [Mistake.EternalTombstones] = 518,
        [Mistake.NoSync] = 5,
    };

    public static TheoryData<string> Mistakes() => [.. Enum.GetNames<Mistake>().Except([nameof(Mistake.None)])];

    [Fact]
    public void The_rules_hold_and_a_seed_repeats()
    {
        Assert.All(Enumerable.Range(1, Tier.Choose(20, 100, 2000)), static seed => Assert.Null(Run(seed, Mistake.None).Failure));
        Assert.Equal(Run(1, Mistake.None), Run(1, Mistake.None));
    }

    [Theory]
    [MemberData(nameof(Mistakes))]
    public void A_deliberate_mistake_is_found(string name)
    {
        var mistake = Enum.Parse<Mistake>(name);
        int found = SeedSearch.Find(KnownSeeds.GetValueOrDefault(mistake, 1), 1000, seed => Run(seed, mistake).Failure is not null);
        Assert.Null(Run(found, Mistake.None).Failure);
    }

    private static (long Calls, string? Failure) Run(int seed, Mistake mistake) => Scenario.Run(seed, mistake, TextWriter.Null);
}
