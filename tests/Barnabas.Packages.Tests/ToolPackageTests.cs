using System.IO.Compression;

namespace Barnabas.Packages.Tests;

/// <summary>The executable as a .NET tool, installed from the packages as a user does it.</summary>
public sealed class ToolPackageTests(PackedPackages packages)
{
    [Fact]
    public async Task Installed_tool_runs_outside_of_the_repository()
    {
        string directory = Directory.CreateTempSubdirectory("barnabas-tool-").FullName;
        try
        {
            await DotNet.RunAsync(directory, "tool", "install", "barnabas", "--tool-path", directory, "--source", packages.Feed, "--version", packages.Version);
            string tool = Path.Combine(directory, OperatingSystem.IsWindows() ? "barnabas.exe" : "barnabas");
            Assert.Contains("server start [<config>]", await DotNet.RunAsync(tool, directory, ["server", "start", "--help"]));
            Assert.Contains("--bootstrap-server", await DotNet.RunAsync(tool, directory, ["topics", "--help"]));
        }
        finally
        {
            Directory.Delete(directory, recursive: true);
        }
    }

    [Fact]
    public async Task Only_the_tool_has_the_SDKs_of_S3_and_Azure()
    {
        using ZipArchive tool = await ZipFile.OpenReadAsync(packages.PathOf("barnabas", "nupkg"));
        string[] needed = ["Barnabas.ObjectStores.dll", "AWSSDK.S3.dll", "AWSSDK.SecurityToken.dll", "Azure.Storage.Blobs.dll", "Azure.Identity.dll"];
        Assert.Empty(needed.Except(tool.Entries.Select(static entry => entry.Name)));

        foreach (string name in PackedPackages.Names)
        {
            using ZipArchive package = await ZipFile.OpenReadAsync(packages.PathOf(name, "nupkg"));
            using var nuspec = new StreamReader(await package.GetEntry($"{name}.nuspec")!.OpenAsync());
            Assert.DoesNotMatch(@"id=""(AWSSDK|Azure|Barnabas\.ObjectStores)", await nuspec.ReadToEndAsync());
        }
    }

    [Fact]
    public async Task Package_of_the_tool_has_a_readme()
    {
        using ZipArchive package = await ZipFile.OpenReadAsync(packages.PathOf("barnabas", "nupkg"), TestContext.Current.CancellationToken);
        using var readme = new StreamReader(await package.GetEntry("README.md")!.OpenAsync());
        Assert.DoesNotMatch(PackagePageTests.RelativeLink, await readme.ReadToEndAsync());
    }
}
