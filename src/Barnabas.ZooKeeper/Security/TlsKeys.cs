using Barnabas.Network.Sasl;
using Barnabas.Network.Security;
using Barnabas.Network.Tls;
using Barnabas.Protocol.Java;

namespace Barnabas.ZooKeeper.Security;

/// <summary>ZooKeeper's names for the TLS settings. Stateless.</summary>
internal static class TlsKeys
{
    public static bool IsTrue(string? value) => "true".Equals(JavaText.Trim(value ?? ""), StringComparison.OrdinalIgnoreCase);

    /// <summary>Translates one of Kafka's keys. The prefix is <c>ssl.</c> or <c>ssl.quorum.</c>.</summary>
    public static string NameOf(string key, string prefix) => prefix + key switch
    {
        TlsSettings.KeyStore => "keyStore.location",
        TlsSettings.KeyStorePassword or TlsSettings.KeyPassword => "keyStore.password",
        TlsSettings.TrustStore => "trustStore.location",
        TlsSettings.TrustStorePassword => "trustStore.password",
        TlsSettings.EnabledProtocols => "enabledProtocols",
        TlsSettings.Ciphers => "ciphersuites",
        TlsSettings.HostCheck => "hostnameVerification",
        "ssl.client.auth" => "clientAuth",
        _ => key["ssl.".Length..],
    };

    /// <summary>Returns the value for one of Kafka's keys from settings under ZooKeeper's names.</summary>
    public static string? ValueOf(string key, string prefix, Func<string, string?> settings)
    {
        string? value = settings(NameOf(key, prefix));
        return key != TlsSettings.HostCheck ? value : "false".Equals(value, StringComparison.OrdinalIgnoreCase) ? null : "https";
    }

    /// <summary>Settings in which, as in ZooKeeper, <c>ssl.protocol=TLSv1.3</c> enables only that version unless versions are listed.</summary>
    public static TlsSettings SettingsOf(Func<string, string?> valueOf, Func<string, string> nameOf, SystemProperties properties)
    {
        var given = new TlsSettings(valueOf, nameOf, properties);
        return given[TlsSettings.EnabledProtocols] is null && given.Is(TlsSettings.HighestProtocol, "TLSv1.3")
            ? new(key => key == TlsSettings.EnabledProtocols ? "TLSv1.3" : valueOf(key), nameOf, properties)
            : given;
    }

    /// <exception cref="SettingException"><c>ssl.crl</c> or <c>ssl.ocsp</c> is on.</exception>
    public static void RefuseRevocation(Func<string, string?> valueOf, string prefix)
    {
        if (Array.Find(["crl", "ocsp"], check => IsTrue(valueOf("ssl." + check))) is { } wanted)
        {
            throw new SettingException($"{prefix}{wanted} is enabled, but Barnabas does not check whether certificates are revoked: remove the key.");
        }
    }
}
