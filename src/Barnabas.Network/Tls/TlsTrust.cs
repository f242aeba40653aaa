using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Barnabas.Network.Security;
using Barnabas.Network.Tls.Stores;

namespace Barnabas.Network.Tls;

/// <summary>
/// Decides whether to trust a peer's certificate. As in Java, any certificate of a trust store ends a chain, whether it is a root or not. The system builds the
/// chain and checks its signatures, and <see cref="CertificatePolicy"/> does the rest. Nothing is ever downloaded, neither issuers nor revocation lists.
/// Immutable.
/// </summary>
/// <param name="anchors">The trusted certificates; null for those of the system.</param>
/// <param name="source">The key and the file, for messages.</param>
internal sealed class TlsTrust(IReadOnlyList<X509Certificate2>? anchors, string source)
{
    private const X509ChainStatusFlags NotAnchored = X509ChainStatusFlags.UntrustedRoot | X509ChainStatusFlags.PartialChain;

    /// <summary>For a private authority <see cref="CertificatePolicy"/> decides on these, because the systems disagree with Java and with each other.</summary>
    private const X509ChainStatusFlags LeftToPolicy = X509ChainStatusFlags.NotValidForUsage | X509ChainStatusFlags.HasWeakSignature;

    /// <summary>A longer list of names would not fit into the handshake messages that clients accept.</summary>
    private const int MaxAnnounced = 64;

    private readonly X509Certificate2[] _intermediates = [.. anchors?.Where(static anchor => anchor.Subject != anchor.Issuer) ?? []];

    public bool IsOfSystem => anchors is null;

    public IReadOnlyList<X509Certificate2>? Anchors => anchors;

    /// <exception cref="SettingException">The trust store cannot be used.</exception>
    public static TlsTrust Load(TlsSettings settings)
    {
        string? key = settings.OneOf(TlsSettings.TrustStore, TlsSettings.TrustedPem, TlsSettings.TrustedFile);
        if (key is null)
        {
            if (!JavaTlsOptions.TrustsSystem(settings.Properties)
                && JavaTlsOptions.DefaultsOf(settings.Properties) is { } defaults && defaults[TlsSettings.TrustStore] is not null)
            {
                return Load(defaults);
            }
        }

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
    /// <param name="announces">Whether a server sends their names to its clients, so that a client with several certificates can choose one.</param>
    public SslCertificateTrust? ForContext(bool announces) =>
        anchors is null ? null : SslCertificateTrust.CreateForX509Collection([.. anchors], announces && anchors.Count <= MaxAnnounced && !OperatingSystem.IsWindows());

    /// <summary>Returns a new policy for the chain of one peer.</summary>
    public X509ChainPolicy PolicyFor(TlsRole peer)
    {
        var policy = new X509ChainPolicy
        {
            RevocationMode = X509RevocationMode.NoCheck,
            DisableCertificateDownloads = true,
            TrustMode = anchors is null ? X509ChainTrustMode.System : X509ChainTrustMode.CustomRootTrust,
            ApplicationPolicy = { CertificatePolicy.UsageOf(peer) },
        };
        policy.CustomTrustStore.AddRange(anchors?.ToArray() ?? []);
        // These come before the peer's certificates, so that a trusted intermediate is preferred to another version of it with the same key.
        policy.ExtraStore.AddRange(_intermediates);
        return policy;
    }

    /// <summary>Returns why a peer with this trust store would reject an identity; null if it would accept it.</summary>
    public string? FaultOf(TlsIdentity identity, TlsRole role)
    {
        using var chain = new X509Chain { ChainPolicy = PolicyFor(role) };
        chain.ChainPolicy.ExtraStore.AddRange(identity.Issuers.ToArray());
        chain.Build(identity.Certificate);
        return FaultOf(chain, role);
    }

    /// <summary>
    /// Validates a chain that was built by <see cref="PolicyFor"/>. Returns null if it is valid, or else what follows "The certificate" in a sentence.
    /// </summary>
    public string? FaultOf(X509Chain chain, TlsRole role)
    {
        X509ChainElement[] elements = [.. chain.ChainElements];
        // The system also finds intermediates in stores and caches of its own, whose content depends on earlier connections.
        X509Certificate2[] path =
        [
            .. elements.Select(static element => element.Certificate).TakeWhile((certificate, index) =>
                index == 0 || anchors is null || Has(anchors, certificate) || Has(chain.ChainPolicy.ExtraStore, certificate)),
        ];
        int anchor = anchors is not null ? Array.FindIndex(path, certificate => Has(anchors, certificate))
            : (FlagsOf(chain.ChainStatus) & NotAnchored) == 0 ? path.Length - 1
            : -1;
        if (anchor < 0)
        {
            string issuer = path is [.., var last] ? DistinguishedName.Quote(last.IssuerName) : "an authority";
            return anchors is null
                ? $"comes from {issuer}, which this system does not trust: set {source} to a file with that authority's certificate"
                : $"comes from {issuer}, which is not in {source}: add that authority's certificate there or, if it is an intermediate, to the key store";
        }

        if (CertificatePolicy.FaultOf(path[..(anchor + 1)], role, isPublic: anchors is null) is { } error)
        {
            return error;
        }

        // Some platforms report a fault only for the chain as a whole.
        X509ChainStatusFlags ofWhole = anchor == elements.Length - 1 ? FlagsOf(chain.ChainStatus) : X509ChainStatusFlags.NoError;
        X509ChainStatusFlags errors = (ofWhole | FlagsOf(elements[..(anchor + 1)].SelectMany(static element => element.ChainElementStatus))) & ~NotAnchored;
        errors &= anchors is null ? errors : anchor == 0 ? X509ChainStatusFlags.NoError : ~LeftToPolicy;
        return errors == X509ChainStatusFlags.NoError ? null : $"fails the check against {source} ({errors}): have it reissued by an authority from there";
    }

    private static bool Has(IEnumerable<X509Certificate2> certificates, X509Certificate2 wanted) =>
        certificates.Any(certificate => certificate.RawDataMemory.Span.SequenceEqual(wanted.RawDataMemory.Span));

    private static X509ChainStatusFlags FlagsOf(IEnumerable<X509ChainStatus> statuses) => statuses.Aggregate(X509ChainStatusFlags.NoError, static (all, one) => all | one.Status);
}
