using Barnabas.Storage.Disk;

namespace Barnabas.Tests;

/// <summary>The contract of the real disk and of those that wrap it, with system calls that really fail or hang.</summary>
public abstract class RealDiskContract : FailingDiskContract
{
    private static readonly TimeSpan Bound = TimeSpan.FromMinutes(1);

    internal RealDiskContract(IDisk disk)
        : base(disk)
    {
    }

    [Fact]
    public async Task Slow_sync_holds_up_only_its_caller()
    {
        using IDiskFile slow = Disk.Open(PathOf("slow"), create: true);
        Task flushed;
        using (var fault = SyncFault.Hold(path => path == PathOf("slow")))
        {
            flushed = SyncFault.RunAsync(slow.Flush);
            await fault.Hit.WaitAsync(Bound);

            await SyncFault.RunAsync(() =>
            {
                slow.Write("more"u8, 0);
                Assert.Equal(4, slow.Read(new byte[4], 0));
                Disk.ReplaceFile(PathOf("other"), "synced meanwhile");
            }).WaitAsync(Bound);

            Assert.False(flushed.IsCompleted);
        }

        await flushed.WaitAsync(Bound);
    }

    protected override async Task<IOException> FailureOfAsync(Action sync, int error)
    {
        using var fault = SyncFault.Fail(path => path.StartsWith(Root, StringComparison.Ordinal), error);
        return await SyncFault.RunAsync(() => Assert.ThrowsAny<IOException>(sync));
    }
}
