using Barnabas.Memory;
using Barnabas.Storage.Tiering.Stores;

namespace Barnabas.ObjectStores;

/// <summary>The memory of all uploads to one store. Uploads take turns part by part, so none starves. Thread-safe.</summary>
internal sealed class PartBuffers(long maxBytes)
{
    /// <summary>Above S3's minimum of 5 MiB, and far below its maximum and Azure's.</summary>
    public const int PartBytes = 8 << 20;

    /// <summary>A manifest does not wait behind the parts of other segments.</summary>
    private const int MaxUncountedBytes = 32 << 10;

    private readonly SemaphoreSlim _free = new((int)Math.Max(1, maxBytes / PartBytes));

    /// <summary>Waits for memory, and fills it with the part that begins at a position. Pass the result to <see cref="SendAsync"/>.</summary>
    public async Task<PartBody> ReadAsync(ObjectContent content, long position, IEnumerable<Task> sending, CancellationToken cancellation)
    {
        int length = (int)Math.Min(PartBytes, content.Length - position);
        if (length > MaxUncountedBytes)
        {
            // The deadline runs while this upload is sending, because its own parts may be those that hang.
            Task turn = _free.WaitAsync(cancellation);
            foreach (Task part in sending)
            {
                await Task.WhenAny(turn, part).ConfigureAwait(false);
            }

            await content.WithoutDeadlineAsync(() => turn).ConfigureAwait(false);
        }

        try
        {
            byte[] array = SharedArrays.Rent(length);
            await content.ReadAsync(position, array.AsMemory(0, length), cancellation).ConfigureAwait(false);
            return new PartBody(array, length, content);
        }
        catch
        {
            Release(length);
            throw;
        }
    }

    /// <summary>Sends a part and frees its memory.</summary>
    public async Task SendAsync(PartBody part, Func<PartBody, Task> send)
    {
        try
        {
            await send(part).ConfigureAwait(false);

            // Not after a failure, when the connection may still be reading the array.
            SharedArrays.Return(part.Array);
        }
        finally
        {
            Release(part.Count);
        }
    }

    private void Release(int length)
    {
        if (length > MaxUncountedBytes)
        {
            _free.Release();
        }
    }
}
