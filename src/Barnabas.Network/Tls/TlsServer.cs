using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Barnabas.Network.Security;

namespace Barnabas.Network.Tls;

/// <summary>The server side of TLS for one listener. A reload replaces it with a new one. Thread-safe.</summary>
internal sealed class TlsServer
{
    public const string Remedy = "Replace it with a certificate that has an RSA key of at least 2048 bits or a P-256 key, "
        + "and a SHA-256 signature. Its intermediates need the same.";

    private readonly TlsSettings _settings;
    private readonly TlsTrust _trust;
    private readonly ClientAuth _clientAuth;
    private readonly PrincipalRules? _rules;
    private readonly SslStreamCertificateContext _context;
    private readonly TlsOffer _offer;
    private readonly Lazy<string?> _unusable;

    /// <param name="settings">Versions and cipher suites.</param>
    /// <param name="identity">Presented to clients.</param>
    /// <param name="trust">Validates clients' certificates.</param>
    /// <param name="clientAuth">Whether clients need a certificate.</param>
    /// <param name="rules">Map a certificate to a user name; null if SASL determines the user.</param>
    /// <exception cref="SettingException">A setting cannot be used.</exception>
    public TlsServer(TlsSettings settings, TlsIdentity identity, TlsTrust trust, ClientAuth clientAuth, PrincipalRules? rules)
    {
        (_settings, _trust, _clientAuth, _rules) = (settings, trust, clientAuth, rules);
        _context = identity.CreateContext(trust.ForContext(announces: clientAuth != ClientAuth.None));
        _offer = TlsOffer.Of(settings, TlsRole.Server);
        _unusable = new(() => CertificateTrial.RefusalOf(identity.Certificate, CreateOptions()) is { } reason
            ? $"This system's TLS library refuses to serve the certificate {identity} ({reason})."
            : null);
    }

    /// <summary>Why the certificate fails every handshake; null if it does not. <see cref="Remedy"/> says what to do.</summary>
    public string? WhyUnusable => _unusable.Value;

    /// <summary>A further check of a trusted certificate. Returns null, or what follows "The certificate" in a refusal.</summary>
    public Func<X509Certificate2, string?>? ClientCheck { get; init; }

    /// <summary>Performs the TLS handshake, and returns the client's principal. Disposing the transport cancels it.</summary>
    /// <exception cref="TlsRefusalException">One end has refused the other.</exception>
    /// <exception cref="IOException">The connection was lost.</exception>
    public async Task<KafkaPrincipal> AcceptAsync(TlsTransport transport, Action<Action> threads)
    {
        (KafkaPrincipal? Principal, string? Fault) verdict = _clientAuth == ClientAuth.None ? (KafkaPrincipal.Anonymous, null) : default;
        SslServerAuthenticationOptions options = CreateOptions();
        options.RemoteCertificateValidationCallback = (_, certificate, chain, _) =>
            _clientAuth == ClientAuth.None || (verdict = Judge((X509Certificate2?)certificate, chain)).Principal is not null;
        try
        {
            await transport.AcceptAsync(options, threads).ConfigureAwait(false);
            return verdict.Principal ?? throw new AuthenticationException("The client's certificate was not checked.");
        }
        catch (IOException) when (transport.PeerSpeaksTls == false)
        {
            throw new TlsRefusalException("The client does not speak TLS: set its security.protocol to that of this listener, SSL or SASL_SSL.", TlsRecords.UnexpectedMessage);
        }
        catch (AuthenticationException) when (verdict.Fault is not null)
        {
            // Without an alert, which not every system sends for a refused certificate, clients would retry silently. Any record but the expected one stops them.
            throw new TlsRefusalException(verdict.Fault, TlsRecords.BadCertificate);
        }
        catch (AuthenticationException e)
        {
            throw new TlsRefusalException(
                WhyUnusable is { } reason ? $"{reason} {Remedy}" :
                $"The TLS handshake failed ({e.GetBaseException().Message.TrimEnd('.')}): check that the client trusts this listener's certificate, connects by a name in it, " +
                $"and shares one of {_settings.NameOf(TlsSettings.EnabledProtocols)} and of {_settings.NameOf(TlsSettings.Ciphers)}.",
                default);
        }
    }

    /// <summary>
    /// Makes the handshake of another server ask for a certificate, and judge it as this listener would. The handshake succeeds either way, and
    /// <paramref name="judged"/> receives the principal, or null if the listener would refuse the client.
    /// </summary>
    public void AskForCertificate(SslServerAuthenticationOptions options, Action<KafkaPrincipal?> judged)
    {
        options.AllowTlsResume = false;
        options.ClientCertificateRequired = true;
        options.CertificateChainPolicy = _trust.PolicyFor(TlsRole.Client);
        options.RemoteCertificateValidationCallback = (_, certificate, chain, _) =>
        {
            judged(Judge((X509Certificate2?)certificate, chain).Principal);
            return true;
        };
    }

    private SslServerAuthenticationOptions CreateOptions() => new()
    {
        ServerCertificateContext = _context,
        EnabledSslProtocols = _offer.Protocols,
        CipherSuitesPolicy = _offer.CipherSuites,
        AllowRenegotiation = false,
        // A client that resumes a session does not send its intermediates again, and .NET shares sessions among all listeners with the same certificate.
        AllowTlsResume = _clientAuth == ClientAuth.None,
        CertificateChainPolicy = _trust.PolicyFor(TlsRole.Client),
        ClientCertificateRequired = _clientAuth != ClientAuth.None,
    };

    private (KafkaPrincipal? Principal, string? Fault) Judge(X509Certificate2? certificate, X509Chain? chain)
    {
        if (certificate is null || chain is null)
        {
            return _clientAuth == ClientAuth.Requested
                ? (KafkaPrincipal.Anonymous, null)
                : (null, $"The client presented no certificate, but {_settings.NameOf("ssl.client.auth")} is required: give it an {TlsSettings.KeyStore} with one from an authority that this listener trusts.");
        }

        if ((_trust.FaultOf(chain, TlsRole.Client) ?? ClientCheck?.Invoke(certificate)) is { } error)
        {
            return (null, $"The client's certificate {certificate.Label} {error}.");
        }

        return _rules is null ? (KafkaPrincipal.Anonymous, null)
            : DistinguishedName.Format(certificate.SubjectName) is not { } subject ? (null, "the subject of its certificate is malformed")
            : _rules.Apply(subject, out string? failure) is { } name ? (KafkaPrincipal.User(name), null)
            : failure is not null ? (null, $"A rule of {_rules.Key} cannot be applied to the client's certificate {certificate.Label}: {failure}.")
            : (null, $"No rule of {_rules.Key} matches the client's certificate {certificate.Label}: add one, or DEFAULT at the end.");
    }
}
