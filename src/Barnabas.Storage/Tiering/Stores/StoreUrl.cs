namespace Barnabas.Storage.Tiering.Stores;

/// <summary>Parses the URL of a store. No message quotes a value, because a user may have put a secret there. Stateless.</summary>
internal static class StoreUrl
{
    private const string Forms = "write file:///directory, s3://bucket/prefix or azure://container/prefix?account=name";
    private const string NoSecrets = "credentials do not belong in the URL, but in the environment or in rsm.config.storage.*";

    public static StoreAddress Parse(string url)
    {
        if (url.Any(char.IsControl))
        {
            throw new FormatException("it has a control character; a backslash begins an escape in a properties file, so write D:/tiered");
        }

        int schemeEnd = url.IndexOf("://", StringComparison.Ordinal);
        if (schemeEnd < 0)
        {
            return Path.IsPathFullyQualified(url)
                ? new DirectoryAddress(url)
                : throw new FormatException($"it is neither a URL nor an absolute path; {Forms}");
        }

        string[] placeAndQuery = url[(schemeEnd + 3)..].Split('?', 2);
        string[] hostAndPath = placeAndQuery[0].Split('/', 2);
        string query = placeAndQuery.ElementAtOrDefault(1) ?? "";
        string host = hostAndPath[0];
        string path = Uri.UnescapeDataString(hostAndPath.ElementAtOrDefault(1) ?? "");
        if (host.Contains('@'))
        {
            throw new FormatException(NoSecrets);
        }

        // A comment or a misplaced parameter would become part of the prefix, and correcting it later would hide all objects.
        string scheme = url[..schemeEnd].ToLowerInvariant();
        if (scheme != "file" && url.Any(static c => c == '#' || char.IsWhiteSpace(c)))
        {
            throw new FormatException("it has a space or #; put a comment on a line of its own, and write %20 or %23 in a prefix");
        }

        if (scheme != "file" && placeAndQuery[0].AsSpan().ContainsAny('&', ';'))
        {
            throw new FormatException("its parameters must begin with a question mark; in a prefix, write & as %26 and ; as %3B");
        }

        return scheme switch
        {
            "file" => Directory(host, path, query),
            "s3" => S3(host, path, Parameters(query, "region", "endpoint", "path-style", "storage-class", "encryption", "kms-key")),
            "azure" => Azure(host, path, Parameters(query, "account", "endpoint")),
            "https" when host.Contains(".blob.", StringComparison.OrdinalIgnoreCase) => AzureByHost(host, path, query),
            "gs" or "gcs" => throw new FormatException($"Google Cloud Storage is not supported; {Forms}"),
            _ => throw new FormatException($"it names no kind of store that Barnabas knows; {Forms}"),
        };
    }

    /// <summary>Names end up in host names and paths of requests.</summary>
    public static string Name(string? name, string what) =>
        name is { Length: > 0 and <= 255 } && name[0] != '.' && name.All(static c => char.IsAsciiLetterOrDigit(c) || c is '.' or '-' or '_' or '$')
            ? name
            : throw new FormatException($"{what} is missing, or has other characters than letters, digits, dots and hyphens");

    public static string? OptionalName(string? name, string what) => name is null ? null : Name(name, what);

    public static string? StorageClass(string? name, string what) => name?.ToUpperInvariant() is "GLACIER" or "DEEP_ARCHIVE"
        ? throw new FormatException($"{what} is an archive, from which consumers cannot read; the coldest that works is GLACIER_IR")
        : OptionalName(name, what);

    public static Uri? Endpoint(string? text, string what)
    {
        if (text is null)
        {
            return null;
        }

        if (!Uri.TryCreate(text, UriKind.Absolute, out Uri? uri) || uri.Scheme is not ("http" or "https"))
        {
            throw new FormatException($"{what} must be a URL that begins with https:// or http://");
        }

        return uri.UserInfo.Length == 0 && uri.Query.Length == 0 ? uri : throw new FormatException($"{what} must not contain credentials or a query");
    }

    public static bool? Flag(string? text, string what) => text?.ToLowerInvariant() switch
    {
        null => null,
        "true" => true,
        "false" => false,
        _ => throw new FormatException($"{what} must be true or false"),
    };

