using System.Diagnostics;
using System.IO.Compression;

namespace Barnabas.Packages.Tests;

/// <summary>The versions that <c>Directory.Build.targets</c> gives, in a small repository of the test's own.</summary>
public sealed class VersionTests : IDisposable
{
    private static readonly DateTime Committed = new(2027, 1, 2, 0, 5, 9, DateTimeKind.Utc);

    private readonly string _root = Directory.CreateTempSubdirectory("barnabas-version-").FullName;

    public VersionTests()
    {
        string[] copied =
        [
            "Directory.Build.props", "Directory.Build.targets", "Directory.Packages.props", "global.json",
            "packaging/contained-projects.targets", "packaging/newest-change.sh", "packaging/package-pages.targets",
        ];
        foreach (string file in copied)
        {
            Directory.CreateDirectory(Path.GetDirectoryName(Path.Combine(_root, file))!);
            File.Copy(Path.Combine(Repository.Root, file), Path.Combine(_root, file));
        }

        Write("src/Some/Some.csproj", "<Project Sdk=\"Microsoft.NET.Sdk\"><PropertyGroup><IsPackable>true</IsPackable></PropertyGroup></Project>");
        Write("version.txt", "0.5.0\n");
        Write("src/Some/One.cs", "");
        Write("src/Some/Two.cs", "");
        Write("protocol/some", "");
        Write("tools/Barnabas.Protocol.Generator/some", "");
        foreach (string file in Directory.EnumerateFiles(_root, "*", SearchOption.AllDirectories))
        {
            File.SetLastWriteTimeUtc(file, Committed);
        }
    }

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Fact]
    public async Task Newer_build_has_a_higher_version()
    {
        Assert.Equal("0.4.20270102.509", await VersionAsync());

        await DotNet.RunAsync("git", _root, ["init", "--quiet"]);
        await DotNet.RunAsync("git", _root, ["add", "--all"]);
        await DotNet.RunAsync("env", _root, ["GIT_COMMITTER_DATE=2027-02-03T10:00:00Z", "git", "-c", "user.name=test", "-c", "user.email=test@localhost", "commit", "--quiet", "--message", "first"]);
        Assert.Equal("0.4.20270203.100000", await VersionAsync());

        // The newest of several changes counts, wherever it is in the list.
        Change("src/Some/One.cs", new(2027, 2, 4, 11, 0, 0, DateTimeKind.Utc));
        Change("src/Some/Two.cs", new(2027, 2, 4, 12, 0, 0, DateTimeKind.Utc));
        Change("src/Some/Three.cs", new(2027, 2, 4, 10, 0, 0, DateTimeKind.Utc));
        Assert.Equal("0.4.20270204.120000", await VersionAsync());
        Assert.Equal("0.5.0", await VersionAsync(isRelease: true));

        Write("version.txt", "1.0.0\n");
        Assert.Equal("0.999.20270204.120000", await VersionAsync());
    }

    [Fact]
    public async Task Library_shows_the_version_of_its_package()
    {
        Write("other/Library/Library.csproj", "<Project Sdk=\"Microsoft.NET.Sdk\"><PropertyGroup><IsPackable>true</IsPackable></PropertyGroup></Project>");

        await DotNet.RunAsync(_root, "pack", "other/Library", "--output", "feed");

        await ZipFile.ExtractToDirectoryAsync(Path.Combine(_root, "feed", "Library.0.4.20270102.509.nupkg"), Path.Combine(_root, "package"));
        Assert.Equal("0.4.20270102.509", FileVersionInfo.GetVersionInfo(Path.Combine(_root, "package", "lib", "net11.0", "Library.dll")).ProductVersion);
    }

    /// <summary>Network references the project of its package, and the filter does not name it.</summary>
    [Fact]
    public async Task Contained_library_is_built_and_shows_the_version_of_its_package()
    {
        const string Protocol = "src/Barnabas.Protocol/Barnabas.Protocol.csproj", Network = "src/Barnabas.Network/Barnabas.Network.csproj";
        const string Client = "src/Barnabas.Client.Some/Barnabas.Client.Some.csproj";
        WriteProduct(Protocol, isPackable: true, "");
        WriteProduct(Network, isPackable: false, $"../../{Protocol}");
        WriteProduct(Client, isPackable: true, $"../../{Protocol};../../{Network}");
        Write("All.slnx", $"""<Solution><Project Path="{Protocol}" /><Project Path="{Network}" /><Project Path="{Client}" /></Solution>""");
        Write("Packages.slnf", $$"""{ "solution": { "path": "All.slnx", "projects": ["{{Protocol}}", "{{Client}}"] } }""");

        await DotNet.RunAsync(_root, "pack", "Packages.slnf", "--output", "feed", "-warnaserror", "-p:PackageVersion=0.4.1");

        await ZipFile.ExtractToDirectoryAsync(Path.Combine(_root, "feed", "Barnabas.Protocol.0.4.1.nupkg"), Path.Combine(_root, "package"));
        Assert.Equal("0.4.1", FileVersionInfo.GetVersionInfo(Path.Combine(_root, "package/lib/net11.0/Barnabas.Network.dll")).ProductVersion);
        Assert.Equal(["release"], Directory.GetDirectories(Path.Combine(_root, "artifacts/bin/Barnabas.Network")).Select(Path.GetFileName));
    }

    [Fact]
    public async Task Executable_has_the_version_of_its_package_without_being_packed()
    {
        const string Properties = "<OutputType>Exe</OutputType><IsPackable>true</IsPackable><PackAsTool>true</PackAsTool>";
        Write("other/Tool/Tool.csproj", $"<Project Sdk=\"Microsoft.NET.Sdk\"><PropertyGroup>{Properties}</PropertyGroup></Project>");
        Write("other/Tool/Program.cs", "Console.Write(AppContext.GetData(\"Barnabas.Version\"));\n");
        Assert.Equal("0.4.20270102.509", await DotNet.RunAsync(_root, "run", "--project", "other/Tool"));

        Change("src/Some/One.cs", new(2027, 2, 4, 11, 0, 0, DateTimeKind.Utc));
        Assert.Equal("0.4.20270204.110000", await DotNet.RunAsync(_root, "run", "--project", "other/Tool", "--no-restore"));
    }

    private async Task<string> VersionAsync(bool isRelease = false) => (await DotNet.RunAsync(
        _root, "msbuild", "src/Some", "-t:SetPackageVersion", "-getProperty:PackageVersion", $"-p:IsBarnabasRelease={isRelease}")).Trim();

    private void WriteProduct(string project, bool isPackable, string references)
    {
        Write($"{Path.GetDirectoryName(project)}/README.md", "# Some");
        Write(project, $"""
            <Project Sdk="Microsoft.NET.Sdk">
              <PropertyGroup><IsPackable>{isPackable}</IsPackable><References>{references}</References></PropertyGroup>
              <ItemGroup>
                <PackageReference Remove="@(PackageReference)" />
                <AdditionalFiles Remove="@(AdditionalFiles)" />
                <ProjectReference Include="$(References)" />
              </ItemGroup>
            </Project>
            """);
    }

    private void Change(string file, DateTime time)
    {
        Write(file, "// changed");
        File.SetLastWriteTimeUtc(Path.Combine(_root, file), time);
    }

    private void Write(string file, string text)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(Path.Combine(_root, file))!);
        File.WriteAllText(Path.Combine(_root, file), text);
    }
}
