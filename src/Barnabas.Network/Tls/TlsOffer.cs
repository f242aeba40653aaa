using System.Net.Security;
using System.Security.Authentication;
using Barnabas.Network.Security;

namespace Barnabas.Network.Tls;

/// <summary>The versions and cipher suites that one end offers. Immutable.</summary>
/// <param name="Protocols">Only versions that have a suite, because .NET fails every handshake otherwise.</param>
/// <param name="CipherSuites">Null leaves them to the system.</param>
internal sealed record TlsOffer(SslProtocols Protocols, CipherSuitesPolicy? CipherSuites)
{
    private const SslProtocols Both = SslProtocols.Tls12 | SslProtocols.Tls13;

    /// <summary>Java lists this signal among its suites.</summary>
    private const string RenegotiationSignal = "TLS_EMPTY_RENEGOTIATION_INFO_SCSV";

    /// <summary>Parts of the names of suites that Java 17 skips even if they are listed (<c>jdk.tls.disabledAlgorithms</c>).</summary>
    private static readonly string[] Disabled = ["_NULL_", "_anon_", "_RC4_", "_DES_", "_DES40_", "_3DES_", "_EXPORT_", "TLS_ECDH_"];

    /// <exception cref="SettingException">Nothing is left to offer, or a setting asks for protection that cannot be provided.</exception>
    public static TlsOffer Of(TlsSettings settings, TlsRole role)
    {
        JavaTlsOptions.RefuseWhatIsNotApplied(settings);
        TlsSettings defaults = JavaTlsOptions.DefaultsOf(settings.Properties, role == TlsRole.Server ? "jdk.tls.server." : "jdk.tls.client.");
        TlsSettings ofVersions = settings.Protocols() == Both ? defaults : settings, ofSuites = settings[TlsSettings.Ciphers] is null ? defaults : settings;
        SslProtocols protocols = ofVersions.Protocols();
        if (role == TlsRole.Client && protocols == Both && settings.Is(TlsSettings.HighestProtocol, "TLSv1.2"))
        {
            protocols = SslProtocols.Tls12;
        }

        if (ofSuites.ListOf(TlsSettings.Ciphers) is not [_, ..] names)
        {
            return new(protocols, null);
        }

        string key = ofSuites.NameOf(TlsSettings.Ciphers);
        if (OperatingSystem.IsWindows())
        {
            throw new SettingException($"{key} is set, but Windows chooses cipher suites for the whole machine: remove it.");
        }

        TlsCipherSuite[] suites =
        [
            .. names.Where(static name => !name.Equals(RenegotiationSignal, StringComparison.OrdinalIgnoreCase))
                .Select(name => SuiteOf(name, key))
                .Where(suite => (protocols & VersionOf(suite)) != 0 && !Disabled.Any(part => suite.ToString().Contains(part, StringComparison.Ordinal))),
        ];
        return suites.Length > 0
            ? new(suites.Aggregate(SslProtocols.None, static (all, suite) => all | VersionOf(suite)), new(suites))
            : throw new SettingException(
                $"{key} has no secure suite for the enabled versions of TLS: add TLS_AES_256_GCM_SHA384 for TLS 1.3, or TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384 for TLS 1.2.");
    }

    private static TlsCipherSuite SuiteOf(string name, string key)
    {
        // Java has kept the prefix SSL_ for the oldest suites.
        string standard = name.StartsWith("SSL_", StringComparison.OrdinalIgnoreCase) ? $"TLS_{name[4..]}" : name;
        return Enum.GetNames<TlsCipherSuite>().Contains(standard, StringComparer.OrdinalIgnoreCase)
            ? Enum.Parse<TlsCipherSuite>(standard, ignoreCase: true)
            : throw new SettingException($"{key} has the unknown suite {name}: use standard names, such as TLS_AES_256_GCM_SHA384.");
    }

    private static SslProtocols VersionOf(TlsCipherSuite suite) => (int)suite >> 8 == 0x13 ? SslProtocols.Tls13 : SslProtocols.Tls12;
}
