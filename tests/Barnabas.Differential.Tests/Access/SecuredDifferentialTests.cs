namespace Barnabas.Differential.Tests.Access;

public sealed class SecuredDifferentialTests(SecuredSuite suite) : IClassFixture<SecuredSuite>
{
    public static TheoryData<string> Names => [.. SecuredSuite.All.Select(static scenario => scenario.Name)];

    [Theory]
    [MemberData(nameof(Names))]
    public Task Answers_are_the_same(string scenario) => suite.AssertAsRecordedAsync(scenario);
}
