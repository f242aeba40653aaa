namespace Barnabas.Differential.Tests.Comparing;

public sealed class RecordingTests
{
    private static readonly Type[] s_suites = [.. typeof(Suite).Assembly.GetTypes().Where(static type => type.IsSubclassOf(typeof(Suite)) && !type.IsAbstract)];

    public static TheoryData<string> Suites => [.. s_suites.Select(static type => type.Name)];

    [Theory]
    [MemberData(nameof(Suites))]
    public async Task A_recording_has_exactly_the_cases_of_its_suite(string name)
    {
        await using var suite = (Suite)Activator.CreateInstance(s_suites.Single(type => type.Name == name))!;
        string[] missing = [.. suite.RecordedNames.Except(suite.Recording.Cases.Keys)];
        string[] orphans = [.. suite.Recording.Cases.Keys.Except(suite.RecordedNames)];

        Assert.True(missing.Length == 0, $"Not recorded: {string.Join("; ", missing)}. {suite.Recording.HowToRecord}");
        Assert.True(orphans.Length == 0, $"Recorded, but no longer a case: {string.Join("; ", orphans)}. {suite.Recording.HowToRecord}");
    }

    [Fact]
    public void Every_recording_belongs_to_a_suite() => Assert.All(
        Directory.GetDirectories(Recording.Root),
        static folder => Assert.True(s_suites.Any(type => type.Name == Path.GetFileName(folder)), $"No suite has the name of {folder}: rename or delete the folder."));
}
