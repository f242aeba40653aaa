using System.Text.Json;
using Barnabas.Protocol.Apis;

namespace Barnabas.Differential.Tests.Scenarios;

public sealed class OlderDifferentialTests(OlderSuite suite) : IClassFixture<OlderSuite>
{
    public static TheoryData<string> Names => [.. OlderSuite.All.Select(static scenario => scenario.Name)];

    [Theory]
    [MemberData(nameof(Names))]
    public Task Answers_are_the_same(string scenario) => suite.AssertAsRecordedAsync(scenario);

    [Fact]
    public async Task Every_dropped_version_is_offered_and_compared()
    {
        var (theirs, ours) = (suite.Expected[ApiListeners.Broker], suite.Actual[ApiListeners.Broker]);
        using var apis = JsonDocument.Parse(await File.ReadAllTextAsync(Repository.Data("protocol", "4.4.0", "tables", "apis.json")));
        var oldest = apis.RootElement.EnumerateArray()
            .Where(api => api.TryGetProperty("oldest", out _))
            .ToDictionary(api => (ApiKey)api.GetProperty("key").GetInt16(), api => api.GetProperty("oldest").GetInt16());
        var dropped = oldest.Where(api => api.Value > 0 && theirs.ContainsKey(api.Key) && ours.ContainsKey(api.Key));
        Assert.Equal(dropped.ToDictionary(api => api.Key, api => (short)(api.Value - 1)), OlderSuite.Dropped);
        Assert.Equal(
            OlderSuite.Dropped.Keys.Where(api => OlderSuite.LowestServed(api) <= OlderSuite.Dropped[api]).Order(), OlderSuite.All.Select(scenario => scenario.Api).Distinct().Order());
        Assert.All(OlderSuite.Dropped.Keys, api => Assert.Equal(theirs[api].Lowest, ours[api].Lowest));
    }
}
