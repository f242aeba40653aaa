using System.IO.Compression;
using System.Xml.Linq;
using Barnabas.Testing;

namespace Barnabas.Packages.Tests;

public sealed class PackageTests(PackedPackages packages)
{
    public static TheoryData<string> Names => [.. PackedPackages.Names];

    [Theory]
    [MemberData(nameof(Names))]
    public async Task Package_has_a_readme_and_a_license(string name)
    {
        using ZipArchive package = await ZipFile.OpenReadAsync(packages.PathOf(name, "nupkg"), TestContext.Current.CancellationToken);
        using (var readme = new StreamReader(package.GetEntry("README.md")!.Open()))
        {
            string text = await readme.ReadToEndAsync(TestContext.Current.CancellationToken);
            Assert.StartsWith("# " + name, text);
            Assert.DoesNotMatch(PackagePageTests.RelativeLink, text);
        }

        using Stream nuspec = package.GetEntry(name + ".nuspec")!.Open();
        XElement metadata = XDocument.Load(nuspec).Root!.Elements().First();
        string Value(string element) => metadata.Elements().First(child => child.Name.LocalName == element).Value;
        Assert.Equal(("Apache-2.0", "README.md"), (Value("license"), Value("readme")));
        Assert.NotEqual("Package Description", Value("description"));
    }

    /// <summary>NuGet takes a build folder without a framework as support for all of them, and then restores a package without its assembly.</summary>
    [Theory]
    [MemberData(nameof(Names))]
    public void Package_offers_nothing_to_other_frameworks(string name)
    {
        using ZipArchive package = ZipFile.OpenRead(packages.PathOf(name, "nupkg"));
        var buildFiles = package.Entries.Select(static entry => entry.FullName).Where(static path => path.StartsWith("build", StringComparison.Ordinal));
        Assert.All(buildFiles, static path => Assert.Equal("net11.0", path.Split('/')[1]));
    }

    [Fact]
    public async Task Project_for_an_earlier_framework_is_told_which_one_it_needs()
    {
        var failure = await Assert.ThrowsAsync<InvalidOperationException>(() => packages.MakeAsync("OldFramework", "build"));
        Assert.Matches("NU1202: Package Barnabas.Client .* supports: net11.0", failure.Message);
    }

    [Fact]
    public async Task Program_that_has_nothing_but_the_package_embeds_a_broker()
    {
        string program = await packages.MakeAsync("Embedding", "build");
        Assert.Equal("test-0@0 testMessage", (await DotNet.RunAsync(program, Path.GetDirectoryName(program)!, [])).Trim());
    }

    /// <summary>The package is compiled against Entity Framework Core 10, the oldest version that it accepts.</summary>
    [Fact]
    public async Task Outbox_and_inbox_run_on_Entity_Framework_Core_11()
    {
        await packages.CacheOtherPackagesAsync("Billing");
        string program = await packages.MakeAsync("Billing", "build");
        string printed = await DotNet.RunAsync(program, Path.GetDirectoryName(program)!, []);
        Assert.Equal(
            ["Entity Framework Core 11", "billed: alice, bob", "billed after a rewind: alice, bob, carol"],
            printed.Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries));
    }

    /// <summary>A warning of the trimmer is an error there.</summary>
    [Fact]
    public async Task Trimmed_program_is_published_without_warnings_and_runs()
    {
        string program = await packages.MakeAsync("Trimmed", "publish", "--use-current-runtime");
        await using var kafka = await KafkaCluster.StartAsync();
        string[] printed = (await DotNet.RunAsync(program, Path.GetDirectoryName(program)!, [kafka.BootstrapServers])).Split('\n', StringSplitOptions.RemoveEmptyEntries);
        Assert.Equal(["testMessage", "trimmed-0@0"], printed.Order(StringComparer.Ordinal));
    }
}
