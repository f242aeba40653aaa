using System.Diagnostics;

namespace Barnabas.Scripts.Tests;

/// <summary><c>packaging/release.sh</c> up to its first build, whose <c>dotnet</c> prints the notes and fails.</summary>
public sealed class ReleaseNotesTests : IDisposable
{
    private const int ReachedTheBuild = 42;
    private const string Address = "https://example.com/owner/name";
    private const string Files = $"{Address}/blob/v0.5.0";
    private const string Earlier = "## 0.4.0\n\nEarlier notes.\n";

    private readonly TemporaryDirectory _clone = new();

    public ReleaseNotesTests()
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "The scripts need bash.");
        Directory.CreateDirectory(_clone.Combine("packaging"));
        foreach (string script in (string[])["packaging/release.sh", "packaging/release-notes.sh"])
        {
            File.Copy(Path.Combine(Repository.Root, script), _clone.Combine(script));
        }

        foreach (string program in (string[])["gcc", "zip", "helm", "buildah"])
        {
            ScriptedRepository.Script(_clone.Combine("commands", program), "exit 0");
        }

        ScriptedRepository.Script(_clone.Combine("commands", "dotnet"), $"""
            if [ "$1" = msbuild ]; then echo "$ADDRESS"; exit; fi
            cat artifacts/release/notes.md
            exit {ReachedTheBuild}
            """);
        File.WriteAllText(_clone.Combine("version.txt"), "0.5.0\n");
    }

    public void Dispose() => _clone.Dispose();

    [Theory]
    [InlineData("")]
    [InlineData(Earlier)]
    public async Task Notes_are_the_section_of_the_release_with_its_breaking_changes(string below)
    {
        string notes = $"""
            Use `a;b` with $HOME,
            or 100% of \n *.

            {ListOfWords(150 - 8)}

            ### Breaking changes

            ```sh
            ## A comment, and no heading.
            ```
            {ListOfWords(200)}
            """;

        CommandResult result = await ReleaseAsync("tag", $"## 0.5.0.1\n\nOthers.\n\n## 0.5.0\n\n{notes}\n\n{below}");

        Assert.Equal((ReachedTheBuild, notes), (result.ExitCode, result.Output));
    }

    [Theory]
    [InlineData(Address, "[a](pages/a.md#b), [`c`\nd](e)", $"[a]({Files}/pages/a.md#b), [`c`\nd]({Files}/e)")]
    [InlineData(Address, "See [*](#040).", $"See [*]({Files}/CHANGELOG.md#040).")]
    [InlineData(Address, "[a](https://example.org/b) `c[0](d)`", "[a](https://example.org/b) `c[0](d)`")]
    [InlineData("", "See [the steps](pages/a.md).", "See the steps (`pages/a.md` in the repository).")]
    public async Task Links_work_outside_the_repository(string address, string text, string expected)
    {
        CommandResult result = await ReleaseAsync("tag", $"## 0.5.0\n{text}\n", address);

        Assert.Equal((ReachedTheBuild, expected), (result.ExitCode, result.Output));
    }

    [Theory]
    [InlineData("tag", "## 0.6.0", 1, "has no section for 0.5.0.")]
    [InlineData("tag", "## 0.5.0", 0, "0.5.0 has no opening text.")]
    [InlineData("tag", "## 0.5.0", 151, "has 151 words.")]
    [InlineData("branch", "## 0.5.0", 151, "has 151 words.")]
    public async Task Missing_or_long_notes_are_refused_before_the_build(string type, string heading, int words, string reason)
    {
        CommandResult result = await ReleaseAsync(type, $"{heading}\n\n{ListOfWords(words)}\n\n### Breaking changes\n\nNone.\n");

        Assert.Equal(1, result.ExitCode);
        Assert.Contains(reason, result.Errors);
        Assert.Contains("at most 150 words", result.Errors);
        Assert.False(Directory.Exists(_clone.Combine("artifacts")));
    }

    [Fact]
    public async Task Rehearsal_needs_no_section()
    {
        CommandResult result = await ReleaseAsync("", Earlier);

        Assert.Equal((ReachedTheBuild, "Barnabas 0.5.0."), (result.ExitCode, result.Output));
    }

    [Fact]
    public async Task Newest_section_of_our_changelog_can_be_released()
    {
        string changelog = Repository.Read("CHANGELOG.md");
        string heading = changelog.Split('\n').First(static line => line.StartsWith("## ", StringComparison.Ordinal));

        CommandResult result = await ReleaseAsync("tag", changelog.Replace(heading, "## 0.5.0"));

        Assert.True(result.ExitCode == ReachedTheBuild, result.Errors);
        Assert.DoesNotMatch(@"\]\((?!https?://)", result.Output);
    }

    private static string ListOfWords(int count) => string.Join('\n', Enumerable.Repeat("- word", count));

    private async Task<CommandResult> ReleaseAsync(string refType, string changelog, string address = Address)
    {
        await File.WriteAllTextAsync(_clone.Combine("CHANGELOG.md"), $"# Changelog\n\n{changelog}");
        ProcessStartInfo start = new("bash", ["packaging/release.sh"])
        {
            WorkingDirectory = _clone.Path,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        start.Environment["PATH"] = $"{_clone.Combine("commands")}:{start.Environment["PATH"]}";
        start.Environment["ADDRESS"] = address;
        start.Environment["GITHUB_REF_TYPE"] = refType;
        start.Environment["GITHUB_REF_NAME"] = "v0.5.0";
        using Process process = ScriptProcess.Start(start);
        return await ScriptedClone.FinishAsync(process);
    }
}
