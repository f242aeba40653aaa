using Barnabas.Memory;
using Barnabas.Storage.Tiering.Cache;
using Barnabas.Storage.Tiering.Stores;

namespace Barnabas.Storage.Tiering.Reading;

/// <summary>A pooled array that counts in the memory budget. Its owner disposes it once.</summary>
internal sealed class LeasedBuffer(MemoryLease lease, int length) : IDisposable
{
    private readonly byte[] _array = SharedArrays.Rent(length);

    public Memory<byte> Memory => _array.AsMemory(0, length);

    /// <exception cref="ObjectStoreException">The budget had no room in time.</exception>
    public static async ValueTask<LeasedBuffer> RentAsync(ReadContext context, string owner, int length, CacheAccess access)
    {
        const MemoryUse Use = MemoryUse.RemoteReads;
        MemoryBudget memory = context.Memory;
        MemoryLease? lease = null;
        try
        {
            // Ask first, because a failed attempt would count as a refusal.
            lease = memory.HasRoom(owner, Use, length) ? memory.TryReserve(owner, Use, length) : null;
            if (lease is null)
            {
                access.AnnounceWait();

                // The readers that have the buffers may be waiting for the cache's memory.
                context.Reader.Cache.Release(access);
                lease = await memory.ReserveAsync(owner, Use, length, access.Cancellation).ConfigureAwait(false);
            }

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
