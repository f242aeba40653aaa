using System.Runtime.InteropServices;

namespace Barnabas.Platforms.Tests.Systems;

/// <summary>This machine with an empty environment, and with the system's programs except <c>dotnet</c> on the path.</summary>
public sealed class LinuxWithoutDotNet() : Platform("linux-x64")
{
    public int HttpPort { get; } = Ports.Next();

    private string Programs => Path.Combine(Scratch, "programs");

    public override string[] Command(string program) => ["env", "--ignore-environment", $"--chdir={Scratch}", $"PATH={Programs}", program];

    protected override (string Key, string Value)[] Settings() => [.. base.Settings(), ("barnabas.http.listener", $"127.0.0.1:{HttpPort}")];

    protected override Task PrepareAsync()
    {
        Assert.SkipUnless(RuntimeInformation.OSArchitecture == Architecture.X64, "This machine is not x64.");
        Directory.CreateDirectory(Programs);
        foreach (string program in Directory.EnumerateFiles("/usr/bin").Where(static path => Path.GetFileName(path) != "dotnet"))
        {
            File.CreateSymbolicLink(Path.Combine(Programs, Path.GetFileName(program)), program);
        }

        return Task.CompletedTask;
    }
}
