using Barnabas.Tests.Processes;

namespace Barnabas.Packages.Tests;

public sealed class EarlierShopTests(PackedPackages packages)
{
    public static TheoryData<string> Releases => [.. Release.VersionsWithShop];

    /// <summary>With the release's own style rules, which make an unnecessary using an error.</summary>
    [Theory]
    [MemberData(nameof(Releases))]
    public async Task Shop_of_an_earlier_release_builds_from_the_packages_and_runs(string version)
    {
        using var sources = new TemporaryDirectory();
        await new Release(version).ExportAsync(sources.Path, "samples/Shop", ".editorconfig");

        string program = await packages.MakeAsync("EarlierShop", "build", $"-p:EarlierSources={sources.Path}");

        await ShopProcess.CheckAsync(program + ".dll");
    }
}
