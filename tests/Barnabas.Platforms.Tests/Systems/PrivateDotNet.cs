using System.Reflection;
using System.Runtime.InteropServices;

namespace Barnabas.Platforms.Tests.Systems;

/// <summary>An installation of .NET in a private directory, made from NuGet's runtime packs. The path has just a wrapper of it, as with Homebrew.</summary>
internal sealed class PrivateDotNet
{
    private static readonly Dictionary<string, string?> FromProject =
        typeof(PrivateDotNet).Assembly.GetCustomAttributes<AssemblyMetadataAttribute>().ToDictionary(static pair => pair.Key, static pair => pair.Value);

    public PrivateDotNet(string directory)
    {
        Assert.SkipUnless(RuntimeInformation.OSArchitecture == Architecture.X64, "This machine is not x64.");
        Root = Path.Combine(directory, "libexec");
        Install(Root, "Microsoft.NETCore.App");
        Install(Root, "Microsoft.AspNetCore.App");
        Copy(Path.Combine(Root, "shared", "Microsoft.NETCore.App", Version, "libhostfxr.so"), Path.Combine(Root, "host", "fxr", Version));

        // The packs lack this launcher, which only loads the library above.
        Copy(Path.Combine(RuntimeEnvironment.GetRuntimeDirectory(), "../../../dotnet"), Root);

        Wrapper = Path.Combine(Directory.CreateDirectory(Path.Combine(directory, "bin")).FullName, "dotnet");
        File.WriteAllText(Wrapper, $"#!/bin/sh\nexec '{Root}/dotnet' \"$@\"\n");
        if (!OperatingSystem.IsWindows())
        {
            File.SetUnixFileMode(Wrapper, UnixFileMode.UserRead | UnixFileMode.UserExecute);
        }
    }

    public string Root { get; }

    public string Wrapper { get; }

    private static string Version => FromProject["PrivateDotNet"]!;

    private static void Install(string root, string framework)
    {
        string pack = Path.Combine(FromProject["NuGetPackageRoot"]!, $"{framework.ToLowerInvariant()}.runtime.linux-x64", Version, "runtimes");
        foreach (string file in Directory.GetFiles(pack, "*", SearchOption.AllDirectories))
        {
            Copy(file, Path.Combine(root, "shared", framework, Version));
        }
    }

    private static void Copy(string file, string directory) =>
        File.Copy(file, Path.Combine(Directory.CreateDirectory(directory).FullName, Path.GetFileName(file)));
}
