namespace Barnabas.Network.Tls;

/// <summary>The object identifiers of the key algorithms. Stateless.</summary>
internal static class KeyKinds
{
    public const string Rsa = "1.2.840.113549.1.1.1", RsaPss = "1.2.840.113549.1.1.10", Dsa = "1.2.840.10040.4.1", Ec = "1.2.840.10045.2.1";
    public const string Ed25519 = "1.3.101.112", Ed448 = "1.3.101.113";

    /// <summary>Whether .NET can perform a TLS handshake with a private key of this type.</summary>
    public static bool IsSupported(string kind) => kind is Rsa or Ec;

    public static string NameOf(string kind) => kind switch
    {
        Rsa => "RSA",
        RsaPss => "RSA-PSS",
        Dsa => "DSA",
        Ec => "EC",
        Ed25519 => "Ed25519",
        Ed448 => "Ed448",
        _ => kind,
    };
}
