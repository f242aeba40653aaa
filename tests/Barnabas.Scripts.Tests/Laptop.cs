using System.Diagnostics;
using System.Runtime.InteropServices;

namespace Barnabas.Scripts.Tests;

/// <summary>
/// Our scripts and build files around a tiny program that has a warning, on a machine with all that has stopped a user's build. The files come from a
/// ZIP download of another time zone, and lie among other people's settings. Two feeds and a proxy do not answer, and <c>dotnet</c> is a wrapper.
/// </summary>
internal sealed class Laptop : IDisposable
{
    private static readonly string[] BuildFiles =
    [
        "BannedSymbols.txt", "Directory.Build.props", "Directory.Build.rsp", "Directory.Build.targets", "Directory.Packages.props",
        "Directory.Solution.props", "global.json", "version.txt",
    ];

    private readonly TemporaryDirectory _home = new();
    private readonly string _unreachable = $"http://127.0.0.1:{Ports.Next()}";
    private readonly string _root;

    public Laptop()
    {
        _root = _home.Combine("Zoë's drive - Example, Inc (R&D)/barnabas-main");
        WriteDownload();
        WriteSettingsOfOthers();
        ScriptedRepository.Script(_home.Combine("wrapper/dotnet"), $"exec '{DotNetRoot}/dotnet' \"$@\"");
    }

    public string DotNetRoot { get; } = Path.GetFullPath(Path.Combine(RuntimeEnvironment.GetRuntimeDirectory(), "../../..")).TrimEnd('/');

    public void Dispose() => _home.Dispose();

    public async Task<CommandResult> RunAsync(string command)
    {
        ProcessStartInfo start = new("bash", ["-c", command])
        {
            WorkingDirectory = _root,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        start.Environment.Remove("BARNABAS_STRICT");
        start.Environment.Remove("CI");
        start.Environment["PATH"] = $"{_home.Combine("wrapper")}:{start.Environment["PATH"]}";
        start.Environment["DOTNET_ROOT"] = _home.Combine("uninstalled");
        start.Environment["HTTP_PROXY"] = _unreachable;
        start.Environment["CDPATH"] = ".";
        start.Environment["Platform"] = "MCD";
        start.Environment["MSBUILDDISABLENODEREUSE"] = "1";
        start.Environment["NUGET_ENHANCED_MAX_NETWORK_TRY_COUNT"] = "1";
        using Process process = ScriptProcess.Start(start);
        return await ScriptedClone.FinishAsync(process);
    }

    /// <summary>The compilation ahead of time would write into the directory while it is being deleted.</summary>
    public Task UntilBuildHasEndedAsync() => Poll.UntilAsync("the exit of the build in the background", TimeSpan.FromMinutes(5), async () =>
        !(await RunAsync("ps -A -ww -o args=")).Output.Split('\n').Any(line => line.Contains(_home.Path) && line.Contains("build.sh")));

    private void WriteDownload()
    {
        var scripts = Directory.GetFiles(Path.Combine(Repository.Root, "bin")).Select(static path => $"bin/{Path.GetFileName(path)}");
        foreach (string file in BuildFiles.Concat(scripts))
        {
            Write(file, Repository.Read(file));
        }

        Write("protocol/README.md", "");
        Write("tools/Barnabas.Protocol.Generator/Schemas/README.md", "");
        Write("Laptop.slnx", """<Solution><Project Path="src/Barnabas.Cli/Barnabas.Cli.csproj" /></Solution>""");
        Write("src/Barnabas.Cli/Barnabas.Cli.csproj", """
            <Project Sdk="Microsoft.NET.Sdk">
              <PropertyGroup>
                <OutputType>Exe</OutputType>
                <AssemblyName>barnabas</AssemblyName>
              </PropertyGroup>
            </Project>
            """);
        Write("src/Barnabas.Cli/Program.cs", """
            #warning A newer compiler has found something.
            Console.WriteLine($"DOTNET_ROOT={Environment.GetEnvironmentVariable("DOTNET_ROOT")}");
            """);
        File.SetLastWriteTimeUtc(Path.Combine(_root, "version.txt"), DateTime.UtcNow.AddHours(9));
    }

    private void WriteSettingsOfOthers()
    {
        const string Failing = """<Project><Import Project="missing.props" /></Project>""";
        Write("../Directory.Build.props", Failing);
        Write("../Directory.Build.targets", Failing);
        Write("../Directory.Solution.props", Failing);
        Write("../Directory.Build.rsp", "-warnaserror");
        Write("../NuGet.Config", $"""
            <configuration>
              <packageSources>
                <clear />
                <add key="public" value="{_unreachable}/public/index.json" allowInsecureConnections="true" />
                <add key="company" value="{_unreachable}/company/index.json" allowInsecureConnections="true" />
              </packageSources>
            </configuration>
            """);
    }

    private void Write(string name, string text)
    {
        string path = Path.GetFullPath(name, _root);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllText(path, text);
    }
}
