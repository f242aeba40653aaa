namespace Barnabas.Storage.Tiering.Stores;

/// <summary>
/// A call to the store failed, or returned something that cannot be used. The message names the cause and the remedy. It is
/// no <see cref="IOException"/>, so that it never takes a log directory offline.
/// </summary>
internal sealed class ObjectStoreException(StoreFault fault, string message, Exception? cause = null) : Exception(message, cause)
{
    public StoreFault Fault => fault;
}

internal enum StoreFault
{
    /// <summary>No answer in time, throttling, or any other failure that may pass.</summary>
    Unavailable,

    /// <summary>The credentials are missing, wrong, or lack a permission.</summary>
    AccessDenied,

    /// <summary>The bucket, the container or the root directory does not exist.</summary>
    NoSuchBucket,

    NoSuchObject,

    /// <summary>The object is damaged, too large, or in a format that Barnabas does not read.</summary>
    Unreadable,

    /// <summary>The store works, but is not the one that the cluster has used.</summary>
    WrongStore,
}
