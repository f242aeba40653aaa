using Barnabas.Storage.Tiering.Stores;

namespace Barnabas.Storage.Tiering.Claims;

/// <summary>Lets a write or a deletion reach another store only with a lease on its claim. Thread-safe.</summary>
/// <param name="inner">The caller disposes of it.</param>
/// <param name="requireLease">Fails with an <see cref="ObjectStoreException"/> if there is no lease.</param>
internal sealed class GuardedStore(IObjectStore inner, Func<CancellationToken, Task> requireLease) : IObjectStore
{
    public string Location => inner.Location;

    public async Task PutAsync(string key, ObjectContent content, CancellationToken cancellation)
    {
        await requireLease(cancellation).ConfigureAwait(false);
        await inner.PutAsync(key, new GuardedContent(content, requireLease), cancellation).ConfigureAwait(false);
    }

    public async Task<bool> TryPutAsync(
        string key, ReadOnlyMemory<byte> content, string? expectedVersion, CancellationToken cancellation)
    {
        await requireLease(cancellation).ConfigureAwait(false);
        return await inner.TryPutAsync(key, content, expectedVersion, cancellation).ConfigureAwait(false);
    }

    public async Task DeleteAsync(string key, CancellationToken cancellation)
    {
        await requireLease(cancellation).ConfigureAwait(false);
        await inner.DeleteAsync(key, cancellation).ConfigureAwait(false);
    }

    public async Task AbortUploadsAsync(string prefix, Func<string, DateTimeOffset?, bool> isAbandoned, CancellationToken cancellation)
    {
        await requireLease(cancellation).ConfigureAwait(false);
        await inner.AbortUploadsAsync(prefix, isAbandoned, cancellation).ConfigureAwait(false);
    }

    public Task<StoredObject?> GetAsync(string key, int maxBytes, CancellationToken cancellation) =>
        inner.GetAsync(key, maxBytes, cancellation);

    public Task<int> ReadAsync(string key, long position, Memory<byte> destination, CancellationToken cancellation) =>
        inner.ReadAsync(key, position, destination, cancellation);

    public Task<int> ReadInPlaceAsync(string key, long position, Memory<byte> destination, CancellationToken cancellation) =>
        inner.ReadInPlaceAsync(key, position, destination, cancellation);

    public Task<ObjectPage> ListAsync(string prefix, string? continuation, CancellationToken cancellation) =>
        inner.ListAsync(prefix, continuation, cancellation);

    public void Dispose()
    {
    }

    /// <summary>An upload may wait for its turn and its quota without limit, so each of its parts needs the lease.</summary>
    private sealed class GuardedContent(ObjectContent content, Func<CancellationToken, Task> requireLease) : ObjectContent
    {
        public override long Length => content.Length;

        public override async ValueTask ReadAsync(long position, Memory<byte> destination, CancellationToken cancellation)
        {
            await content.ReadAsync(position, destination, cancellation).ConfigureAwait(false);
            await requireLease(cancellation).ConfigureAwait(false);
        }
    }
}
