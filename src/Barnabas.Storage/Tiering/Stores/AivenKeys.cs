using System.Globalization;

namespace Barnabas.Storage.Tiering.Stores;

/// <summary>
/// The keys of Aiven's plug-in for Apache Kafka, without their common prefix. Whatever cannot be used is a
/// <see cref="FormatException"/> that names the key. Not thread-safe.
/// </summary>
internal sealed class AivenKeys(IReadOnlyDictionary<string, string> keys)
{
    public const string PluginClass = "io.aiven.kafka.tieredstorage.RemoteStorageManager";

    private const string Backends = "io.aiven.kafka.tieredstorage.storage.";
    private const string SdkProviders = "software.amazon.awssdk.auth.credentials.";

    private readonly HashSet<string> _used = new(StringComparer.Ordinal);

    /// <summary>The keys that no call has needed so far.</summary>
    public IEnumerable<string> Unused => keys.Keys.Except(_used);

    public StoreAddress Address()
    {
        StoreAddress address = Text("storage.backend.class") switch
        {
            Backends + "filesystem.FileSystemStorage" => new DirectoryAddress(Root()),
            Backends + "s3.S3Storage" => S3(),
            Backends + "azure.AzureBlobStorage" => Azure(),
            Backends + "gcs.GcsStorage" => throw new FormatException("Google Cloud Storage (storage.backend.class) is not supported"),
            null => throw new FormatException("storage.backend.class is missing"),
            _ => throw new FormatException("storage.backend.class is none of Aiven's FileSystemStorage, S3Storage and AzureBlobStorage"),
        };
        return AddLogin(address with { KeyPrefix = StoreUrl.Prefix(Text("key.prefix") ?? "", "key.prefix") });
    }

    /// <summary>Adds how to reach the store and log in. Also refuses a format that Barnabas does not write.</summary>
    public StoreAddress AddLogin(StoreAddress address)
    {
        if (Flag("encryption.enabled") is true)
        {
            throw new FormatException("the plug-in's encryption (encryption.enabled) is not supported");
        }

        if (Text("segment.format")?.ToLowerInvariant() is not (null or "kafka"))
        {
            throw new FormatException("segment.format must be kafka; the Iceberg format is not supported");
        }

        return address switch
        {
            S3Address s3 => AddLogin(s3),
            AzureAddress azure => AddLogin(azure),
            _ => address,
        };
    }

    private string? Text(string key)
    {
        _used.Add(key);
        return keys.GetValueOrDefault(key)?.Trim() is { Length: > 0 } text ? text : null;
    }

    private bool? Flag(string key) => StoreUrl.Flag(Text(key), key);

    private string Name(string key) => StoreUrl.Name(Text(key), key);

    private string? OptionalName(string key) => StoreUrl.OptionalName(Text(key), key);

    private Uri? Endpoint(string key) => StoreUrl.Endpoint(Text(key), key);

    private string Root() =>
        Text("storage.root") is { } root && !root.Contains('\0') ? Path.GetFullPath(root) : throw new FormatException("storage.root must name a directory");

    private S3Address S3() => new(Name("storage.s3.bucket.name"))
    {
        Region = OptionalName("storage.s3.region"),
        Endpoint = Endpoint("storage.s3.endpoint.url"),
        IsPathStyle = Flag("storage.s3.path.style.access.enabled") ?? false,
        StorageClass = StoreUrl.StorageClass(Text("storage.s3.storage.class"), "storage.s3.storage.class"),
    };

    private AzureAddress Azure()
    {
        var address = new AzureAddress(Name("storage.azure.container.name"))
        {
            Account = OptionalName("storage.azure.account.name"),
            Endpoint = Endpoint("storage.azure.endpoint.url"),
        };
        bool needsAccount = address.Endpoint is null || Text("storage.azure.account.key") is not null;
        return address.Account is null && needsAccount && Text("storage.azure.connection.string") is null
            ? throw new FormatException("storage.azure.account.name is missing")
            : address;
    }

    private S3Address AddLogin(S3Address address)
    {
        // The default chain tries the sources of the SDK's own providers.
        if (Text("storage.aws.credentials.provider.class") is { } provider && !provider.StartsWith(SdkProviders, StringComparison.Ordinal))
        {
            throw new FormatException("storage.aws.credentials.provider.class names a Java class, which Barnabas cannot load");
        }

        S3Address complete = address with
        {
            AccessKeyId = Text("storage.aws.access.key.id"),
            SecretAccessKey = Text("storage.aws.secret.access.key"),
            SessionToken = Text("storage.aws.session.token"),
            CredentialsFile = Text("storage.aws.credentials.file"),
            Proxy = Proxy(),
        };
        return (complete.AccessKeyId is null) == (complete.SecretAccessKey is null)
            ? complete
            : throw new FormatException("storage.aws.access.key.id and storage.aws.secret.access.key must be set together");
    }

    private AzureAddress AddLogin(AzureAddress address) => address with
    {
        AccountKey = Text("storage.azure.account.key"),
        SasToken = Text("storage.azure.sas.token"),
        ConnectionString = Text("storage.azure.connection.string"),
        Proxy = Proxy(),
    };

    private StoreProxy? Proxy()
    {
        if (Text("storage.proxy.host") is not { } host)
        {
            return null;
        }

        bool hasPort = ushort.TryParse(Text("storage.proxy.port"), NumberStyles.None, CultureInfo.InvariantCulture, out ushort port);
        return hasPort && Uri.CheckHostName(host) != UriHostNameType.Unknown
            ? new StoreProxy(host, port, Text("storage.proxy.username"), Text("storage.proxy.password"))
            : throw new FormatException("storage.proxy.host and storage.proxy.port must name a host and a port");
    }
}
