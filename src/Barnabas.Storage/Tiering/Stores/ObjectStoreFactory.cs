namespace Barnabas.Storage.Tiering.Stores;

/// <summary>Opens the store at an address. The vendors' SDKs are loaded only if the address needs one. Thread-safe.</summary>
internal static class ObjectStoreFactory
{
    private const string CloudStoresType = "Barnabas.ObjectStores.CloudStores, Barnabas.ObjectStores";

    /// <summary>Why this program cannot open the address, or null if it can.</summary>
    public static string? ErrorOf(StoreAddress address) => address is DirectoryAddress || Type.GetType(CloudStoresType) is not null
        ? null
        : $"{address} needs the barnabas executable: a broker inside another program has no client for S3 or Azure, and can only use a directory";

    /// <summary>Does not contact the store. The result includes the key prefix, and every call to it has a deadline.</summary>
    /// <exception cref="ObjectStoreException">This program lacks the client for the address.</exception>
    public static IObjectStore Open(StoreAddress address, StoreContext context)
    {
        if (ErrorOf(address) is { } error)
        {
            throw new ObjectStoreException(StoreFault.Unavailable, $"{error}.");
        }

        IObjectStore bucket = address is DirectoryAddress directory
            ? new DirectoryStore(directory.Root, context)
            : ((ICloudStores)Activator.CreateInstance(Type.GetType(CloudStoresType, throwOnError: true)!)!).Open(address, context);
        return new TimedStore(new PrefixedStore(bucket, address.KeyPrefix), context.Threads, context.Time)
        {
            ExtraTime = bucket is DirectoryStore ? TimeSpan.Zero : TimedStore.FirstAttemptTimeout,
        };
    }
}

/// <summary>The entry point of <c>Barnabas.ObjectStores</c>, which only the executable references.</summary>
internal interface ICloudStores
{
    /// <summary>Returns the whole bucket or container, without a key prefix or deadlines.</summary>
    IObjectStore Open(StoreAddress address, StoreContext context);
}
