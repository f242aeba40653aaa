namespace Barnabas.Differential.Tests.Scenarios;

public sealed class StreamsDifferentialTests(StreamsSuite suite) : IClassFixture<StreamsSuite>
{
    public static TheoryData<string> Names => [.. StreamsGroupScenarios.All.Select(static scenario => scenario.Name)];

    [Theory]
    [MemberData(nameof(Names))]
    public Task Answers_are_the_same(string scenario) => suite.AssertAsRecordedAsync(scenario);
}
