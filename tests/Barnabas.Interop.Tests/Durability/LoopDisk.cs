using System.ComponentModel;
using System.Runtime.InteropServices;

namespace Barnabas.Interop.Tests.Durability;

/// <summary>A file system in an image, which can lose all that the kernel has not written. It imitates no cache of a drive.</summary>
/// <param name="type">ext4 or xfs.</param>
internal sealed class LoopDisk(string type) : IAsyncDisposable
{
    private const nuint Shutdown = 0x8004587D; // EXT4_IOC_SHUTDOWN and XFS_IOC_GOINGDOWN
    private const uint WithoutJournal = 2; // GOING_FLAGS_NOLOGFLUSH of both

    private readonly TemporaryDirectory _work = new();
    private bool _isMounted;

    public string Path => System.IO.Path.Combine(_work.Path, "disk");

    private bool IsExt4 => type == "ext4";

    private string Image => System.IO.Path.Combine(_work.Path, "disk.img");

    /// <summary>Skips the test where mounting is not allowed.</summary>
    public async Task CreateAsync()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux() && Tool.OnPath($"mkfs.{type}"), $"There is no mkfs.{type} here.");
        Directory.CreateDirectory(Path);
        string[] arguments = IsExt4
            ? ["-q", "-E", "lazy_itable_init=1,lazy_journal_init=1", Image, "2G"]
            : ["-q", "-d", $"file,name={Image},size=2g"];
        (await Tool.RunAsync($"mkfs.{type}", arguments)).Succeeded();
        ToolResult mounted = await MountAsync();
        Assert.SkipUnless(_isMounted, $"Mounting a loop device is not allowed: {mounted.Error.Trim()}");
    }

    /// <summary>Stops the file system at once. It writes neither its dirty pages nor its journal.</summary>
    public void CutPower()
    {
        // The call must never reach the file system that has the mount point.
        Assert.True(_isMounted);
        using var file = File.OpenHandle(System.IO.Path.Combine(Path, "power"));
        uint flags = WithoutJournal;
        if (Control((int)file.DangerousGetHandle(), Shutdown, ref flags) != 0)
        {
            throw new Win32Exception(Marshal.GetLastPInvokeError());
        }
    }

    /// <summary>No process may have a file open.</summary>
    public async Task RestorePowerAsync()
    {
        await UnmountAsync();
        (await MountAsync()).Succeeded();
    }

    public async ValueTask DisposeAsync()
    {
        if (_isMounted)
        {
            await UnmountAsync();
        }

        _work.Dispose();
    }

    [DllImport("libc", EntryPoint = "ioctl", SetLastError = true)]
    private static extern int Control(int descriptor, nuint request, ref uint flags);

    private async Task<ToolResult> MountAsync()
    {
        ToolResult result = await Tool.RunAsync("mount", ["-o", IsExt4 ? "loop,noinit_itable" : "loop", Image, Path]);
        _isMounted = result.ExitCode == 0;
        if (_isMounted)
        {
            // The call needs a file, and this one exists only in the image.
            await File.WriteAllTextAsync(System.IO.Path.Combine(Path, "power"), "");
        }

        return result;
    }

    private async Task UnmountAsync()
    {
        (await Tool.RunAsync("umount", [Path])).Succeeded();
        _isMounted = false;
    }
}
