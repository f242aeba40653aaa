using System.Text.RegularExpressions;

namespace Barnabas.Architecture.Tests.Manual;

/// <summary>Whatever names a page leads to it: other pages, error messages, comments, package READMEs and the web console.</summary>
public sealed partial class LinkTests
{
    private static readonly string[] TextFiles =
        ["*.md", "*.cs", "*.csproj", "*.props", "*.targets", "*.sh", "*.js", "*.html", "*.service", "*.yaml", "Dockerfile"];

    private static readonly string[] OtherFolders = ["bin", "config", "web/src", ".github"];

    private static readonly string[] ReadersFolders = ["develop", "operate", "security", "reference"];

    [Fact]
    public void A_link_leads_to_its_file_and_heading()
    {
        IEnumerable<string> dead =
            from page in Sources.Files("*.md")
            from link in Link().Matches(Code().Replace(Repository.Read(page), ""))
            let file = link.Groups["file"].Value
            let target = file.Length == 0 ? page : Path.Combine(Path.GetDirectoryName(page)!, file)
            where !file.Contains("://", StringComparison.Ordinal) && !Exists(target, link.Groups["anchor"].Value)
            select $"{page}: {link.Value}";
        Assert.False(dead.Any(), string.Join('\n', dead));
    }

    [Fact]
    public void A_path_in_a_message_a_comment_a_readme_or_the_console_leads_to_its_page()
    {
        IEnumerable<string> others = OtherFolders
            .SelectMany(static folder => Directory.EnumerateFiles(Path.Combine(Repository.Root, folder), "*", SearchOption.AllDirectories))
            .Select(Sources.Relative);
        (string File, Match Path)[] mentions =
        [
            .. from file in TextFiles.SelectMany(Sources.Files).Concat(others)
               where !file.Contains("/Releases/", StringComparison.Ordinal) // These name the pages of earlier releases.
               from path in PagePath().Matches(Repository.Read(file))
               select (file, path),
        ];

        Assert.Contains(mentions, static mention => mention.File.EndsWith("RefusedVariables.cs", StringComparison.Ordinal));
        IEnumerable<string> dead = mentions
            .Where(static mention => !Exists(mention.Path.Groups["file"].Value, mention.Path.Groups["anchor"].Value))
            .Select(static mention => $"{mention.File}: {mention.Path.Value}");
        Assert.False(dead.Any(), string.Join('\n', dead));
    }

    [Fact]
    public void The_index_lists_every_page_for_users()
    {
        string index = Repository.Read("docs/README.md");
        IEnumerable<string> pages = Sources.Files("*.md").Where(static page => page.Split('/') is ["docs", var folder, _] && ReadersFolders.Contains(folder));
        Assert.All(pages, page => Assert.True(index.Contains($"({page["docs/".Length..]})", StringComparison.Ordinal), $"docs/README.md lacks {page}"));
    }

    private static bool Exists(string file, string anchor)
    {
        string path = Path.Combine(Repository.Root, file);
        return Path.Exists(path) && (anchor.Length == 0 || AnchorsOf(File.ReadAllText(path)).Contains(anchor));
    }

    /// <summary>As GitHub makes them of the headings.</summary>
    private static IEnumerable<string> AnchorsOf(string page) =>
        from heading in Heading().Matches(page)
        let title = heading.Groups[1].Value.Trim().ToLowerInvariant()
        select string.Concat(title.Where(static character => char.IsLetterOrDigit(character) || character is ' ' or '-' or '_')).Replace(' ', '-');

    [GeneratedRegex("""\]\((?<file>[^)#\s]*)(#(?<anchor>[^)]*))?\)|<img src="(?<file>[^"]+)""")]
    private static partial Regex Link();

    /// <summary>A page by its path from the repository's root, outside a URL.</summary>
    [GeneratedRegex(@"(?<![\w/.-])(?<file>(docs|tests|benchmarks|samples|packaging|protocol)/[\w/.-]+\.md)(#(?<anchor>[\w-]+))?")]
    private static partial Regex PagePath();

    [GeneratedRegex("^#+ (.*)$", RegexOptions.Multiline)]
    private static partial Regex Heading();

    [GeneratedRegex("```.*?```", RegexOptions.Singleline)]
    private static partial Regex Code();
}
