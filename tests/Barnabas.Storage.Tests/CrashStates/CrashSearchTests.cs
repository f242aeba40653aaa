namespace Barnabas.Storage.Tests.CrashStates;

/// <summary>
/// Every crash state, not a sample. <c>BARNABAS_CRASH_DEPTHS=3,2,1</c> sets other <see cref="CrashSearch.Depths"/>, and <c>BARNABAS_CRASH_SCENARIO</c> runs
/// only one scenario.
/// </summary>
public sealed class CrashSearchTests(ITestOutputHelper output)
{
    private const int ExamplesOfARule = 12;

    public static TheoryData<string> Scenarios => [.. Scenario.All.Select(static scenario => scenario.Name).Where(IsChosen)];

    private static CrashSearch.Depths Depths =>
        Environment.GetEnvironmentVariable("BARNABAS_CRASH_DEPTHS")?.Split(',').Select(int.Parse).ToArray() is [int operations, int faults, int crashes]
            ? new CrashSearch.Depths(operations, faults, crashes)
            : Tier.Choose<CrashSearch.Depths>(new(1, 1, 0), new(2, 1, 1), new(3, 2, 2));

    [Theory]
    [MemberData(nameof(Scenarios))]
    [Slow]
    public void No_crash_breaks_an_invariant(string scenario)
    {
        var search = new CrashSearch(Scenario.All.Single(candidate => candidate.Name == scenario), Depths);

        search.Run();

        output.WriteLine($"{scenario}, {Depths}: {search.Sequences} sequences, {search.Faults} faults, {search.CrashStates} crash states");
        string[] reports = [.. search.Findings.GroupBy(static finding => finding.Violation.Rule).Select(Report)];
        Assert.True(reports.Length == 0, string.Join("\n\n", reports));
        Assert.Equal(Enum.GetValues<StepKind>(), search.StepKinds.Order());
    }

    [Fact]
    public void The_scenarios_of_the_journal_begin_with_records_that_only_the_journal_has() => Assert.All(
        Scenario.All.Where(static scenario => scenario.Setup.Contains(Operation.UseJournal)),
        static scenario => Assert.True(new Machine(scenario) is { Violation: null, DependsOnJournal: true }, scenario.Name));

    private static bool IsChosen(string scenario) => Environment.GetEnvironmentVariable("BARNABAS_CRASH_SCENARIO") is not { } chosen || chosen == scenario;

    private static string Report(IEnumerable<Finding> findings) =>
        $"{findings.First()}\n  {findings.Count()} in all{string.Concat(findings.Skip(1).Take(ExamplesOfARule).Select(static other => $"\n    {other.Sequence}"))}";
}
