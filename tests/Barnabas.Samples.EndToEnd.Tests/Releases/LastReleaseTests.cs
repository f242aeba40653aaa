namespace Barnabas.Samples.EndToEnd.Tests.Releases;

/// <summary>
/// The baselines compare names and shapes. This test compares results: the same commands and programs must store the
/// same bytes and settings, throw the same exceptions, and exit with the same codes, on the last release and today.
/// </summary>
public sealed class LastReleaseTests
{
    /// <summary>The steps whose results differ on purpose, with what their warnings must name. Empty it at each release.</summary>
    private static readonly Dictionary<string, string> Deliberate = new()
    {
        ["left-registry"] = "--value-schema left-registry-value. Add --raw",
        ["encrypted"] = "of encrypted-Customer demands encryption",
        ["encrypted-empty"] = "of encrypted-empty-Customer demands encryption",
    };

    /// <summary>The steps that the last release broke. They have the results of the release before it. Empty it at each release.</summary>
    private static readonly string[] Repaired =
    [
        "restored",
        "restored-since",
        "running-job",
        "leftover-key",
        "sent-messages",
        "restart-gate-with-certificate",
    ];

    [Fact]
    public async Task Results_are_those_of_the_last_release_or_are_repaired_or_come_with_a_warning()
    {
        string older = await Release.BeforeLast.BuildAsync();
        string last = await Release.Last.BuildAsync();
        var runs = await Task.WhenAll(
            ReleaseRun.OfAsync(Path.Combine(older, "barnabas"), older),
            ReleaseRun.OfAsync(Path.Combine(last, "barnabas"), older),
            ReleaseRun.OfAsync(BrokerProcess.Executable(), older));
        var (unbroken, before, today) = (runs[0], runs[1], runs[2]);

        Assert.Equal(before.Keys.Order(), today.Keys.Order());
        Assert.All(before.Keys.Except(Deliberate.Keys).Except(Repaired), step => Assert.Equal(before[step].Result, today[step].Result));
        Assert.All(Repaired, step =>
        {
            Assert.NotEqual(before[step].Result, today[step].Result);
            Assert.Equal(unbroken[step].Result, today[step].Result);
        });
        Assert.All(Deliberate, difference =>
        {
            Assert.NotEqual(before[difference.Key].Result, today[difference.Key].Result);
            Assert.Contains(difference.Value, today[difference.Key].Warnings);
        });
    }
}
