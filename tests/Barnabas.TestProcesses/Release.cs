using System.Collections.Concurrent;
using System.Formats.Tar;
using System.Runtime.InteropServices;

namespace Barnabas.Tests.Processes;

/// <summary>
/// An earlier release, taken from the repository's history. A clone that lacks its commit skips the test, and only the storm tests
/// the releases before the last. Thread-safe.
/// </summary>
public sealed class Release(string version)
{
    private static readonly ConcurrentDictionary<string, Lazy<Task<string>>> Builds = [];

    /// <summary>Several builds at once would starve the tests that run beside them.</summary>
    private static readonly SemaphoreSlim OneBuild = new(1);

    /// <summary>From the table of releases, because a clone may lack the tags.</summary>
    private readonly string _commit = Repository.Read("docs/reference/releases.md").Split('\n')
        .Single(row => row.StartsWith($"| {version} |", StringComparison.Ordinal)).Split('|')[3].Trim();

    /// <summary>The releases whose programs the tests run, oldest first.</summary>
    public static IReadOnlyList<string> Versions { get; } = ["0.2.0", "0.3.0", "0.4.0", "0.5.0", "0.6.0", "0.7.0", "0.8.0"];

    /// <summary>Those that have <c>samples/Shop</c>.</summary>
    public static IEnumerable<string> VersionsWithShop => Versions.Skip(1);

    public static Release Last { get; } = new(Versions[^1]);

    /// <summary>Shows what a repair of the last release must restore, so using it does not need the storm.</summary>
    public static Release BeforeLast { get; } = new(Versions[^2]) { NeedsStorm = false };

    /// <summary>Where builds of releases are kept. It lies outside the clone, so that a fresh clone need not repeat them.</summary>
    public static string Cache { get; } = Path.Combine(
        Environment.GetEnvironmentVariable("XDG_CACHE_HOME") is { Length: > 0 } chosen
            ? chosen
            : Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".cache"),
        "barnabas-tests");

    private bool NeedsStorm { get; init; } = version != Versions[^1];

    /// <summary>Gives a finished build its name. The name comes last, so that an interrupted build does not count.</summary>
    public static void Keep(string partial, string output)
    {
        try
        {
            Directory.Move(partial, output);
        }
        catch (IOException) when (Directory.Exists(output))
        {
            // Another test process has built the same commit meanwhile.
            Directory.Delete(partial, recursive: true);
        }
    }

    public async Task<string> ReadAsync(string path) => (await GitAsync("show", $"{_commit}:{path}")).Out;

    public async Task<string[]> FilesAsync(params string[] folders) => (await GitAsync(["ls-tree", "-r", "--name-only", _commit, .. folders])).Lines;

    public async Task ExportAsync(string directory, params string[] paths)
    {
        string archive = Path.Combine(directory, "sources.tar");
        await GitAsync(["archive", "-o", archive, _commit, .. paths]);
        await TarFile.ExtractToDirectoryAsync(archive, directory, overwriteFiles: false);
    }

    /// <summary>Returns the directory with the executable and the assemblies of all packages and of the shop. It is kept for later runs.</summary>
    public Task<string> BuildAsync()
    {
        RequireTier();
        return Builds.GetOrAdd(version, _ => new Lazy<Task<string>>(BuildOnceAsync)).Value;
    }

    /// <summary>Each release costs a build and a run of its programs, so their number in a shorter run must not grow.</summary>
    public void RequireTier() => Storm.Require(when: NeedsStorm);

    private async Task<string> BuildOnceAsync()
    {
        string output = Path.Combine(Cache, $"{_commit}-{RuntimeInformation.RuntimeIdentifier}");
        if (Directory.Exists(output))
        {
            return output;
        }

        await OneBuild.WaitAsync();
        try
        {
            await BuildIntoAsync(output);
            return output;
        }
        finally
        {
            OneBuild.Release();
        }
    }

    private async Task BuildIntoAsync(string output)
    {
        using var work = new TemporaryDirectory();
        await ExportAsync(work.Path);
        string[] folders = [.. Directory.GetDirectories($"{work.Path}/src"), .. Directory.GetDirectories($"{work.Path}/samples")];
        string[] projects = [.. folders.SelectMany(static folder => Directory.GetFiles(folder, "*.csproj"))
            .Where(static path => Path.GetFileName(path) != "Barnabas.Aspire.Hosting.csproj")];
        string solution = Path.Combine(work.Path, "Release.slnx");
        string entries = string.Concat(projects.Select(path => $"<Project Path=\"{Path.GetRelativePath(work.Path, path)}\" />"));
        await File.WriteAllTextAsync(solution, $"<Solution>{entries}</Solution>");

        // A release cannot be changed, so a later SDK's warnings and advisories must not fail its build.
        string[] flags = ["-v", "q", "-nodeReuse:false", "-p:GenerateDocumentationFile=false", "-p:DebugType=none", "-p:TreatWarningsAsErrors=false"];
        string[] unneeded = ["-p:Features=run-nullable-analysis=never", "-p:ProduceReferenceAssembly=false", "-p:NuGetAudit=false"];
        (await Tool.RunAsync("dotnet", ["build", solution, .. flags, .. unneeded], bound: TimeSpan.FromMinutes(10))).Succeeded();

        string partial = Directory.CreateDirectory($"{output}-{Guid.NewGuid():N}").FullName;
        var names = projects.Select(static path => Path.GetFileNameWithoutExtension(path));
        foreach (string project in names.OrderBy(static name => name == "Barnabas.Cli"))
        {
            foreach (string file in Directory.GetFiles(Path.Combine(work.Path, "artifacts", "bin", project, "debug")))
            {
                File.Copy(file, Path.Combine(partial, Path.GetFileName(file)), overwrite: true);
            }
        }

        Keep(partial, output);
    }

    private async Task<ToolResult> GitAsync(params string[] arguments)
    {
        RequireTier();
        bool hasCommit = Tool.OnPath("git") && (await Tool.RunAsync("git", ["-C", Repository.Root, "cat-file", "-e", _commit])).ExitCode == 0;
        Assert.SkipUnless(hasCommit, $"This copy of the repository lacks commit {_commit}. Run git fetch --unshallow.");
        return (await Tool.RunAsync("git", ["-C", Repository.Root, .. arguments])).Succeeded();
    }
}
