namespace Barnabas.Samples.EndToEnd.Tests.Releases;

/// <summary>
/// The packages of these releases accept any later version of each other. A user who updates only a package of the client gets it, and those below it, under
/// the old ones, which call their internals.
/// </summary>
public sealed class MixedPackageTests
{
    private static readonly string[] Updated = ["Barnabas.Protocol", "Barnabas.Network", "Barnabas.Schemas", "Barnabas.Client", "Barnabas.Client.Hosting"];
    private static readonly string[] OnlyInTheExecutable = ["Barnabas.Console", "Barnabas.Monitoring", "Barnabas.ObjectStores", "Barnabas.Tools"];

    [Theory]
    [InlineData("0.2.0")]
    [InlineData("0.3.0")]
    public async Task Unpinned_packages_find_what_they_call(string version)
    {
        string[] packages = [.. Directory.GetFiles(await new Release(version).BuildAsync(), "Barnabas.*.dll")
            .Where(static path => !OnlyInTheExecutable.Contains(Path.GetFileNameWithoutExtension(path)))];

        string[] missing = [.. packages.SelectMany(static path => MissingMembers.Of(File.ReadAllBytes(path), Updated.Contains))];

        Assert.Contains(packages, static path => path.EndsWith("Barnabas.Broker.dll", StringComparison.Ordinal));
        Assert.True(missing.Length == 0, string.Join('\n', missing));
    }
}
