using Barnabas.Memory;
using Barnabas.Storage.Disk;
using Barnabas.Threading;

namespace Barnabas.Storage.Tiering.Cache;

/// <summary>
/// Copies bytes out of the cache, and downloads them again if their file fails. Never blocks its caller. Thread-safe.
/// </summary>
internal sealed class CacheReader(RemoteCache cache, Threads threads, TimeProvider time)
{
    private const int MaxThreads = 4;

    public RemoteCache Cache => cache;

    /// <summary>
    /// For reads of files that have left the page cache. They are not the node's, so a cache that hangs delays no log.
    /// </summary>
    public DiskThreads Threads { get; } = new(threads, "remote reads", static () => MaxThreads);

    /// <summary>Fills <paramref name="destination"/> from a position, one chunk at a time.</summary>
    public async ValueTask CopyAsync(CachedObject from, long position, Memory<byte> destination, CacheAccess access)
    {
        while (!destination.IsEmpty)
        {
            int count = (int)Math.Min(destination.Length, from.EndOfChunk(position) - position);
            ArgumentOutOfRangeException.ThrowIfNegativeOrZero(count);
            cache.Unpin(await CopyAndPinAsync(from, position, destination[..count], access).ConfigureAwait(false));
            destination = destination[count..];
            position += count;
        }
    }

    /// <summary>Fills <paramref name="destination"/> from a single chunk, and returns that chunk pinned.</summary>
    public async ValueTask<CacheEntry> CopyAndPinAsync(
        CachedObject from, long position, Memory<byte> destination, CacheAccess access)
    {
        int offset = (int)(position - from.StartOfChunk(position));
        while (true)
        {
            CacheEntry entry = await cache.PinAsync(from.ChunkAt(position), access).ConfigureAwait(false);
            bool isCopied = false;
            try
            {
                if (!entry.TryCopy(offset, destination.Span) && !TryRead(entry.File!, offset, destination.Span))
                {
                    access.AnnounceWait();
                    await ReadColdAsync(entry.File!, offset, destination, access.Cancellation).ConfigureAwait(false);
                }

                isCopied = true;
                return entry;
            }
            catch (Exception failure) when (failure is IOException or TimeoutException)
            {
                // The cache now writes no files for a while, so the next round reads from memory.
                cache.OnFileFailed(entry, failure);
            }
            finally
            {
                if (!isCopied)
                {
                    cache.Unpin(entry);
                }
            }
        }
    }

    /// <summary>
    /// Forgets the chunks of a range that has failed a check. Returns whether another read would download any of them.
    /// </summary>
    public bool Distrust(CachedObject of, long position, long length) =>
        of.Chunks(position, length).Count(chunk => cache.Distrust(chunk.Key)) > 0;

    /// <summary>Returns false if the bytes are not in the page cache.</summary>
    public static bool TryRead(CacheFile file, int position, Span<byte> destination)
    {
        using (DiskWaits.Refuse())
        {
            try
            {
                file.ReadExactly(position, destination);
                return true;
            }
            catch (DiskWaitException)
            {
                return false;
            }
        }
    }

    /// <summary>Reads through a buffer of its own, because the read goes on after the caller has given up.</summary>
    private async Task ReadColdAsync(CacheFile file, int position, Memory<byte> destination, CancellationToken cancellation)
    {
        int length = destination.Length;
        Task<byte[]> reading = Threads.Run(() =>
        {
            byte[] buffer = SharedArrays.Rent(length);
            file.ReadExactly(position, buffer.AsSpan(0, length));
            return buffer;
        });
        byte[] bytes = await reading.WaitAsync(RemoteCache.DiskTimeout, time, cancellation).ConfigureAwait(false);
        bytes.AsSpan(0, length).CopyTo(destination.Span);
        SharedArrays.Return(bytes);
    }
}
