using System.Runtime.Versioning;

namespace Barnabas.Protocol.Diagnostics;

/// <summary>Chooses between the code for Linux's system calls and libraries, and the portable code that other systems run.</summary>
internal static class LinuxPaths
{
    /// <summary>Our tests set <c>BARNABAS_PORTABLE=1</c>, so that the portable code also runs on Linux (CONTRIBUTING.md).</summary>
    [SupportedOSPlatformGuard("linux")]
    public static bool AreOn { get; } = OperatingSystem.IsLinux() && Environment.GetEnvironmentVariable("BARNABAS_PORTABLE") != "1";
}
