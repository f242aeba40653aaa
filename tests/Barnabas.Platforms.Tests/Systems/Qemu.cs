namespace Barnabas.Platforms.Tests.Systems;

/// <summary>Linux on arm64: QEMU translates the instructions, and this machine's kernel serves the system calls.</summary>
public sealed class Qemu() : Platform("linux-arm64")
{
    private const string Emulator = "qemu-aarch64-static";
    private const string Libraries = "/usr/aarch64-linux-gnu";

    /// <summary>QEMU does not notice when code is written through a second mapping, as .NET does by default.</summary>
    public override string[] Command(string program) => ["env", "DOTNET_EnableWriteXorExecute=0", Emulator, "-cpu", "neoverse-n1", "-L", Libraries, program];

    protected override Task PrepareAsync()
    {
        RequireStormOrFinishedArchives();
        Assert.SkipUnless(
            Tool.OnPath(Emulator) && File.Exists($"{Libraries}/lib/libstdc++.so.6"),
            "QEMU is not installed (Debian: qemu-user-static, libstdc++6-arm64-cross).");
        return Task.CompletedTask;
    }
}
