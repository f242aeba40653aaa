using System.Formats.Tar;
using System.Runtime.InteropServices;

namespace Barnabas.Tests.Processes;

/// <summary>The last release, from the repository's history. A clone without its commit skips the test. Thread-safe.</summary>
public sealed class Release
{
    /// <summary>Where the build is kept. It lies outside the clone, so that a fresh clone need not repeat it.</summary>
    private static readonly string Cache = Path.Combine(
        Environment.GetEnvironmentVariable("XDG_CACHE_HOME") is { Length: > 0 } chosen
            ? chosen
            : Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".cache"),
        "barnabas-tests");

    private readonly string _commit;
    private readonly Lazy<Task<string>> _executable;

    /// <summary>Reads the first row of the table of releases, because a clone may lack the tags.</summary>
    private Release()
    {
        string[] cells = Repository.Read("docs/reference/releases.md").Split('\n')
            .First(static row => row is ['|', ' ', >= '0' and <= '9', ..]).Split('|', StringSplitOptions.TrimEntries);
        (Version, _commit, _executable) = (cells[1], cells[3], new(BuildOnceAsync));
    }

    public static Release Last { get; } = new();

    public string Version { get; }

    public async Task<string> ReadAsync(string path) => (await GitAsync("show", $"{_commit}:{path}")).Out;

    public async Task<string[]> FilesAsync(params string[] folders) =>
        (await GitAsync(["ls-tree", "-r", "--name-only", _commit, .. folders])).Lines;

    public async Task ExportAsync(string directory, params string[] paths)
    {
        string archive = Path.Combine(directory, "sources.tar");
        await GitAsync(["archive", "-o", archive, _commit, .. paths]);
        await TarFile.ExtractToDirectoryAsync(archive, directory, overwriteFiles: false);
    }

    /// <summary>Returns the path of the release's executable, which is kept for later runs.</summary>
    public Task<string> BuildAsync() => _executable.Value;

    private async Task<string> BuildOnceAsync()
    {
        string output = Path.Combine(Cache, $"{_commit}-{RuntimeInformation.RuntimeIdentifier}");
        if (!Directory.Exists(output))
        {
            using var work = new TemporaryDirectory();
            await ExportAsync(work.Path);
            string[] arguments =
            [
                "build", work.Combine("src", "Barnabas.Cli"), "-v", "q", "-nodeReuse:false", "-p:IsBarnabasRelease=true",

                // A release cannot be changed, so a later SDK's warnings and advisories must not fail its build.
                "-p:TreatWarningsAsErrors=false", "-p:NuGetAudit=false",
                "-p:GenerateDocumentationFile=false", "-p:DebugType=none", "-p:ProduceReferenceAssembly=false",
                "-p:Features=run-nullable-analysis=never",
            ];
            (await Tool.RunAsync("dotnet", arguments, bound: TimeSpan.FromMinutes(10))).Succeeded();
            Keep(work.Combine("artifacts", "bin", "Barnabas.Cli", "debug"), output);
        }

        return Path.Combine(output, "barnabas");
    }

    /// <summary>Copies a finished build into the cache. The name comes last, so that an interrupted build does not count.</summary>
    private static void Keep(string built, string output)
    {
        string partial = $"{output}-{Guid.NewGuid():N}";
        TemporaryDirectory.Copy(built, partial);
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

    private async Task<ToolResult> GitAsync(params string[] arguments)
    {
        bool hasCommit = Tool.OnPath("git") && (await Tool.RunAsync("git", ["-C", Repository.Root, "cat-file", "-e", _commit])).ExitCode == 0;
        Assert.SkipUnless(hasCommit, $"This copy of the repository lacks commit {_commit}. Run git fetch --unshallow.");
        return (await Tool.RunAsync("git", ["-C", Repository.Root, .. arguments])).Succeeded();
    }
}
