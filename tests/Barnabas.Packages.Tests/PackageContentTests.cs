using System.IO.Compression;
using System.Reflection.Metadata;
using System.Reflection.PortableExecutable;
using System.Runtime.InteropServices;
using System.Xml.Linq;

namespace Barnabas.Packages.Tests;

/// <summary>Which assemblies each library package has, and which packages it depends on.</summary>
public sealed class PackageContentTests(PackedPackages packages)
{
    public static TheoryData<string> Names => [.. PackedPackages.Names];

    [Fact]
    public void There_are_ten_packages_and_each_assembly_is_in_one()
    {
        string[] expected =
        [
            "Aspire.Hosting: Aspire.Hosting",
            "Broker: Broker Coordination Metadata Raft Storage ZooKeeper",
            "Client: Client",
            "Client.Hosting: Client.Hosting",
            "Client.Outbox: Client.Outbox",
            "Client.Schemas: Client.Schemas",
            "Protocol: Network Protocol",
            "Schemas: Schemas",
            "Testing: Testing",
        ];
        Assert.Equal(
            expected, PackedPackages.Names.Select(name => $"{name}: {string.Join(' ', AssembliesOf(name))}".Replace("Barnabas.", "")));
        // The tenth is the tool.
        Assert.Equal(10, Directory.GetFiles(packages.Feed, "*.nupkg").Length);
    }

    [Theory]
    [MemberData(nameof(Names))]
    public void Each_assembly_has_documentation_and_symbols_and_was_built_deterministically(string name)
    {
        Assert.Equal(AssembliesOf(name), Libraries(name, "nupkg", ".xml"));
        Assert.Equal(AssembliesOf(name), Libraries(name, "snupkg", ".pdb"));
        foreach (string assembly in AssembliesOf(name))
        {
            using PEReader image = Read(name, assembly);
            Assert.Contains(image.ReadDebugDirectory(), static entry => entry.Type == DebugDirectoryEntryType.Reproducible);
        }
    }

    [Theory]
    [MemberData(nameof(Names))]
    public void Package_depends_on_exactly_the_packages_that_are_packed_with_it(string name) =>
        Assert.All(DependenciesOf(name).Where(static dependency => IsOurs(dependency.Id)), dependency =>
        {
            Assert.Contains(dependency.Id, PackedPackages.Names);
            Assert.Equal($"[{packages.Version}]", dependency.Version);
        });

    /// <summary>NuGet lists the dependencies of the package's own project, and knows nothing of the contained ones.</summary>
    [Theory]
    [InlineData("Barnabas.Broker")]
    [InlineData("Barnabas.Protocol")]
    public void Package_brings_everything_that_its_contained_assemblies_reference(string name)
    {
        string[] available =
        [
            .. BroughtBy(name),
            .. Directory.GetFiles(RuntimeEnvironment.GetRuntimeDirectory()).Select(static file => Path.GetFileNameWithoutExtension(file)),
        ];
        foreach (string assembly in AssembliesOf(name).Except([name]))
        {
            using PEReader image = Read(name, assembly);
            MetadataReader metadata = image.GetMetadataReader();
            var references = metadata.AssemblyReferences.Select(handle => metadata.GetString(metadata.GetAssemblyReference(handle).Name));
            Assert.Empty(references.Except(available));
        }
    }

    private static bool IsOurs(string package) => package.StartsWith("Barnabas.", StringComparison.Ordinal);

    /// <summary>The assemblies that a package installs. Another maker's package stands for the assembly of its name.</summary>
    private IEnumerable<string> BroughtBy(string package) => IsOurs(package)
        ? AssembliesOf(package).Concat(DependenciesOf(package).SelectMany(dependency => BroughtBy(dependency.Id)))
        : [package];

    private string[] AssembliesOf(string package) => Libraries(package, "nupkg", ".dll");

    private string[] Libraries(string package, string kind, string extension)
    {
        using ZipArchive archive = ZipFile.OpenRead(packages.PathOf(package, kind));
        var names =
            from entry in archive.Entries
            where entry.FullName == $"lib/net11.0/{entry.Name}" && Path.GetExtension(entry.Name) == extension
            select Path.GetFileNameWithoutExtension(entry.Name);
        return [.. names.Order(StringComparer.Ordinal)];
    }

    private IEnumerable<(string Id, string Version)> DependenciesOf(string package) =>
        from element in XDocument.Load(Unpack(package, $"{package}.nuspec")).Descendants()
        where element.Name.LocalName == "dependency"
        select (element.Attribute("id")!.Value, element.Attribute("version")!.Value);

    private PEReader Read(string package, string assembly) => new(Unpack(package, $"lib/net11.0/{assembly}.dll"));

    private MemoryStream Unpack(string package, string path)
    {
        using ZipArchive archive = ZipFile.OpenRead(packages.PathOf(package, "nupkg"));
        using Stream entry = archive.GetEntry(path)!.Open();
        var bytes = new MemoryStream();
        entry.CopyTo(bytes);
        bytes.Position = 0;
        return bytes;
    }
}
