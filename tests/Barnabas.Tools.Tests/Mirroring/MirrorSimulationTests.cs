using Barnabas.Simulation.Mirrors;

namespace Barnabas.Tools.Tests.Mirroring;

public sealed class MirrorSimulationTests
{
    public static TheoryData<string> Mistakes() => [.. Enum.GetNames<Mistake>().Except([nameof(Mistake.None)])];

    [Fact]
    public void The_rules_hold_and_a_seed_repeats()
    {
        Assert.All(Enumerable.Range(1, Tier.Choose(20, 100, 2000)), static seed => Assert.Null(Run(seed, Mistake.None).Failure));
        Assert.Equal(Run(1, Mistake.None), Run(1, Mistake.None));
    }

    [Theory]
    [MemberData(nameof(Mistakes))]
    public void A_deliberate_mistake_is_found(string mistake) =>
        Assert.Contains(Enumerable.Range(1, 300), seed => Run(seed, Enum.Parse<Mistake>(mistake)).Failure is not null);

    private static (long Calls, string? Failure) Run(int seed, Mistake mistake) => Scenario.Run(seed, mistake, TextWriter.Null);
}
