namespace Barnabas.Network.Sasl;

/// <summary>Escapes the commas and equals signs of a user name in SCRAM and OAUTHBEARER messages (RFC 5801).</summary>
internal static class SaslName
{
    public static string Encode(string name) => name.Replace("=", "=3D").Replace(",", "=2C");

    public static string Decode(string text) => text.Replace("=2C", ",").Replace("=3D", "=");
}
