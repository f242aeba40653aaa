using System.IO.Compression;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using System.Xml.Linq;

namespace Barnabas.Packages.Tests;

/// <summary>What <c>packaging/package-pages.targets</c> puts into a package, in a small repository.</summary>
public sealed partial class PackagePageTests : IDisposable
{
    internal const string RelativeLink = @"\]\((?!https?://)";

    private const string Address = "https://github.com/owner/barnabas";

    /// <summary>The READMEs of all packages, as one page.</summary>
    private static readonly string Readme = string.Concat(
        PackedPackages.Names.Append("Barnabas.Cli").Select(static name => Repository.Read($"src/{name}/README.md")));

    private readonly TemporaryDirectory _directory = new();
    private readonly string _root;

    public PackagePageTests()
    {
        _root = _directory.Combine("Zoë's drive - Example, Inc (R&D)");
        string[] copied =
        [
            "Directory.Build.props", "Directory.Build.targets", "Directory.Packages.props", "global.json",
            "packaging/contained-projects.targets", "packaging/newest-change.sh", "packaging/package-pages.targets",
        ];
        foreach (string file in copied)
        {
            Write(file, Repository.Read(file));
        }

        Write("version.txt", "0.5.0\n");
        Write("src/Some/README.md", Readme);
        Write("src/Some/Some.csproj", """
            <Project Sdk="Microsoft.NET.Sdk">
              <PropertyGroup><IsPackable>true</IsPackable></PropertyGroup>
              <ItemGroup><PackageReference Remove="@(PackageReference)" /><AdditionalFiles Remove="@(AdditionalFiles)" /></ItemGroup>
            </Project>
            """);
    }

    public void Dispose() => _directory.Dispose();

    [Fact]
    public async Task Release_has_its_notes_and_links_to_files_at_its_tag()
    {
        const string Notes = "Use `a;b`, 100%3B of $(Version) & @(None) in <C:\\data\\*>.\n\n- It's \"new\" für you.";
        Write("artifacts/release/notes.md", Notes + "\n");
        await CloneAsync(_root, "https://alice:secret-token@github.com/owner/barnabas.git");

        Page page = await PackAsync("-p:IsBarnabasRelease=true");

        Assert.Equal((Address, Notes), (page.ProjectUrl, page.Notes));
        AssertLinksTo($"{Address}/blob/v0.5.0/", page.Readme);
        Assert.DoesNotContain(
            Directory.EnumerateFiles(Path.Combine(_root, "unzipped"), "*", SearchOption.AllDirectories),
            static file => File.ReadAllText(file).Contains("secret-token", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Other_build_links_to_its_commit_and_ignores_the_notes_of_a_release()
    {
        Write("artifacts/release/notes.md", "Left by a rehearsal.");
        await CloneAsync(_root, "git@github.com:owner/barnabas.git");
        string commit = (await DotNet.RunAsync("git", _root, ["rev-parse", "HEAD"])).Trim();

        Page page = await PackAsync();

        Assert.Equal((Address, "A development build before release 0.5.0."), (page.ProjectUrl, page.Notes));
        AssertLinksTo($"{Address}/blob/{commit}/", page.Readme);
    }

    [Fact]
    public async Task Download_inside_another_repository_has_paths_instead_of_links()
    {
        await CloneAsync(_directory.Path, "https://github.com/somebody/else.git");

        Page page = await PackAsync();

        Assert.Null(page.ProjectUrl);
        Assert.DoesNotContain("](", page.Readme);
        Assert.Contains("Set up a client (`docs/develop/client.md` in the repository)", page.Readme);
    }

    [Theory]
    [InlineData("ssh://git@git.example.com:2222/owner/barnabas.git/", "https://git.example.com/owner/barnabas")]
    [InlineData("alice@build.example.com:/home/alice/barnabas.git", "")]
    [InlineData("git@github.com-work:owner/barnabas.git", "")]
    [InlineData("/home/barnabas", "")]
    public async Task Address_is_a_web_page_or_nothing(string remote, string expected)
    {
        await CloneAsync(_root, remote);

        string printed = await DotNet.RunAsync(
            _root, "msbuild", "src/Some", "-t:FindRepositoryAddress", "-getProperty:RepositoryUrl,PackageProjectUrl");

        JsonObject properties = JsonNode.Parse(printed)!["Properties"]!.AsObject();
        Assert.Equal([expected, expected], properties.Select(static property => (string)property.Value!));
    }

    private static void AssertLinksTo(string prefix, string packed)
    {
        Assert.Equal(Target().Replace(Readme, ""), Target().Replace(packed, ""), ignoreLineEndingDifferences: true);
        Assert.DoesNotMatch(RelativeLink, packed);
        string[] ours =
        [
            .. from target in Target().Matches(packed)
               where target.Value.StartsWith(prefix, StringComparison.Ordinal)
               select target.Value[prefix.Length..].Split('#')[0],
        ];
        Assert.Equal(Regex.Count(Readme, RelativeLink), ours.Length);
        Assert.All(ours, static path => Assert.True(File.Exists(Path.Combine(Repository.Root, path)), path));
    }

    private static async Task CloneAsync(string directory, string remote)
    {
        string[] identity = ["-c", "user.name=test", "-c", "user.email=test@localhost"];
        await DotNet.RunAsync("git", directory, ["init", "--quiet"]);
        await DotNet.RunAsync("git", directory, [.. identity, "commit", "--allow-empty", "--message", "first"]);
        await DotNet.RunAsync("git", directory, ["remote", "add", "origin", remote]);
    }

    [GeneratedRegex(@"(?<=\]\()[^)]*")]
    private static partial Regex Target();

    private async Task<Page> PackAsync(params string[] arguments)
    {
        await DotNet.RunAsync(Path.Combine(_root, "src", "Some"), ["pack", "-warnaserror", .. arguments]);
        string unzipped = Path.Combine(_root, "unzipped");
        foreach (string package in Directory.GetFiles(Path.Combine(_root, "artifacts", "package", "release")))
        {
            await ZipFile.ExtractToDirectoryAsync(package, Path.Combine(unzipped, Path.GetExtension(package)[1..]));
        }

        XElement metadata = XDocument.Load(Path.Combine(unzipped, "nupkg", "Some.nuspec")).Root!.Elements().First();
        XElement? Element(string name) => metadata.Element(metadata.Name.Namespace + name);
        Assert.Equal(Element("projectUrl")?.Value, Element("repository")?.Attribute("url")?.Value);
        string readme = await File.ReadAllTextAsync(Path.Combine(unzipped, "nupkg", "README.md"));
        return new Page(readme, Element("projectUrl")?.Value, Element("releaseNotes")?.Value);
    }

    private void Write(string file, string text)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(Path.Combine(_root, file))!);
        File.WriteAllText(Path.Combine(_root, file), text);
    }

    private sealed record Page(string Readme, string? ProjectUrl, string? Notes);
}
