namespace Barnabas.Differential.Tests.Scenarios;

public sealed class ShareDifferentialTests(ShareSuite suite) : IClassFixture<ShareSuite>
{
    public static TheoryData<string> Names => [.. ShareGroupScenarios.All.Select(static scenario => scenario.Name)];

    [Theory]
    [MemberData(nameof(Names))]
    public Task Answers_are_the_same(string scenario) => suite.AssertAsRecordedAsync(scenario);
}
