using System.Runtime.CompilerServices;
using Barnabas.Storage.Tiering.Stores;

namespace Barnabas.ObjectStores;

/// <summary><see cref="ObjectStoreFactory"/> finds this class by name. Opening one kind of store loads only its own SDK.</summary>
internal sealed class CloudStores : ICloudStores
{
    public IObjectStore Open(StoreAddress address, StoreContext context) => address switch
    {
        S3Address s3 => OpenS3(s3, context),
        AzureAddress azure => OpenAzure(azure, context),
        _ => throw new ArgumentException($"{address} is not in S3 or Azure.", nameof(address)),
    };

    // Methods of their own, so that compiling the one above loads neither SDK.
    [MethodImpl(MethodImplOptions.NoInlining)]
    private static CloudStore OpenS3(S3Address address, StoreContext context) => new S3Store(address, context);

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static CloudStore OpenAzure(AzureAddress address, StoreContext context) => new AzureStore(address, context);
}
