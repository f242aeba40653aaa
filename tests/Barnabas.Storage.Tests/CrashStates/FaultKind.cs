namespace Barnabas.Storage.Tests.CrashStates;

internal enum FaultKind
{
    None,

    /// <summary>ENOSPC for this step, and for every later step of the operation that needs space.</summary>
    NoSpace,

    /// <summary>ENOSPC for this step only, even if it overwrites, as on a file system that copies on write.</summary>
    NoSpaceOnce,

    /// <summary>EIO for this step only.</summary>
    IoError,

    /// <summary>The process dies before this step. The page cache survives.</summary>
    Kill,
}
