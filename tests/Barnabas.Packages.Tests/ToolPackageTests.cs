using System.IO.Compression;
using Barnabas.Tests.Processes;

namespace Barnabas.Packages.Tests;

/// <summary>The executable as a .NET tool, installed from the packages as a user does it.</summary>
public sealed class ToolPackageTests(PackedPackages packages)
{
    [Fact]
    public async Task Installed_tool_starts_a_broker_that_kcat_writes_to_and_reads_from()
    {
        using var directory = new TemporaryDirectory();
        await DotNet.RunAsync(
            directory.Path, "tool", "install", "barnabas", "--tool-path", directory.Path, "--source", packages.Feed, "--version", packages.Version);
        string tool = directory.Combine(OperatingSystem.IsWindows() ? "barnabas.exe" : "barnabas");
        Assert.Contains("server start [<config>]", await DotNet.RunAsync(tool, directory.Path, ["server", "start", "--help"]));

        await using var broker = new BrokerProcess(BrokerKind.Barnabas) { Command = [tool] };
        await broker.StartAsync();
        await DotNet.RunAsync(tool, directory.Path, ["topics", "create", "orders", "--bootstrap-server", broker.Bootstrap]);
        (await Tool.KcatAsync(broker.Bootstrap, "-P -t orders -p 0", "a book\na pen\n")).Succeeded();

        Assert.Equal(["a book", "a pen"], (await Tool.KcatAsync(broker.Bootstrap, "-C -t orders -p 0 -e -q")).Succeeded().Lines);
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
