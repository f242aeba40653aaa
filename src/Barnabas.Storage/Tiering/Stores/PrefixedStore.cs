namespace Barnabas.Storage.Tiering.Stores;

/// <summary>The part of another store whose keys begin with a prefix. No key leads out of it. Owns that store. Thread-safe.</summary>
/// <param name="inner">The whole bucket.</param>
/// <param name="keyPrefix">Put before each key as it is, so it need not end with a slash.</param>
internal sealed class PrefixedStore(IObjectStore inner, string keyPrefix) : IObjectStore
{
    public string Location { get; } = keyPrefix.Length == 0 ? inner.Location : $"{inner.Location.TrimEnd('/')}/{keyPrefix}";

    public async Task PutAsync(string key, ObjectContent content, CancellationToken cancellation) =>
        await inner.PutAsync(Whole(key), content, cancellation).ConfigureAwait(false);

    public async Task<bool> TryPutAsync(string key, ReadOnlyMemory<byte> content, string? expectedVersion, CancellationToken cancellation) =>
        await inner.TryPutAsync(Whole(key), content, expectedVersion, cancellation).ConfigureAwait(false);

    public async Task<StoredObject?> GetAsync(string key, int maxBytes, CancellationToken cancellation) =>
        await inner.GetAsync(Whole(key), maxBytes, cancellation).ConfigureAwait(false);

    public async Task<int> ReadAsync(string key, long position, Memory<byte> destination, CancellationToken cancellation) =>
        await inner.ReadAsync(Whole(key), position, destination, cancellation).ConfigureAwait(false);

    public async Task<ObjectPage> ListAsync(string prefix, string? continuation, CancellationToken cancellation)
    {
        string whole = keyPrefix + StoreKeys.CheckedPrefix(prefix, Location);
        ObjectPage page = await inner.ListAsync(whole, continuation, cancellation).ConfigureAwait(false);
        IEnumerable<ListedObject> objects = page.Objects
            .Where(listed => listed.Key.StartsWith(whole, StringComparison.Ordinal))
            .Select(listed => listed with { Key = listed.Key[keyPrefix.Length..] });

        // The vendors' consoles make an empty object for each folder, whose key ends with a slash.
        return page with { Objects = [.. objects.Where(static listed => StoreKeys.IsValid(listed.Key))] };
    }

    public async Task DeleteAsync(string key, CancellationToken cancellation) =>
        await inner.DeleteAsync(Whole(key), cancellation).ConfigureAwait(false);

    public Task AbortUploadsAsync(string prefix, Func<string, DateTimeOffset?, bool> isAbandoned, CancellationToken cancellation) =>
        inner.AbortUploadsAsync(keyPrefix + prefix, (key, began) => isAbandoned(key[keyPrefix.Length..], began), cancellation);

    public void Dispose() => inner.Dispose();

    private string Whole(string key) => StoreKeys.Checked(keyPrefix + StoreKeys.Checked(key, Location), Location);
}
