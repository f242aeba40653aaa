using System.ComponentModel;
using System.Runtime.InteropServices;

namespace Barnabas.Interop.Tests.Durability;

/// <summary>An ext4 file system in an image, which can lose all that the kernel has not written. It imitates no cache of a drive.</summary>
internal sealed class LoopDisk : IAsyncDisposable
{
    private const nuint Shutdown = 0x8004587D; // EXT4_IOC_SHUTDOWN
    private const uint WithoutJournal = 2; // EXT4_GOING_FLAGS_NOLOGFLUSH

    private readonly TemporaryDirectory _work = new();
    private bool _isMounted;

    public string Path => System.IO.Path.Combine(_work.Path, "disk");

    private string Image => System.IO.Path.Combine(_work.Path, "disk.img");

    /// <summary>Skips the test where mounting is not allowed.</summary>
    public async Task CreateAsync()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux() && Tool.OnPath("mkfs.ext4"), "There is no mkfs.ext4 here.");
        Directory.CreateDirectory(Path);
        (await Tool.RunAsync("mkfs.ext4", ["-q", "-E", "lazy_itable_init=1,lazy_journal_init=1", Image, "2G"])).Succeeded();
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
        ToolResult result = await Tool.RunAsync("mount", ["-o", "loop,noinit_itable", Image, Path]);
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
