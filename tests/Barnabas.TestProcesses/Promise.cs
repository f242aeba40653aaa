namespace Barnabas.Tests.Processes;

/// <summary>
/// What must keep working: the pages for users and the samples of the last release, as a user has them who has taken the
/// steps in the changelog. Thread-safe.
/// </summary>
public static class Promise
{
    /// <summary>The deliberate breaks of an example, or of what it prints. Empty the list at each release.</summary>
    private static readonly UpgradeStep[] Steps = [];

    /// <summary>Lists the README, the packages' READMEs, and the manual without its design pages and decisions.</summary>
    public static async Task<string[]> PagesAsync() =>
    [
        .. from path in await Release.Last.FilesAsync("README.md", "src", "docs")
           where path.EndsWith(".md", StringComparison.Ordinal) && path.Split('/')
               is ["README.md"] or ["src", _, "README.md"]
               or ["docs", "concepts.md" or "develop" or "operate" or "security" or "reference", ..]
           select path,
    ];

    /// <summary>Reads a file of the last release, and takes the upgrade steps in it.</summary>
    public static async Task<string> ReadAsync(string path) => Steps.Where(step => step.Path == path).Aggregate(
        await Release.Last.ReadAsync(path),
        static (text, step) => step.Take(text, Repository.Read("CHANGELOG.md")));
}

/// <summary>The edit that a breaking change demands of a file of the last release. Immutable.</summary>
/// <param name="Path">The page or the source file.</param>
/// <param name="Before">Text of that file.</param>
/// <param name="After">What replaces the text.</param>
/// <param name="Announcement">Words with which the changelog's newest entry gives the step.</param>
public sealed record UpgradeStep(string Path, string Before, string After, string Announcement)
{
    /// <exception cref="InvalidDataException">The newest entry does not announce the step, or the step changes nothing.</exception>
    public string Take(string text, string changelog)
    {
        if (!changelog.Split("\n## ")[1].ReplaceLineEndings(" ").Contains(Announcement, StringComparison.Ordinal))
        {
            throw new InvalidDataException($"The newest entry of CHANGELOG.md lacks '{Announcement}'. Announce the step, or remove it.");
        }

        return text.Contains(Before, StringComparison.Ordinal)
            ? text.Replace(Before, After, StringComparison.Ordinal)
            : throw new InvalidDataException($"{Path} of the last release lacks '{Before}'. Correct the step, or remove it.");
    }
}
