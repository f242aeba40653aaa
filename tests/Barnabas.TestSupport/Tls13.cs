using Barnabas.Protocol.Diagnostics;

namespace Barnabas.Tests;

/// <summary>.NET cannot serve TLS 1.3 on macOS and Windows 10. With <c>BARNABAS_PORTABLE=1</c>, test.sh turns it off on Linux too.</summary>
public static class Tls13
{
    private const int WindowsServer2022 = 20348;

    public static bool IsServed { get; } = LinuxPaths.AreOn || OperatingSystem.IsWindowsVersionAtLeast(10, 0, WindowsServer2022);

    /// <summary>Skips the test on a system without TLS 1.3.</summary>
    public static void Require(bool when = true) => Assert.SkipWhen(when && !IsServed, "This system does not serve TLS 1.3.");
}
