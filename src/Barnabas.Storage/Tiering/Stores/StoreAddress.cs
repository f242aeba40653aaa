namespace Barnabas.Storage.Tiering.Stores;

/// <summary>Where a store is, and how to log in. Its text names the place and never a secret. Immutable.</summary>
internal abstract record StoreAddress
{
    /// <summary>Put before every key as it is.</summary>
    public string KeyPrefix { get; init; } = "";

    /// <summary>The URL or path of the whole bucket, container or directory.</summary>
    public abstract string BucketLocation { get; }

    /// <summary>Reads a URL, or the absolute path of a directory.</summary>
    /// <param name="url">Contains no secret.</param>
    /// <param name="pluginKeys">The keys of Aiven's plug-in without <c>rsm.config.</c>, of which the credentials and the proxy count.</param>
    /// <exception cref="FormatException">The message says what is wrong, and does not quote the URL.</exception>
    public static StoreAddress Parse(string url, IReadOnlyDictionary<string, string>? pluginKeys = null)
    {
        StoreAddress address = StoreUrl.Parse(url.Trim());
        return pluginKeys is null ? address : new AivenKeys(pluginKeys).AddLogin(address);
    }

    public sealed override string ToString() => KeyPrefix.Length == 0 ? BucketLocation : $"{BucketLocation.TrimEnd('/')}/{KeyPrefix}";
}

internal sealed record DirectoryAddress(string Root) : StoreAddress
{
    public override string BucketLocation => Root;
}

internal sealed record S3Address(string Bucket) : StoreAddress
{
    public override string BucketLocation => $"s3://{Bucket}";

    /// <summary>Null to let the SDK find it.</summary>
    public string? Region { get; init; }

    /// <summary>Null for Amazon's own.</summary>
    public Uri? Endpoint { get; init; }

    /// <summary>Whether the bucket is named in the path of each request instead of the host name.</summary>
    public bool IsPathStyle { get; init; }

    public string? StorageClass { get; init; }

    /// <summary>The method of server-side encryption, as S3 spells it. Null for the bucket's default.</summary>
    public string? Encryption { get; init; }

    public string? KmsKey { get; init; }

    /// <summary>If this and <see cref="CredentialsFile"/> are null, the SDK's default chain finds the credentials.</summary>
    public string? AccessKeyId { get; init; }

    public string? SecretAccessKey { get; init; }

    public string? SessionToken { get; init; }

    /// <summary>A properties file with the three values above, which may change at any time.</summary>
    public string? CredentialsFile { get; init; }

    public StoreProxy? Proxy { get; init; }
}

internal sealed record AzureAddress(string Container) : StoreAddress
{
    public override string BucketLocation => $"azure://{Container}";

    public string? Account { get; init; }

    /// <summary>The URL of the account. Null if <see cref="ConnectionString"/> or the name of the account gives it.</summary>
    public Uri? Endpoint { get; init; }

    /// <summary>Without this, a token and a connection string, the SDK's default chain finds the credentials.</summary>
    public string? AccountKey { get; init; }

    public string? SasToken { get; init; }

    public string? ConnectionString { get; init; }

    public StoreProxy? Proxy { get; init; }
}

/// <summary>A SOCKS5 proxy.</summary>
internal sealed record StoreProxy(string Host, int Port, string? User, string? Password)
{
    public override string ToString() => $"{Host}:{Port}";
}
