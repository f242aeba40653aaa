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
            if (!OperatingSystem.IsWindows())
            {
                Assert.True((File.GetUnixFileMode(path) & UnixFileMode.UserExecute) != 0, $"{command} is not executable");
            }
        });
    }

    [Fact]
    public void A_link_leads_to_its_file_and_heading()
    {
        IEnumerable<string> dead =
            from page in Sources.Files("*.md")
            from link in Links().Matches(Code().Replace(Repository.Read(page), ""))
            where !link.Value.Contains("://", StringComparison.Ordinal) && !Leads(page, link.Groups["file"].Value, link.Groups["anchor"].Value)
            select $"{page}: {link.Value}";
        Assert.False(dead.Any(), string.Join('\n', dead));
    }

    /// <summary>Only the reference directory's default may point there, and readers of a page do not have it.</summary>
    [Fact]
    public void Nothing_refers_to_a_directory_beside_the_clone() => Assert.DoesNotContain(
        Sources.Files("*.md").Concat(Sources.Files("*.cs")), static path => Repository.Read(path).Contains("../" + "shared", StringComparison.Ordinal));

    [Fact]
    public void The_default_configuration_that_the_readme_starts_is_there() =>
        Assert.True(File.Exists(Path.Combine(Repository.Root, "config", "server.properties")));

    private static bool Leads(string page, string file, string anchor)
    {
        string target = Path.Combine(Repository.Root, file.Length == 0 ? page : Path.Combine(Path.GetDirectoryName(page)!, file));
        return Path.Exists(target) && (anchor.Length == 0 || AnchorsOf(File.ReadAllText(target)).Contains(anchor));
    }

    /// <summary>As GitHub makes them of the headings.</summary>
    private static IEnumerable<string> AnchorsOf(string page) => Headings().Matches(page).Select(static heading =>
        string.Concat(heading.Groups[1].Value.Trim().ToLowerInvariant().Where(static character => char.IsLetterOrDigit(character) || character is ' ' or '-' or '_')).Replace(' ', '-'));

    [GeneratedRegex(@"(?<![\w/])(\./)?(?<script>(bin/[\w-]+\.sh|test\.sh|\.ci/run))")]
    private static partial Regex Commands();

    [GeneratedRegex(@"\]\((?<file>[^)#\s]*)(#(?<anchor>[^)]*))?\)")]
    private static partial Regex Links();

    [GeneratedRegex("^#+ (.*)$", RegexOptions.Multiline)]
    private static partial Regex Headings();

    [GeneratedRegex("```.*?```", RegexOptions.Singleline)]
    private static partial Regex Code();
}
