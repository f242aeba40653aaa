using Barnabas.Protocol.Apis;

namespace Barnabas.Differential.Tests.Scenarios;

public sealed class DifferentialTests(LatestSuite suite) : IClassFixture<LatestSuite>
{
    public static TheoryData<string> Names => [.. EveryScenario.All.Select(static scenario => scenario.Name)];

    [Theory]
    [MemberData(nameof(Names))]
    public Task Answers_are_the_same(string scenario) => suite.AssertAsRecordedAsync(scenario);

    [Fact]
    public void Every_version_that_Apache_Kafka_offers_is_offered()
    {
        var (theirs, ours) = (suite.Expected[ApiListeners.Broker], suite.Actual[ApiListeners.Broker]);
        var missing = from api in ours
                      where theirs.TryGetValue(api.Key, out var expected) && (api.Value.Lowest > expected.Lowest || api.Value.Highest != expected.Highest)
                      select $"{api.Key}: {theirs[api.Key]} / {api.Value}";
        Assert.Empty(missing);
        Assert.Empty(ours.Keys.Except(theirs.Keys));
        Assert.Empty(EveryScenario.All.Select(static scenario => scenario.Api).Distinct().Except(ours.Keys));
    }
}
