using Barnabas.Memory;
using Barnabas.Threading;

namespace Barnabas.Storage.Tiering.Stores;

/// <summary>What a store needs from the node or the tool that opens it.</summary>
internal sealed record StoreContext(Threads Threads, TimeProvider Time)
{
    /// <summary>
    /// Whether the cluster is known to have objects in the store. An empty directory is then taken for a share that is not mounted.
    /// Called on any thread.
    /// </summary>
    public Func<bool> ExpectsObjects { get; init; } = static () => false;

    /// <summary>The memory for the parts of all uploads to S3 or Azure together. One part is always allowed.</summary>
    public long MaxUploadBytes { get; init; } = Math.Clamp(MemoryBudget.HeapOfProcess / 32, 8 << 20, 64 << 20);
}
