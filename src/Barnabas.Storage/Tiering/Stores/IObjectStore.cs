namespace Barnabas.Storage.Tiering.Stores;

/// <summary>
/// A bucket, container or directory of objects. It knows keys and ranges, not segments. An object appears whole or not at
/// all. A call that fails may still have taken effect. Thread-safe, and never waits on the calling thread. Every failure is
/// an <see cref="ObjectStoreException"/>.
/// </summary>
internal interface IObjectStore : IDisposable
{
    /// <summary>The store's URL for messages, without secrets.</summary>
    string Location { get; }

    /// <summary>Creates or replaces an object.</summary>
    Task PutAsync(string key, ObjectContent content, CancellationToken cancellation);

    /// <summary>
    /// Writes a small object only if it still has <paramref name="expectedVersion"/> or, with null, if it does not exist.
    /// </summary>
    Task<bool> TryPutAsync(string key, ReadOnlyMemory<byte> content, string? expectedVersion, CancellationToken cancellation);

    /// <summary>Returns a whole object, or null if it does not exist. Fails if it is larger than <paramref name="maxBytes"/>.</summary>
    Task<StoredObject?> GetAsync(string key, int maxBytes, CancellationToken cancellation);

    /// <summary>Fills <paramref name="destination"/> from a position. Returns fewer bytes only at the end of the object.</summary>
    Task<int> ReadAsync(string key, long position, Memory<byte> destination, CancellationToken cancellation);

    /// <summary>
    /// Like <see cref="ReadAsync"/>, but saves a copy. After a failure the store may still write to
    /// <paramref name="destination"/>, so the caller must never use that memory again.
    /// </summary>
    Task<int> ReadInPlaceAsync(string key, long position, Memory<byte> destination, CancellationToken cancellation) =>
        ReadAsync(key, position, destination, cancellation);

    /// <summary>Returns the next objects whose keys begin with a prefix. A page may be empty without being the last.</summary>
    /// <param name="prefix">Need not end with a slash.</param>
    /// <param name="continuation">Null for the first page, then <see cref="ObjectPage.Continuation"/>.</param>
    /// <param name="cancellation">Ends the call.</param>
    Task<ObjectPage> ListAsync(string prefix, string? continuation, CancellationToken cancellation);

    /// <summary>Deletes an object if it exists.</summary>
    Task DeleteAsync(string key, CancellationToken cancellation);

    /// <summary>Removes the parts of interrupted uploads, in a store that keeps them after their key is deleted.</summary>
    /// <param name="prefix">Of their keys.</param>
    /// <param name="isAbandoned">Decides on an upload by its key and, if the store tells, by when it began.</param>
    /// <param name="cancellation">Ends the call.</param>
    Task AbortUploadsAsync(string prefix, Func<string, DateTimeOffset?, bool> isAbandoned, CancellationToken cancellation) =>
        Task.CompletedTask;
}
