using Barnabas.Storage.Disk;

namespace Barnabas.Storage.Tests;

/// <summary>Linux refuses to sync devices and /proc, which gives a real failure of the system call without a broken disk.</summary>
public sealed class SystemSyncTests
{
    [Fact]
    public void Failed_sync_of_a_file_is_reported()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "Needs Linux.");
        using IDiskFile file = FileDisk.Instance.Open("/dev/null", create: false);

        var failure = Assert.Throws<SyncFailedException>(file.Flush);

        Assert.StartsWith("/dev/null could not be synced", failure.Message);
        Assert.False(failure.IsTransient());
    }

    [Fact]
    public void File_system_that_cannot_sync_directories_is_told_from_a_broken_one()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "Needs Linux.");

        Assert.Throws<SyncUnsupportedException>(static () => FileDisk.Instance.SyncDirectory("/proc/self"));
    }
}
