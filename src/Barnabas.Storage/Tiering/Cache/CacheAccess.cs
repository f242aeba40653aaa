using Barnabas.Storage.Disk;

namespace Barnabas.Storage.Tiering.Cache;

/// <summary>
/// One read or search on its way through the cache. The same code serves a network thread's first try and the read
/// that waits. The first try returns a miss if <see cref="RemoteCache.Lacks"/> its records. Any other reason to wait, such as
/// a cold file or a full budget, ends it with a <see cref="DiskWaitException"/>.
/// </summary>
internal sealed class CacheAccess(bool mayWait, CancellationToken cancellation)
{
    public bool MayWait => mayWait;

    public CancellationToken Cancellation => cancellation;

    /// <summary>Whether it has needed a download.</summary>
    public bool HasMissed { get; set; }

    /// <summary>
    /// The entry that it has used last, pinned until <see cref="RemoteCache.Release"/>. A read looks at a range many
    /// times, and a full cache would evict it in between.
    /// </summary>
    public CacheEntry? Held { get; set; }

    /// <summary>Called before anything that waits.</summary>
    public void AnnounceWait()
    {
        if (!mayWait)
        {
            throw new DiskWaitException();
        }
    }
}
