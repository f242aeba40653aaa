using System.Globalization;
using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Barnabas.Schemas.Remote;

/// <summary>How to reach a registry over HTTP. It is no record, so that printing it shows no secret.</summary>
internal sealed class RegistrySettings
{
    public const string UrlKey = "schema.registry.url";

    private const string Prefix = "schema.registry.";

    /// <summary>One or more URLs, separated by commas. Each may have a path, and <c>user:password@</c> before its host.</summary>
    public required string Urls { get; init; }

    /// <summary><c>user:password</c> for HTTP Basic.</summary>
    public string? BasicUserInfo { get; init; }

    /// <summary>Gives the bearer token for each request.</summary>
    public Func<CancellationToken, ValueTask<string>>? BearerToken { get; set; }

    /// <summary>Null trusts what the operating system trusts.</summary>
    public SslClientAuthenticationOptions? Tls { get; set; }

    /// <summary>For one attempt, including the response's body.</summary>
    public TimeSpan RequestTimeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>How often to go through the URLs again after all have failed.</summary>
    public int MaxRetries { get; init; } = 2;

    /// <summary>The pause before the first retry. It doubles with each one.</summary>
    public TimeSpan RetryBackoff { get; init; } = TimeSpan.FromMilliseconds(250);

    public int MaxResponseBytes { get; init; } = 32 << 20;

    /// <summary>Reads the keys of Confluent's clients. Those of credentials and retries may lack the prefix <c>schema.registry.</c>.</summary>
    /// <exception cref="FormatException">The URL is missing, or a value is invalid.</exception>
    public static RegistrySettings From(Func<string, string?> setting)
    {
        string? Prefixed(string key) => setting(Prefix + key) is { Length: > 0 } value ? value : null;
        string? Either(string key) => Prefixed(key) ?? (setting(key) is { Length: > 0 } value ? value : null);

        RegistrySettings defaults = new() { Urls = Prefixed("url") ?? throw new FormatException($"Set {UrlKey} to the URL of the schema registry.") };
        return new RegistrySettings
        {
            Urls = defaults.Urls,
            BasicUserInfo = Either("basic.auth.user.info"),
            BearerToken = Either("bearer.auth.token") is { } token ? _ => ValueTask.FromResult(token) : null,
            Tls = ReadTls(Prefixed),
            RequestTimeout = Number("request.timeout.ms", Prefixed, 1) is { } timeout ? TimeSpan.FromMilliseconds(timeout) : defaults.RequestTimeout,
            MaxRetries = Number("max.retries", Either, 0) ?? defaults.MaxRetries,
            RetryBackoff = Number("retries.wait.ms", Either, 0) is { } backoff ? TimeSpan.FromMilliseconds(backoff) : defaults.RetryBackoff,
        };
    }

    /// <summary>Adds the brokers' authorities to those of the system, unless the registry has authorities of its own.</summary>
    public static SslClientAuthenticationOptions AlsoTrusting(SslClientAuthenticationOptions? tls, X509Certificate2[] authorities)
    {
        tls ??= new SslClientAuthenticationOptions();
        tls.RemoteCertificateValidationCallback = tls.CertificateChainPolicy is null ? IsTrusted : null;
        return tls;

        bool IsTrusted(object sender, X509Certificate? certificate, X509Chain? chain, SslPolicyErrors errors)
        {
            if (errors != SslPolicyErrors.RemoteCertificateChainErrors || certificate is not X509Certificate2 server || chain is null)
            {
                return errors == SslPolicyErrors.None;
            }

            chain.ChainPolicy.TrustMode = X509ChainTrustMode.CustomRootTrust;
            chain.ChainPolicy.CustomTrustStore.AddRange(authorities);
            return chain.Build(server);
        }
    }

    private static int? Number(string key, Func<string, string?> setting, int least) => setting(key) switch
    {
        null => null,
        var text when int.TryParse(text, CultureInfo.InvariantCulture, out var number) && number >= least => number,
        var text => throw new FormatException($"{Prefix}{key} must be a whole number of at least {least}, not '{text}'."),
    };

    private static SslClientAuthenticationOptions? ReadTls(Func<string, string?> setting)
    {
        var trustKey = setting("ssl.ca.location") is null ? "ssl.truststore.location" : "ssl.ca.location";
        var trusted = ReadCertificates(trustKey, setting(trustKey), setting("ssl.truststore.password"));
        var own = ReadCertificates("ssl.keystore.location", setting("ssl.keystore.location"), setting("ssl.keystore.password"));
        if (trusted is null && own is null)
        {
            return null;
        }

        SslClientAuthenticationOptions tls = new();
        if (trusted is not null)
        {
            tls.CertificateChainPolicy = new X509ChainPolicy { TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck };
            tls.CertificateChainPolicy.CustomTrustStore.AddRange(trusted);
        }

        if (own is not null)
        {
            var certificate = own.FirstOrDefault(candidate => candidate.HasPrivateKey)
                ?? throw new FormatException($"{Prefix}ssl.keystore.location must be a PKCS #12 file with a private key.");
            tls.ClientCertificateContext = SslStreamCertificateContext.Create(certificate, own, offline: true);
        }

        return tls;
    }

    private static X509Certificate2Collection? ReadCertificates(string key, string? path, string? password)
    {
        if (path is null)
        {
            return null;
        }

        try
        {
            X509Certificate2Collection pem = [];
            pem.ImportFromPemFile(path);
            return pem.Count > 0 ? pem : X509CertificateLoader.LoadPkcs12CollectionFromFile(path, password);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or CryptographicException)
        {
            throw new FormatException($"Cannot read {path} ({Prefix}{key}) as PEM or PKCS #12: {e.Message}", e);
        }
    }
}
