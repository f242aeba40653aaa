using System.Security.Authentication;
using Barnabas.Network.Sasl;
using Barnabas.Network.Security;
using Barnabas.Protocol.Java;

namespace Barnabas.Network.Tls;

/// <summary>The <c>ssl.*</c> keys of a listener or a client. Immutable.</summary>
/// <param name="textOf">Returns the value of a key; null if it has none.</param>
/// <param name="nameOf">Returns the name under which a key was set, for messages.</param>
/// <param name="properties">Java's <c>-D</c> options; by default those of this process.</param>
internal sealed class TlsSettings(Func<string, string?> textOf, Func<string, string> nameOf, SystemProperties? properties = null)
{
    public const string KeyStore = "ssl.keystore.location";
    public const string KeyStorePassword = "ssl.keystore.password";
    public const string KeyPassword = "ssl.key.password";
    public const string KeyPem = "ssl.keystore.key";
    public const string ChainPem = "ssl.keystore.certificate.chain";
    public const string TrustStore = "ssl.truststore.location";
    public const string TrustStorePassword = "ssl.truststore.password";
    public const string TrustedPem = "ssl.truststore.certificates";
    public const string HostCheck = "ssl.endpoint.identification.algorithm";
    public const string EnabledProtocols = "ssl.enabled.protocols";
    public const string HighestProtocol = "ssl.protocol";
    public const string Ciphers = "ssl.cipher.suites";

    // Keys of librdkafka. Nodes have the first two.
    public const string KeyFile = "ssl.key.location";
    public const string ChainFile = "ssl.certificate.location";
    public const string TrustedFile = "ssl.ca.location";

    /// <summary>The value of <see cref="TrustedFile"/> that stands for the system's certificate authorities.</summary>
    public const string SystemTrust = "probe";

    private static readonly string[] Files = [KeyStore, TrustStore, KeyFile, ChainFile, TrustedFile];

    public SystemProperties Properties { get; } = properties ?? new(JavaOptions.OfProcess());

    public bool ChecksHostName => !JavaText.IsBlank(this[HostCheck]) && !Is(HostCheck, "none");

    /// <summary>The value of a key; null if it is missing or empty.</summary>
    public string? this[string key] => textOf(key) is { Length: > 0 } text ? text : null;

    public string NameOf(string key) => nameOf(key);

    /// <summary>Whether a key holds the name of an algorithm, which Java trims and compares case-insensitively.</summary>
    public bool Is(string key, string name) => JavaText.Trim(this[key] ?? "").Equals(name, StringComparison.OrdinalIgnoreCase);

    /// <summary>The items of a list, which librdkafka separates by colons.</summary>
    public string[] ListOf(string key) => [.. (this[key] ?? "").Split(',', ':').Select(JavaText.Trim).Where(static item => item.Length > 0)];

    /// <summary>The key for a message, with its value if that is a path.</summary>
    public string Describe(string key) => Files.Contains(key) ? $"{nameOf(key)}={this[key]}" : nameOf(key);

    /// <summary>The one of several alternative keys that is set; null if none is.</summary>
    /// <exception cref="SettingException">More than one is set.</exception>
    public string? OneOf(params string[] keys) => Array.FindAll(keys, key => this[key] is not null) switch
    {
        [] => null,
        [var key] => key,
        var set => throw new SettingException($"Both {nameOf(set[0])} and {nameOf(set[1])} are set: remove one of them."),
    };

    /// <summary>The enabled versions; both if none is listed. Old files still list those before 1.2, which are skipped as Java skips them.</summary>
    /// <exception cref="SettingException">No version is left.</exception>
    public SslProtocols Protocols()
    {
        string[] names = ListOf(EnabledProtocols);
        SslProtocols protocols = IfListed("TLSv1.2", SslProtocols.Tls12) | IfListed("TLSv1.3", SslProtocols.Tls13);
        return protocols != SslProtocols.None ? protocols : throw new SettingException($"{nameOf(EnabledProtocols)} is {this[EnabledProtocols]}: list TLSv1.2, TLSv1.3 or both.");

        SslProtocols IfListed(string name, SslProtocols protocol) => names.Length == 0 || names.Contains(name, StringComparer.OrdinalIgnoreCase) ? protocol : SslProtocols.None;
    }

    /// <summary>
    /// A string that changes when one of the files is replaced; null if one is missing. It follows links, because that is how Kubernetes replaces a mounted
    /// secret.
    /// </summary>
    public string? FileVersions()
    {
        try
        {
            return string.Join(';', Files.Select(key => this[key] is { } path and not SystemTrust && !Directory.Exists(path) ? VersionOf(SmallFile.Find(path)) : ""));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException or NotSupportedException)
        {
            // The code that reads the file reports the error.
            return null;
        }
    }

    private static string VersionOf(FileInfo file) => $"{file.LastWriteTimeUtc.Ticks},{file.Length}";
}
