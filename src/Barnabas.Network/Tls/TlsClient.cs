using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;

namespace Barnabas.Network.Tls;

/// <summary>The client side of TLS, for a client or for a node's links to other nodes. Thread-safe.</summary>
/// <param name="settings">Versions, cipher suites and host name verification.</param>
/// <param name="identity">Presented to brokers that ask for a certificate.</param>
/// <param name="trust">Validates brokers' certificates.</param>
internal sealed class TlsClient(TlsSettings settings, TlsIdentity? identity, TlsTrust trust)
{
    private readonly SslStreamCertificateContext? _context = identity?.CreateContext(trust.ForContext(announces: false));
    private readonly TlsOffer _offer = TlsOffer.Of(settings, TlsRole.Client);

    /// <summary>Makes the final decision on a broker's certificate.</summary>
    public RemoteCertificateValidationCallback? Validation { get; init; }

    /// <summary>Returns the options of one connection. The caller adds the host, and a callback that asks <see cref="TlsTrust"/>.</summary>
    public SslClientAuthenticationOptions CreateOptions() => new()
    {
        ClientCertificateContext = _context,
        EnabledSslProtocols = _offer.Protocols,
        CipherSuitesPolicy = _offer.CipherSuites,
        AllowRenegotiation = false,
        // .NET keeps sessions for the whole process, where clients with different permissions may coexist.
        AllowTlsResume = false,
        CertificateChainPolicy = trust.PolicyFor(TlsRole.Server),
    };

    /// <summary>Returns the options of a connection to a host. <paramref name="onRefused"/> gets what is wrong with its certificate.</summary>
    public SslClientAuthenticationOptions CreateOptions(string host, Action<string> onRefused)
    {
        SslClientAuthenticationOptions options = CreateOptions();
        options.TargetHost = host;
        options.RemoteCertificateValidationCallback = (sender, certificate, chain, errors) =>
        {
            string? error = Judge(sender, (X509Certificate2?)certificate, chain, errors, host);
            if (error is not null)
            {
                onRefused(error);
            }

            return error is null;
        };
        return options;
    }

    /// <summary>Performs the TLS handshake. Disposing the transport cancels it.</summary>
    /// <exception cref="AuthenticationException">One end has refused the other, and would do so again.</exception>
    /// <exception cref="IOException">The connection was lost.</exception>
    public async Task ConnectAsync(TlsTransport transport, string host, int port)
    {
        string? error = null;
        SslClientAuthenticationOptions options = CreateOptions(host, reason => error = reason);
        RemoteCertificateValidationCallback judge = options.RemoteCertificateValidationCallback!;
        bool isBrokerAccepted = false;
        options.RemoteCertificateValidationCallback = (sender, certificate, chain, errors) =>
            isBrokerAccepted = judge(sender, certificate, chain, errors);
        try
        {
            await transport.ConnectAsync(options, cause => Refused($"{host}:{port}", cause)).ConfigureAwait(false);
        }
        catch (AuthenticationException e)
        {
            string reason = e.GetBaseException().Message.TrimEnd('.');
            // In TLS 1.2 a missing certificate has no alert of its own.
            string orMissing = identity is null ? $", and set {settings.NameOf(TlsSettings.KeyStore)} if it is because this client has no certificate" : "";

            // A broker's certificate arrives after the version and the cipher suite are agreed, so a later alert is about ours.
            bool isRefused = reason.Contains("certificate", StringComparison.OrdinalIgnoreCase)
                || (isBrokerAccepted && reason.Contains("alert", StringComparison.OrdinalIgnoreCase));
            throw error is not null ? new AuthenticationException($"The certificate of {host}:{port} {error}.")
                : isRefused ? Refused($"{host}:{port}", e)
                : new AuthenticationException($"The TLS handshake with {host}:{port} failed ({reason}): compare {TlsSettings.EnabledProtocols} and {TlsSettings.Ciphers} of both ends{orMissing}.", e);
        }
        catch (IOException) when (transport.PeerSpeaksTls == false)
        {
            throw new AuthenticationException($"{host}:{port} does not speak TLS: connect to a listener that does, or set security.protocol to PLAINTEXT or SASL_PLAINTEXT.");
        }
        catch (Exception e) when (e is IOException or System.Net.Sockets.SocketException && transport.PeerSpeaksTls is null)
        {
            // Apache Kafka's plaintext listeners do this, but so does any broker that stops, so it is worth another attempt.
            throw new IOException($"{host}:{port} closed the connection instead of a TLS handshake: check that security.protocol is that of the listener.", e);
        }
    }

    private string? Judge(object sender, X509Certificate2? certificate, X509Chain? chain, SslPolicyErrors errors, string host)
    {
        if (certificate is null || chain is null)
        {
            return "is missing: give the listener a key store";
        }

        string? error = trust.FaultOf(chain, TlsRole.Server);
        SslPolicyErrors found = error is null ? SslPolicyErrors.None : SslPolicyErrors.RemoteCertificateChainErrors;
        if (settings.ChecksHostName && certificate.IsForOtherHost(host, errors))
        {
            found |= SslPolicyErrors.RemoteCertificateNameMismatch;
            error ??= $"is for {(certificate.Hosts is { Count: > 0 } hosts ? string.Join(", ", hosts) : "no alternative names")}, not for {host}: use one of its names in " +
                $"bootstrap.servers and advertised.listeners, have it issued for {host} too, or turn the check off with an empty {settings.NameOf(TlsSettings.HostCheck)}";
        }

        bool isAccepted = Validation?.Invoke(sender, certificate, chain, found) ?? error is null;
        return isAccepted ? null : $"({certificate.Label}) {error ?? "was refused by the application's CertificateValidation"}";
    }

    private AuthenticationException Refused(string address, Exception cause) => new(
        identity is null ? $"{address} refused this client, which has no certificate: set {settings.NameOf(TlsSettings.KeyStore)} to a store with one that the broker trusts."
        : identity.Certificate.FaultOfDates() is { } error ? $"{address} refused the certificate {identity}, which {error}."
        : $"{address} refused the certificate {identity}: use one that the broker's {TlsSettings.TrustStore} vouches for; the broker's log has the reason.",
        cause);
}
