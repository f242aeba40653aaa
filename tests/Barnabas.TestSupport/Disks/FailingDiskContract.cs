using Barnabas.Storage.Disk;

namespace Barnabas.Tests;

/// <summary>The contract of a disk whose syncs can fail. No such failure is transient, because a retry would succeed without the lost bytes.</summary>
public abstract class FailingDiskContract : DiskContract
{
    internal FailingDiskContract(IDisk disk)
        : base(disk)
    {
    }

    [Theory]
    [InlineData(SyncFault.IoError)]
    [InlineData(SyncFault.NoSpace)]
    public async Task Failed_sync_of_a_file_is_final(int error)
    {
        using IDiskFile file = Disk.Open(PathOf("a"), create: true);
        file.Write("lost"u8, 0);

        IOException failure = await FailureOfAsync(file.Flush, error);

        Assert.False(failure.IsTransient());
    }

    [Theory]
    [InlineData(SyncFault.IoError)]
    [InlineData(SyncFault.NoSpace)]
    public async Task Failed_sync_of_a_directory_is_final(int error)
    {
        IOException failure = await FailureOfAsync(() => Disk.SyncDirectory(Root), error);

        Assert.False(failure.IsTransient());
    }

    /// <summary>Lets a sync fail with this errno, or with the only one that the disk can simulate.</summary>
    protected abstract Task<IOException> FailureOfAsync(Action sync, int error);

    protected static Task<IOException> FailureOf(Action sync) => Task.FromResult(Assert.ThrowsAny<IOException>(sync));
}
