using Barnabas.Storage.Tiering.Stores;

namespace Barnabas.Tests;

/// <summary>Reports that every conditional write has succeeded, as a faulty proxy may.</summary>
internal sealed class AgreeableStore(IObjectStore inner) : IObjectStore
{
    public string Location => inner.Location;

    public async Task<bool> TryPutAsync(string key, ReadOnlyMemory<byte> content, string? expectedVersion, CancellationToken cancellation)
    {
        await inner.TryPutAsync(key, content, expectedVersion, cancellation);
        return true;
    }

    public Task PutAsync(string key, ObjectContent content, CancellationToken cancellation) => inner.PutAsync(key, content, cancellation);

    public Task<StoredObject?> GetAsync(string key, int maxBytes, CancellationToken cancellation) =>
        inner.GetAsync(key, maxBytes, cancellation);

    public Task<int> ReadAsync(string key, long position, Memory<byte> destination, CancellationToken cancellation) =>
        inner.ReadAsync(key, position, destination, cancellation);

    public Task<ObjectPage> ListAsync(string prefix, string? continuation, CancellationToken cancellation) =>
        inner.ListAsync(prefix, continuation, cancellation);

    public Task DeleteAsync(string key, CancellationToken cancellation) => inner.DeleteAsync(key, cancellation);

    public void Dispose() => inner.Dispose();
}
