using Barnabas.Network.Sasl;
using Barnabas.Network.Security;
using Barnabas.Protocol.Java;

namespace Barnabas.Network.Tls;

/// <summary>
/// The settings that configure Java's own TLS: <c>-D</c> options, and the keys that choose its providers. One that protects something is either applied or
/// refused, because an operator relies on it. Stateless.
/// </summary>
internal static class JavaTlsOptions
{
    public const string TrustStore = "javax.net.ssl.trustStore";

    private const string SecurityFile = "java.security.properties", Revocation = "Barnabas does not check whether certificates are revoked";

    /// <summary>Each key, and the values that name what is built into Java.</summary>
    private static readonly (string Key, string[] BuiltIn)[] Providers =
    [
        ("ssl.provider", ["SunJSSE"]),
        ("ssl.keymanager.algorithm", ["SunX509", "NewSunX509", "PKIX", "IbmX509"]),
        ("ssl.trustmanager.algorithm", ["PKIX", "SunPKIX", "X509", "X.509", "SunX509", "IbmX509", "IbmPKIX"]),
    ];

    /// <summary>Each switch, the value that asks for protection, and why it cannot be provided.</summary>
    private static readonly (string Name, string Value, string Reason)[] Switches =
    [
        ("com.sun.net.ssl.checkRevocation", "true", Revocation),
        ("com.sun.security.enableCRLDP", "true", Revocation),
        ("ocsp.enable", "true", Revocation),
        ("com.redhat.fips", "true", "the system's TLS library decides on FIPS mode"),
        ("jdk.tls.allowLegacyMasterSecret", "false", "the system's TLS library decides on the extended master secret"),
        ("jdk.tls.allowLegacyResumption", "false", "the system's TLS library decides on the extended master secret"),
    ];

    /// <summary>The name suffixes of options that disable algorithms or limit what a peer may present.</summary>
    private static readonly string[] Restrictions =
        [".disabledAlgorithms", ".namedGroups", ".namedCurves", ".SignatureSchemes", "CertificateChainLength", ".disabledMechanisms", ".caDistrustPolicies"];

    /// <summary>The entries of a list of disabled algorithms that are always disabled here, without their spaces.</summary>
    private static readonly string[] AlwaysDisabled =
    [
        "SSLv2Hello", "SSLv3", "TLSv1", "TLSv1.1", "DTLSv1.0", "RC4", "DES", "3DES_EDE_CBC", "anon", "NULL", "ECDH", "MD2", "MD5", "MD5withRSA",
        "SHA1jdkCA&usageTLSServer", "SHA1usageSignedJAR&denyAfter2019-01-01", "RSAkeySize<1024", "DSAkeySize<1024", "DHkeySize<1024", "ECkeySize<224",
    ];

    /// <summary>Java's defaults for the keys that are not set, under the names of those keys.</summary>
    /// <param name="properties">The <c>-D</c> options.</param>
    /// <param name="prefix">The prefix of the options <c>protocols</c> and <c>cipherSuites</c>.</param>
    public static TlsSettings DefaultsOf(SystemProperties properties, string prefix = "jdk.tls.client.")
    {
        return new(key => OptionOf(key) is { } option ? properties[option] : null, key => OptionOf(key) is { } option ? $"-D{option}" : key, properties);

        string? OptionOf(string key) => key switch
        {
            TlsSettings.TrustStore => TrustStore,
            TlsSettings.TrustStorePassword => TrustStore + "Password",
            TlsSettings.EnabledProtocols => prefix + "protocols",
            TlsSettings.Ciphers => prefix + "cipherSuites",
            _ => null,
        };
    }

