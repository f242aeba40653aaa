using System.Text.Json;

[assembly: AssemblyFixture(typeof(Barnabas.Packages.Tests.PackedPackages))]

namespace Barnabas.Packages.Tests;

/// <summary>All packages, packed from this build into a directory that serves as feed.</summary>
public sealed class PackedPackages : IAsyncLifetime
{
    private const string Configuration =
#if DEBUG
        "Debug";
#else
        "Release";
#endif

    private readonly DirectoryInfo _work = Directory.CreateTempSubdirectory("barnabas-packages-");

    /// <summary>The executable, whose package is a .NET tool and no library.</summary>
    private const string Tool = "Barnabas.Cli";

    /// <summary>That of all packages of this build.</summary>
    public string Version { get; private set; } = "";

    /// <summary>The libraries, by the list that CI packs.</summary>
    public static IReadOnlyList<string> Names { get; } = ReadNames();

    public string Feed => Path.Combine(_work.FullName, "feed");

    private static string UserCache => Environment.GetEnvironmentVariable("NUGET_PACKAGES")
        ?? Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".nuget", "packages");

    public string PathOf(string name, string extension) => Path.Combine(Feed, $"{name}.{Version}.{extension}");

    public async ValueTask InitializeAsync()
    {
        await DotNet.RunAsync(Repository.Root, "pack", "Packages.slnf", "--no-build", "--configuration", Configuration, "--verbosity", "quiet", "--output", Feed);
        const string First = "Barnabas.Protocol.";
        Version = Path.GetFileNameWithoutExtension(Assert.Single(Directory.GetFiles(Feed, First + "*.nupkg")))[First.Length..];
    }

    public ValueTask DisposeAsync()
    {
        _work.Delete(recursive: true);
        return ValueTask.CompletedTask;
    }

    /// <summary>Copies a program out of the repository, and has <c>dotnet</c> make it from the packages.</summary>
    /// <returns>Where the executable is.</returns>
    public async Task<string> MakeAsync(string name, string command, params string[] arguments)
    {
        string source = Copy(name), made = Path.Combine(_work.FullName, name + "-made");

        // The packages of others are those that the build of the repository has unpacked, as far as they go.
        await DotNet.RunAsync(
            source,
            [command, "--output", made, "--verbosity", "quiet", $"-p:BarnabasVersion={Version}", $"-p:RestoreAdditionalProjectSources={Feed}", $"-p:RestoreFallbackFolders={UserCache}", .. arguments]);
        return Path.Combine(made, OperatingSystem.IsWindows() ? name + ".exe" : name);
    }

    /// <summary>
    /// Restores a program without our packages, into the user's cache. Otherwise each run would download the others'
    /// packages again, and fail whenever their source is out of reach.
    /// </summary>
    public Task CacheOtherPackagesAsync(string name) =>
        DotNet.RunAsync("dotnet", Copy(name), ["restore", "--verbosity", "quiet"], new() { ["NUGET_PACKAGES"] = UserCache });

    /// <summary>Copies a project out of the repository, beside the others, and returns its directory.</summary>
    public string Copy(string name)
    {
        string copy = Directory.CreateDirectory(Path.Combine(_work.FullName, name)).FullName;
        foreach (string file in Directory.EnumerateFiles(Path.Combine(Repository.Root, "tests", "packages", name)))
        {
            File.Copy(file, Path.Combine(copy, Path.GetFileName(file)), overwrite: true);
        }

        return copy;
    }

    private static string[] ReadNames()
    {
        using var filter = JsonDocument.Parse(File.ReadAllBytes(Path.Combine(Repository.Root, "Packages.slnf")));
        return [.. filter.RootElement.GetProperty("solution").GetProperty("projects").EnumerateArray().Select(static project => Path.GetFileNameWithoutExtension(project.GetString()!)).Where(static name => name != Tool)];
    }
}
