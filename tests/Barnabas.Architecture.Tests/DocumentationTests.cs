using System.Text.RegularExpressions;

namespace Barnabas.Architecture.Tests;

/// <summary>What the pages name is there.</summary>
public sealed partial class DocumentationTests
{
    [Theory]
    [InlineData("README.md")]
    [InlineData("CONTRIBUTING.md")]
    public void A_command_of_the_page_exists_and_is_executable(string page)
    {
        string[] commands = [.. Commands().Matches(Repository.Read(page)).Select(match => match.Groups["script"].Value).Distinct()];
        Assert.NotEmpty(commands);
        Assert.All(commands, command =>
        {
            string path = Path.Combine(Repository.Root, command);
            Assert.True(File.Exists(path), $"{page} names {command}, which does not exist");
            Repository.AssertExecutable(path);
        });
    }

    /// <summary>Only the reference directory's default may point there, and readers of a page do not have it.</summary>
    [Fact]
    public void Nothing_refers_to_a_directory_beside_the_clone() => Assert.DoesNotContain(
        Sources.Files("*.md").Concat(Sources.Files("*.cs")), static path => Repository.Read(path).Contains("../" + "shared", StringComparison.Ordinal));

    [Fact]
    public void The_default_configuration_that_the_readme_starts_is_there() =>
        Assert.True(File.Exists(Path.Combine(Repository.Root, "config", "server.properties")));

    [GeneratedRegex(@"(?<![\w/])(\./)?(?<script>(bin/[\w-]+\.sh|test\.sh|\.ci/run))")]
    private static partial Regex Commands();
}
