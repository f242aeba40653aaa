using System.Diagnostics;

namespace Barnabas.Scripts.Tests;

/// <summary><c>packaging/release.sh</c> up to its first build, whose <c>dotnet</c> prints the notes and fails.</summary>
public sealed class ReleaseNotesTests : IDisposable
{
    private const int ReachedTheBuild = 42;
    private const string Annotate = "git tag --annotate --file message v0.5.0";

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

        ScriptedRepository.Script(
            _clone.Combine("commands", "dotnet"), $"cat artifacts/release/notes.md; exit {ReachedTheBuild}");
        File.WriteAllText(_clone.Combine("version.txt"), "0.5.0\n");
    }

    public void Dispose() => _clone.Dispose();

    [Theory]
    [InlineData("")]
    [InlineData("\n-----BEGIN PGP SIGNATURE-----\n\nabc def\n-----END PGP SIGNATURE-----")]
    [InlineData("\n-----BEGIN SSH SIGNATURE-----\nabc def\n-----END SSH SIGNATURE-----")]
    public async Task Notes_are_the_message_of_the_tag_without_its_signature(string signature)
    {
        string notes = "Use `a;b` with $HOME,\nor 100% of \\n *.\n\n" + ListOfWords(150 - 8);

        CommandResult result = await ReleaseAsync("tag", Annotate, notes + signature);

        Assert.Equal((ReachedTheBuild, notes), (result.ExitCode, result.Output));
    }

    [Theory]
    [InlineData("tag", "git tag v0.5.0", 0, "The tag v0.5.0 is not annotated")]
    [InlineData("tag", Annotate, 0, "The tag v0.5.0 has no release notes.")]
    [InlineData("tag", Annotate, 151, "have 151 words.")]
    [InlineData("branch", Annotate, 151, "have 151 words.")]
    public async Task Missing_or_long_notes_are_refused_before_the_build(string type, string tag, int words, string reason)
    {
        CommandResult result = await ReleaseAsync(type, tag, ListOfWords(words));

        Assert.Equal(1, result.ExitCode);
        Assert.Contains(reason, result.Errors);
        Assert.Contains("at most 150 words", result.Errors);
        Assert.False(Directory.Exists(_clone.Combine("artifacts")));
    }

    [Theory]
    [InlineData("true")]
    [InlineData("rm -rf .git")]
    public async Task Rehearsal_needs_no_tag_and_no_git(string preparation)
    {
        CommandResult result = await ReleaseAsync("", preparation, "");

        Assert.Equal((ReachedTheBuild, "Barnabas 0.5.0."), (result.ExitCode, result.Output));
    }

    private static string ListOfWords(int count) => string.Join('\n', Enumerable.Repeat("- word", count));

    private async Task<CommandResult> ReleaseAsync(string refType, string preparation, string message)
    {
        await File.WriteAllTextAsync(_clone.Combine("message"), message + "\n");
        string script = $"""
            git init --quiet
            git config user.name test
            git config user.email test@localhost
            git commit --quiet --allow-empty --message 'The subject of a commit'
            {preparation}
            packaging/release.sh
            """;
        ProcessStartInfo start = new("bash", ["-e", "-c", script])
        {
            WorkingDirectory = _clone.Path,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        start.Environment["PATH"] = $"{_clone.Combine("commands")}:{start.Environment["PATH"]}";
        start.Environment["GIT_CONFIG_GLOBAL"] = "/dev/null";
        start.Environment["GITHUB_REF_TYPE"] = refType;
        start.Environment["GITHUB_REF_NAME"] = "v0.5.0";
        using Process process = ScriptProcess.Start(start);
        return await ScriptedClone.FinishAsync(process);
    }
}
