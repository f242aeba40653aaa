using System.Security.Cryptography;

namespace Barnabas.Apache.Tests.Logs;

/// <summary>Builds the storage of the oldest release that a broker can go back to, from the repository's history, with a program that reads logs.</summary>
internal static class EarlierRelease
{
    private const string Name = "0.3.0";

    /// <summary>Only the part of the protocol that the storage needs, because the messages take most of the time of a build.</summary>
    private const string Project = """
        <Project Sdk="Microsoft.NET.Sdk">
          <PropertyGroup>
            <OutputType>Exe</OutputType>
            <TargetFramework>net11.0</TargetFramework>
            <Nullable>enable</Nullable>
            <ImplicitUsings>enable</ImplicitUsings>
            <AllowUnsafeBlocks>true</AllowUnsafeBlocks>
            <InvariantGlobalization>true</InvariantGlobalization>
            <RunAnalyzers>false</RunAnalyzers>
            <UseAppHost>false</UseAppHost>
            <NoWarn>BARNABAS001</NoWarn>
          </PropertyGroup>
          <ItemGroup>
            <PackageReference Include="K4os.Compression.LZ4" />
            <PackageReference Include="Microsoft.Extensions.Logging.Abstractions" />
            <PackageReference Include="Snappier" />
            <PackageReference Include="System.IO.Hashing" />
            <PackageReference Include="ZstdSharp.Port" />
          </ItemGroup>
        </Project>
        """;

    private static readonly string[] Paths =
    [
        "Directory.Packages.props",
        "src/InternalUse.cs",
        "src/Barnabas.Storage",
        "src/Barnabas.Protocol/Configuration",
        "src/Barnabas.Protocol/Errors",
        "src/Barnabas.Protocol/Records",
        "src/Barnabas.Protocol/Threading",
        "src/Barnabas.Protocol/Wire/KafkaUuid.cs",
    ];

    /// <summary>Returns the path of the program, which is kept for later runs. Skips the test in a clone without that commit.</summary>
    public static async Task<string> BuildAsync()
    {
        var release = new Release(Name);
        release.RequireTier();
        string source = Path.Combine(Repository.Root, "tests", "Barnabas.Apache.Tests", "Logs", "EarlierLogs.cs.txt");
        string version = Convert.ToHexStringLower(SHA256.HashData(await File.ReadAllBytesAsync(source)))[..8];
        string output = Path.Combine(Release.Cache, $"{Name}-{version}");
        string program = Path.Combine(output, "EarlierLogs.dll");
        if (File.Exists(program))
        {
            return program;
        }

        using var work = new TemporaryDirectory();
        await release.ExportAsync(work.Path, Paths);
        File.Copy(source, Path.Combine(work.Path, "Program.cs"));
        string project = Path.Combine(work.Path, "EarlierLogs.csproj");
        await File.WriteAllTextAsync(project, Project);
        string partial = $"{output}-{Guid.NewGuid():N}";
        (await Tool.RunAsync("dotnet", ["build", project, "-o", partial, "-v", "q", "-m:1", "-nodeReuse:false"], bound: TimeSpan.FromMinutes(10))).Succeeded();
        Release.Keep(partial, output);
        return program;
    }
}
