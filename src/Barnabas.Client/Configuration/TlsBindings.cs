using System.Security.Authentication;
using Barnabas.Client.Security;
using Barnabas.Network.Tls;

namespace Barnabas.Client.Configuration;

/// <summary>Binds the keys that correspond to properties of <see cref="TlsOptions"/>. Stateless.</summary>
internal static class TlsBindings
{
    private static readonly Binding[] All =
    [
        new(TlsSettings.TrustStore, static tls => tls.TrustStoreLocation, static (tls, value) => tls with { TrustStoreLocation = value }),
        new(TlsSettings.TrustStorePassword, static tls => tls.TrustStorePassword, static (tls, value) => tls with { TrustStorePassword = value }),
        new(TlsSettings.TrustedFile, static tls => tls.CaLocation, static (tls, value) => tls with { CaLocation = value }),
        new(TlsSettings.TrustedPem, static tls => tls.CaPem, static (tls, value) => tls with { CaPem = value }),
        new(TlsSettings.KeyStore, static tls => tls.KeyStoreLocation, static (tls, value) => tls with { KeyStoreLocation = value }),
        new(TlsSettings.KeyStorePassword, static tls => tls.KeyStorePassword, static (tls, value) => tls with { KeyStorePassword = value }),
        new(TlsSettings.ChainFile, static tls => tls.CertificateLocation, static (tls, value) => tls with { CertificateLocation = value }),
        new(TlsSettings.KeyFile, static tls => tls.KeyLocation, static (tls, value) => tls with { KeyLocation = value }),
        new(TlsSettings.ChainPem, static tls => tls.CertificatePem, static (tls, value) => tls with { CertificatePem = value }),
        new(TlsSettings.KeyPem, static tls => tls.KeyPem, static (tls, value) => tls with { KeyPem = value }),
        new(TlsSettings.KeyPassword, static tls => tls.KeyPassword, static (tls, value) => tls with { KeyPassword = value }),
        new(TlsSettings.Ciphers, static tls => tls.CipherSuites, static (tls, value) => tls with { CipherSuites = value }),
        new(TlsSettings.HighestProtocol, static tls => tls.HighestProtocol, static (tls, value) => tls with { HighestProtocol = value }),
        new("ssl.keystore.type", static tls => tls.KeyStoreType, static (tls, value) => tls with { KeyStoreType = value }),
        new("ssl.truststore.type", static tls => tls.TrustStoreType, static (tls, value) => tls with { TrustStoreType = value }),
        new(TlsSettings.HostCheck, static tls => tls.VerifyHostName ? "https" : "", static (tls, value) => tls with { VerifyHostName = Reading(value).ChecksHostName }),
        new(TlsSettings.EnabledProtocols, static tls => NamesOf(tls.EnabledProtocols), static (tls, value) => tls with { EnabledProtocols = Reading(value).Protocols() }),
        new("enable.ssl.certificate.verification", static tls => tls.VerifyCertificate ? "true" : "false", static (tls, value) => tls with { VerifyCertificate = bool.Parse(value) }),
    ];

    public static IEnumerable<OptionBinding<TOptions>> Of<TOptions>()
        where TOptions : ClientOptions =>
        All.Select(static binding => Bind<TOptions>.Text(binding.Key, options => binding.Get(options.Tls), (options, value) => options with { Tls = binding.Set(options.Tls, value) }));

    public static TlsSettings SettingsOf(TlsOptions tls) => new(key => Array.Find(All, binding => binding.Key == key)?.Get(tls), static key => key);

    private static TlsSettings Reading(string value) => new(_ => value, static key => key);

    private static string NamesOf(SslProtocols protocols) => (protocols & (SslProtocols.Tls12 | SslProtocols.Tls13)) switch
    {
        SslProtocols.Tls12 => "TLSv1.2",
        SslProtocols.Tls13 => "TLSv1.3",
        _ => "TLSv1.2,TLSv1.3",
    };

    private sealed record Binding(string Key, Func<TlsOptions, string?> Get, Func<TlsOptions, string, TlsOptions> Set);
}
