using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Barnabas.Network.Security;
using Barnabas.Network.Tls.Stores;

namespace Barnabas.Network.Tls;

/// <summary>
/// Decides whether to believe a peer's certificate. As in Java, any certificate of a trust store ends a chain, whether it is a root or not. Nothing is ever
/// downloaded, neither issuers nor revocation lists. Immutable.
/// </summary>
/// <param name="anchors">The trusted certificates; null for those of the system.</param>
/// <param name="source">The key and the file, for messages.</param>
internal sealed class TlsTrust(IReadOnlyList<X509Certificate2>? anchors, string source)
{
    private const X509ChainStatusFlags NotAnchored = X509ChainStatusFlags.UntrustedRoot | X509ChainStatusFlags.PartialChain;

    /// <summary>A longer list of names would not fit into the handshake messages that clients accept.</summary>
    private const int MostAnnounced = 64;

    public bool IsOfSystem => anchors is null;

    /// <exception cref="SettingException">The trust store cannot be used.</exception>
    public static TlsTrust Load(TlsSettings settings)
    {
        string? key = settings.OneOf(TlsSettings.TrustStore, TlsSettings.TrustedPem, TlsSettings.TrustedFile);
        if (key is null || settings[TlsSettings.TrustedFile] == TlsSettings.SystemTrust)
        {
            return new(null, settings.NameOf(TlsSettings.TrustStore));
        }

        IEnumerable<Store> stores = key == TlsSettings.TrustedFile && Directory.Exists(settings[key])
            ? Directory.EnumerateFiles(settings[key]!).Where(static path => Path.GetExtension(path) is ".pem" or ".crt" or ['.', >= '0' and <= '9']).Select(path => Store.OfFile(settings, key, path))
            : [Store.Of(settings, key)];
        X509Certificate2[] anchors = [.. stores.SelectMany(static store => store.Trusted()).DistinctBy(static anchor => anchor.Thumbprint)];
        return anchors.Length > 0 ? new(anchors, settings.Describe(key)) : throw new SettingException($"{settings.Describe(key)} has no certificate: add that of your certificate authority.");
    }

    /// <summary>The trusted certificates for a certificate context.</summary>
    /// <param name="announces">Whether a server names them to its clients, so that one with several certificates can choose.</param>
    public SslCertificateTrust? ForContext(bool announces) =>
        anchors is null ? null : SslCertificateTrust.CreateForX509Collection([.. anchors], announces && anchors.Count <= MostAnnounced && !OperatingSystem.IsWindows());

    /// <summary>Returns a new policy for the chain of one peer.</summary>
    public X509ChainPolicy PolicyFor(TlsRole peer, IEnumerable<X509Certificate2> issuers)
    {
        var policy = new X509ChainPolicy
        {
            RevocationMode = X509RevocationMode.NoCheck,
            DisableCertificateDownloads = true,
            TrustMode = anchors is null ? X509ChainTrustMode.System : X509ChainTrustMode.CustomRootTrust,
            ApplicationPolicy = { new(peer == TlsRole.Server ? "1.3.6.1.5.5.7.3.1" : "1.3.6.1.5.5.7.3.2", null) },
        };
        policy.CustomTrustStore.AddRange(anchors?.ToArray() ?? []);
        policy.ExtraStore.AddRange(issuers.ToArray());
        return policy;
    }

    /// <summary>Says what a peer with this trust would hold against an identity; null if nothing.</summary>
    public string? FaultOf(TlsIdentity identity, TlsRole role)
    {
        using var chain = new X509Chain { ChainPolicy = PolicyFor(role, identity.Issuers) };
        chain.Build(identity.Certificate);
        return FaultOf(chain, role);
    }

    /// <summary>Judges a chain that was built by <see cref="PolicyFor"/>. Returns null if it is good, or else what follows "The certificate" in a sentence.</summary>
    public string? FaultOf(X509Chain chain, TlsRole role)
    {
        X509ChainElement[] elements = [.. chain.ChainElements];
        int anchor = anchors is not null
            ? Array.FindIndex(elements, element => anchors.Any(trusted => trusted.RawDataMemory.Span.SequenceEqual(element.Certificate.RawDataMemory.Span)))
            : (FlagsOf(chain.ChainStatus) & NotAnchored) == 0 ? elements.Length - 1 : -1;
        if (anchor < 0)
        {
            string issuer = elements is [.., var last] ? DistinguishedName.Quote(last.Certificate.IssuerName) : "an authority";
            return anchors is null
                ? $"comes from {issuer}, which this system does not trust: set {source} to a file with that authority's certificate"
                : $"comes from {issuer}, which is not in {source}: add that authority's certificate there, or use a certificate from one that is";
        }

        // Some platforms report a fault only for the chain as a whole.
        X509ChainStatusFlags ofWhole = anchor == elements.Length - 1 ? FlagsOf(chain.ChainStatus) : X509ChainStatusFlags.NoError;
        X509ChainStatusFlags faults = (ofWhole | FlagsOf(elements[..(anchor + 1)].SelectMany(static element => element.ChainElementStatus))) & ~NotAnchored;
        if (faults == X509ChainStatusFlags.NoError)
        {
            return null;
        }

        if (Array.Find(elements, static element => element.Certificate.FaultOfDates() is not null) is { Certificate: var outdated } found)
        {
            return found == elements[0] ? outdated.FaultOfDates() : $"depends on {outdated.Label}, which {outdated.FaultOfDates()}";
        }

        return faults == X509ChainStatusFlags.NotValidForUsage
            ? $"is not meant for this use: have it issued with the extended key usage {(role == TlsRole.Server ? "serverAuth" : "clientAuth")}"
            : $"fails the check against {source} ({faults}): have it issued again by an authority from there";
    }

    private static X509ChainStatusFlags FlagsOf(IEnumerable<X509ChainStatus> statuses) => statuses.Aggregate(X509ChainStatusFlags.NoError, static (all, one) => all | one.Status);
}
