using Barnabas.Storage.Disk;
using Barnabas.Storage.Tests.CrashStates;

namespace Barnabas.Storage.Tests.Contracts;

/// <summary>The disks of this project under their contracts. The broker's tests have the others.</summary>
public static class Disks
{
    public sealed class FileDiskTests() : RealDiskContract(FileDisk.Instance);

    public sealed class WindowsDiskTests() : RealDiskContract(new WindowsDisk(FileDisk.Instance));

    public sealed class FaultyDiskTests() : FailingDiskContract(new FaultyDisk())
    {
        protected override Task<IOException> FailureOfAsync(Action sync, int error)
        {
            var disk = (FaultyDisk)Disk;
            disk.FullAtFlush = error == SyncFault.NoSpace;
            disk.Broken = error == SyncFault.IoError;
            return FailureOf(sync);
        }
    }

    public sealed class PowerCutDiskTests() : FailingDiskContract(new PowerCutDisk(TimeProvider.System))
    {
        protected override bool HasLocks => false;

        protected override Task<IOException> FailureOfAsync(Action sync, int error)
        {
            ((PowerCutDisk)Disk).ChangesLeft = 0;
            return FailureOf(sync);
        }
    }

    public sealed class CrashDiskTests() : FailingDiskContract(new CrashDisk(DiskState.Empty))
    {
        protected override Task<IOException> FailureOfAsync(Action sync, int error)
        {
            ((CrashDisk)Disk).Begin(new Fault(FaultKind.IoError, Step: 1));
            return FailureOf(sync);
        }
    }
}
