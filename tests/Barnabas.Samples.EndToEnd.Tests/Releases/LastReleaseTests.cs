namespace Barnabas.Samples.EndToEnd.Tests.Releases;

/// <summary>
/// The baselines compare names and shapes. This test compares results: the same commands and serializers must store the
/// same bytes and settings, and exit with the same codes, on the last release and today.
/// </summary>
public sealed class LastReleaseTests
{
    /// <summary>The steps whose results differ on purpose, with what their warnings must name. Empty it at each release.</summary>
    private static readonly Dictionary<string, string> Deliberate = new()
    {
        ["json-interface"] = "[JsonDerivedType]",
        ["json-nested-interface"] = "[JsonDerivedType]",
        ["documented"] = "--schema-registry",
        ["hashed"] = "--partitioner",
        ["typed"] = "--value-schema",
        ["drill"] = "--accept records",
    };

    [Fact]
    public async Task Results_are_those_of_the_last_release_or_come_with_a_warning()
    {
        string earlier = await Release.Last.BuildAsync();
        var runs = await Task.WhenAll(
            ReleaseRun.OfAsync(Path.Combine(earlier, "barnabas"), earlier), ReleaseRun.OfAsync(BrokerProcess.Executable(), earlier));
        var (before, today) = (runs[0], runs[1]);

        Assert.Equal(before.Keys.Order(), today.Keys.Order());
        Assert.All(before.Keys.Except(Deliberate.Keys), step => Assert.Equal(before[step].Result, today[step].Result));
        Assert.All(Deliberate, difference =>
        {
            Assert.NotEqual(before[difference.Key].Result, today[difference.Key].Result);
            Assert.Contains(difference.Value, today[difference.Key].Warnings);
        });
    }
}
