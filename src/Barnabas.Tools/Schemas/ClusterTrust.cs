using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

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

        return new SslClientAuthenticationOptions { RemoteCertificateValidationCallback = IsTrusted };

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
}
