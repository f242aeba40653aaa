using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Barnabas.Schemas.Remote;

namespace Barnabas.Tools.Schemas;

/// <summary>Trusts the authority inside a profile for its registry too, besides those of the system. Stateless.</summary>
internal static class ClusterTrust
{
    private const string Key = "ssl.truststore.certificates";

    /// <summary>Null if the properties contain no certificates.</summary>
    /// <exception cref="FormatException">A certificate is damaged.</exception>
    public static SslClientAuthenticationOptions? Of(IReadOnlyDictionary<string, string> cluster)
    {
        if (!cluster.TryGetValue(Key, out string? pem))
        {
            return null;
        }

        X509Certificate2Collection authorities = [];
        try
        {
            authorities.ImportFromPem(pem);
        }
        catch (CryptographicException e)
        {
            throw new FormatException($"{Key} cannot be read: {e.Message}", e);
        }

        return RegistrySettings.AlsoTrusting(null, [.. authorities]);
    }
}
