namespace Barnabas.Differential.Tests.Scenarios;

public sealed class ControllerDifferentialTests(ControllerSuite suite) : IClassFixture<ControllerSuite>
{
    public static TheoryData<string> Names => [.. ControllerSuite.All.Select(static scenario => scenario.Name)];

    [Theory]
    [MemberData(nameof(Names))]
    public Task Answers_are_the_same(string scenario) => suite.AssertAsRecordedAsync(scenario);
}
