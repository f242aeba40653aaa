namespace Barnabas.Samples.EndToEnd.Tests.Releases;

public sealed class UpgradeStepTests
{
    private const string Changelog = "# Changelog\n\n## 0.10.0\n\nCall Send instead\nof Post.\n\n## 0.9.0\n\nCall Post instead of Put.\n";

    private static readonly UpgradeStep Step = new("README.md", "Post(", "Send(", "Call Send instead of Post");

    [Fact]
    public void Announced_step_edits_the_example() => Assert.Equal("Send(1);", Step.Take("Post(1);", Changelog));

    [Fact]
    public void Step_that_only_an_earlier_entry_announces_is_refused() => Assert.Contains(
        "CHANGELOG.md lacks",
        Assert.Throws<InvalidDataException>(() => (Step with { Announcement = "instead of Put" }).Take("Post(1);", Changelog)).Message);

    [Fact]
    public void Step_that_changes_nothing_is_refused() =>
        Assert.Contains("lacks 'Post('", Assert.Throws<InvalidDataException>(() => Step.Take("Send(1);", Changelog)).Message);
}
