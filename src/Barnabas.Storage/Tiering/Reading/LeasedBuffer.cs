using Barnabas.Memory;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Tiering.Cache;
using Barnabas.Storage.Tiering.Stores;

namespace Barnabas.Storage.Tiering.Reading;

/// <summary>A pooled array that counts in the memory budget. Its owner disposes it once.</summary>
internal sealed class LeasedBuffer(MemoryLease lease, int length) : IDisposable
{
    private readonly byte[] _array = SharedArrays.Rent(length);

    public Memory<byte> Memory => _array.AsMemory(0, length);

    /// <exception cref="ObjectStoreException">The budget had no room in time.</exception>
    public static async ValueTask<LeasedBuffer> RentAsync(MemoryBudget memory, string owner, int length, CacheAccess access)
    {
        MemoryLease? lease = null;
        try
        {
            lease = access.MayWait
                ? await memory.ReserveAsync(owner, MemoryUse.RemoteReads, length, access.Cancellation).ConfigureAwait(false)
                : memory.TryReserve(owner, MemoryUse.RemoteReads, length) ?? throw new DiskWaitException();
            return new LeasedBuffer(lease, length);
        }
        catch (Exception failure) when (failure is MemoryLimitException or OutOfMemoryException)
        {
            lease?.Dispose();
            throw new ObjectStoreException(StoreFault.Unavailable, $"Cannot read remote records now. {failure.Message}", failure);
        }
    }

    public void Dispose()
    {
        SharedArrays.Return(_array);
        lease.Dispose();
    }
}