    public static string Prefix(string prefix, string what) =>
        StoreKeys.IsValidPrefix(prefix) ? prefix : throw new FormatException($"{what} cannot be used: {StoreKeys.Rule}");

    private static string Folder(string path) => Prefix(path.Length == 0 || path[^1] == '/' ? path : path + "/", "the prefix");

    private static DirectoryAddress Directory(string host, string path, string query)
    {
        bool isLocal = host is "" or "localhost";
        if (query.Length > 0 || path.Contains('\0') || !(isLocal || OperatingSystem.IsWindows()))
        {
            throw new FormatException("a directory is written as file:///directory, with three slashes and no parameters");
        }

        string root = OperatingSystem.IsWindows() ? (isLocal ? path : $"//{host}/{path}").Replace('/', '\\') : "/" + path;
        return Path.IsPathFullyQualified(root) ? new DirectoryAddress(root) : throw new FormatException("the directory needs a drive, as in file:///D:/tiered");
    }

    private static S3Address S3(string bucket, string path, Dictionary<string, string> parameters)
    {
        Uri? endpoint = Endpoint(parameters.GetValueOrDefault("endpoint"), "the endpoint");
        string? kmsKey = parameters.GetValueOrDefault("kms-key");
        return new S3Address(Name(bucket, "the bucket"))
        {
            KeyPrefix = Folder(path),
            Region = OptionalName(parameters.GetValueOrDefault("region"), "the region"),
            Endpoint = endpoint,
            IsPathStyle = Flag(parameters.GetValueOrDefault("path-style"), "path-style") ?? endpoint is not null,
            StorageClass = StorageClass(parameters.GetValueOrDefault("storage-class"), "the storage class"),
            Encryption = Encryption(parameters.GetValueOrDefault("encryption"), kmsKey),
            KmsKey = kmsKey,
        };
    }

    private static string? Encryption(string? method, string? kmsKey)
    {
        if (kmsKey is not null && (kmsKey.Length == 0 || kmsKey.AsSpan().ContainsAnyExceptInRange('!', '~')))
        {
            throw new FormatException("kms-key must be the id, the alias or the ARN of a key");
        }

        return (method, kmsKey) switch
        {
            (null or "AES256", null) or ("aws:kms" or "aws:kms:dsse", _) => method,
            (null, _) => "aws:kms",
            _ => throw new FormatException("encryption must be aws:kms, aws:kms:dsse or, without kms-key, AES256"),
        };
    }

    private static AzureAddress Azure(string container, string path, Dictionary<string, string> parameters) => new(Name(container, "the container"))
    {
        KeyPrefix = Folder(path),
        Account = Name(parameters.GetValueOrDefault("account"), "the parameter account"),
        Endpoint = Endpoint(parameters.GetValueOrDefault("endpoint"), "the endpoint"),
    };

    private static AzureAddress AzureByHost(string host, string path, string query)
    {
        if (query.Length > 0)
        {
            throw new FormatException($"the https form takes no parameters; {NoSecrets}");
        }

        string[] containerAndPath = path.Split('/', 2);
        return new AzureAddress(Name(containerAndPath[0], "the container"))
        {
            KeyPrefix = Folder(containerAndPath.ElementAtOrDefault(1) ?? ""),
            Account = Name(host.Split('.')[0], "the account"),
            Endpoint = Endpoint($"https://{host}", "the host"),
        };
    }

    private static Dictionary<string, string> Parameters(string query, params string[] known)
    {
        var parameters = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (string[] pair in query.Split('&', StringSplitOptions.RemoveEmptyEntries).Select(static text => text.Split('=', 2)))
        {
            if (!known.Contains(pair[0]))
            {
                throw new FormatException($"its parameters may only be {string.Join(", ", known)}; {NoSecrets}");
            }

            if (pair.Length == 1 || !parameters.TryAdd(pair[0], Uri.UnescapeDataString(pair[1])))
            {
                throw new FormatException($"the parameter {pair[0]} needs exactly one value");
            }
        }

        return parameters;
    }
}
