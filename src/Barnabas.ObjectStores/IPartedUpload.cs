namespace Barnabas.ObjectStores;

/// <summary>An object that is uploaded in parts, and appears when they are committed. Parts may be sent at the same time.</summary>
internal interface IPartedUpload
{
    /// <summary>Sends the part with this index, which begins at 0.</summary>
    Task SendAsync(int index, Stream body, CancellationToken cancellation);

    Task CommitAsync(CancellationToken cancellation);

    Task AbortAsync(CancellationToken cancellation);
}
