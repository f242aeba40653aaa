using System.Reflection;
using System.Runtime.InteropServices;

namespace Barnabas.Platforms.Tests.Systems;

/// <summary>An installation of only the next major release of .NET, made from NuGet's runtime packs. The path has just a wrapper of it, as with Homebrew.</summary>
internal sealed class NextDotNet
{
    private static readonly Dictionary<string, string?> FromProject =
        typeof(NextDotNet).Assembly.GetCustomAttributes<AssemblyMetadataAttribute>().ToDictionary(static pair => pair.Key, static pair => pair.Value);

    public NextDotNet(string directory)
    {
        Assert.SkipUnless(RuntimeInformation.OSArchitecture == Architecture.X64, "This machine is not x64.");
        string root = Path.Combine(directory, "libexec");
        Install(root, "Microsoft.NETCore.App");
        Install(root, "Microsoft.AspNetCore.App");
        Copy(Path.Combine(root, "shared", "Microsoft.NETCore.App", Version, "libhostfxr.so"), Path.Combine(root, "host", "fxr", Version));

        // The packs lack this launcher, which only loads the library above.
        Copy(Path.Combine(RuntimeEnvironment.GetRuntimeDirectory(), "../../../dotnet"), root);

        Wrapper = Path.Combine(Directory.CreateDirectory(Path.Combine(directory, "bin")).FullName, "dotnet");
        File.WriteAllText(Wrapper, $"#!/bin/sh\nexec '{root}/dotnet' \"$@\"\n");
        if (!OperatingSystem.IsWindows())
        {
            File.SetUnixFileMode(Wrapper, UnixFileMode.UserRead | UnixFileMode.UserExecute);
        }
    }

    public static string Version => FromProject["NextDotNet"]!;

    public string Wrapper { get; }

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