    /// <summary>For settings without a trust store: whether Java's default one is the operating system's own, and not a file.</summary>
    /// <exception cref="SettingException">It is neither.</exception>
    public static bool TrustsSystem(SystemProperties properties) => properties[TrustStore + "Type"]?.ToUpperInvariant() switch
    {
        null or "" or "JKS" or "PKCS12" => false,
        "WINDOWS-ROOT" or "WINDOWS-ROOT-LOCALMACHINE" or "WINDOWS-ROOT-CURRENTUSER" when OperatingSystem.IsWindows() => true,
        "KEYCHAINSTORE" or "KEYCHAINSTORE-ROOT" when OperatingSystem.IsMacOS() => true,
        _ => throw new SettingException(
            $"-D{TrustStore}Type={properties[TrustStore + "Type"]} is not supported: name a JKS, PKCS12 or PEM file in {TlsSettings.TrustStore}, or remove the option."),
    };

    /// <summary>Whether one of Kafka's keys asks for TLS other than Java's own, such as a FIPS provider or a custom trust manager.</summary>
    public static bool NamesOtherProvider(string key, string? value) => !JavaText.IsBlank(value)
        && Array.Exists(Providers, entry => entry.Key == key && !entry.BuiltIn.Contains(JavaText.Trim(value), StringComparer.OrdinalIgnoreCase));

    /// <exception cref="SettingException">A setting asks for protection that cannot be provided.</exception>
    public static void RefuseWhatIsNotApplied(TlsSettings settings)
    {
        foreach ((string key, string[] builtIn) in Providers)
        {
            // The value is not printed, because it may come from a config provider.
            if (NamesOtherProvider(key, settings[key]))
            {
                throw new SettingException($"{settings.NameOf(key)} names a Java provider's own TLS, which cannot run here: remove the key, or set it to {builtIn[0]}.");
            }
        }

        foreach (string name in settings.Properties.Names)
        {
            Refuse(name, settings.Properties[name]!, $"-D{name}");
        }

        // A second equals sign makes the file replace Java's own instead of amending it.
        if (settings.Properties[SecurityFile]?.TrimStart('=') is { Length: > 0 } location)
        {
            foreach ((string name, string value) in Read(FileUrl.PathOf(location) ?? location))
            {
                Refuse(name, JavaText.Trim(value), $"{name} in -D{SecurityFile}={location}");
            }
        }
    }

    private static void Refuse(string name, string value, string source)
    {
        if (Array.Find(Switches, entry => entry.Name == name && entry.Value.Equals(value, StringComparison.OrdinalIgnoreCase)).Reason is { } reason)
        {
            throw new SettingException($"{source} is {value}, but {reason}: remove it.");
        }

        if (name.StartsWith("jdk.", StringComparison.Ordinal) && !name.StartsWith("jdk.jar.", StringComparison.Ordinal)
            && Restrictions.Any(end => name.EndsWith(end, StringComparison.Ordinal))
            && value.Split(',').Select(JavaText.Trim).FirstOrDefault(static entry => entry.Length > 0 && !IsAlwaysDisabled(entry)) is { } restriction)
        {
            throw new SettingException($"{source} has '{restriction}', which Barnabas cannot apply: remove it, and restrict TLS with " +
                $"{TlsSettings.EnabledProtocols}, {TlsSettings.Ciphers} or the system's TLS configuration.");
        }

        if (value.Length > 0 && (name is "ssl.KeyManagerFactory.algorithm" or "ssl.TrustManagerFactory.algorithm" || name.StartsWith("security.provider.", StringComparison.Ordinal))
            && !value.StartsWith("Sun", StringComparison.OrdinalIgnoreCase) && value is not ("PKIX" or "NewSunX509" or "XMLDSig" or "JdkLDAP" or "JdkSASL"))
        {
            throw new SettingException($"{source} names the Java provider {value}, which cannot run here: remove it.");
        }
    }

    private static bool IsAlwaysDisabled(string entry) => AlwaysDisabled.Contains(entry.Replace(" ", ""), StringComparer.OrdinalIgnoreCase);

    private static IEnumerable<KeyValuePair<string, string>> Read(string path)
    {
        try
        {
            return TypedSettings.Parse(SmallFile.Read(path), static _ => false);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException or NotSupportedException or FormatException)
        {
            throw new SettingException($"-D{SecurityFile}={path} cannot be read ({e.Message.TrimEnd('.')}): correct the path, or remove the option.");
        }
    }
}
