using Barnabas.Storage.Disk;

namespace Barnabas.Storage.Tiering.Cache;

/// <summary>
/// One read or search on its way through the cache. If it may not wait, every step either completes at once or throws a
/// <see cref="DiskWaitException"/>. So the same code serves a network thread's first try and the read that waits.
/// </summary>
internal sealed class CacheAccess(bool mayWait, CancellationToken cancellation)
{
    public bool MayWait => mayWait;

    public CancellationToken Cancellation => cancellation;

    /// <summary>Whether it has waited for a download.</summary>
    public bool HasMissed { get; set; }

    /// <summary>The content that it could not wait for.</summary>
    public CacheKey? Lacked { get; set; }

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
