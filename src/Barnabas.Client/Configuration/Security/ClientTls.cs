using System.Security.Cryptography.X509Certificates;
using Barnabas.Client.Clusters;
using Barnabas.Client.Errors;
using Barnabas.Client.Security;
using Barnabas.Network.Security;
using Barnabas.Network.Serving;
using Barnabas.Network.Tls;

namespace Barnabas.Client.Configuration.Security;

/// <summary>A client's key store and trust store, reloaded when their files change, so that the client can outlive its certificate. Thread-safe.</summary>
internal sealed class ClientTls(TlsOptions options)
{
    private readonly TlsSettings _settings = TlsBindings.SettingsOf(options);
    private readonly Lock _gate = new();
    private TlsClient? _client;
    private string? _fileVersions;

    /// <summary>Adds TLS to a dialer if the options ask for it.</summary>
    /// <exception cref="ClientConfigurationException">A store cannot be used, or there are TLS options for a protocol without TLS.</exception>
    public static IBrokerDialer Protect(IBrokerDialer dialer, ClientOptions options)
    {
        if (!options.SecurityProtocol.HasTls)
        {
            return options.Tls == TlsOptions.Default
                ? dialer
                : throw new ClientConfigurationException($"Tls is set, but SecurityProtocol is {options.SecurityProtocol}: set that to Ssl or SaslSsl.");
        }

        var tls = new ClientTls(options.Tls);
        tls.Current(static message => new ClientConfigurationException(message));
        // On a reload, a file may be half written; the next attempt reads it again.
        return new TlsDialer(dialer, () => tls.Current(static message => new IOException(message)), options.Time);
    }

    /// <summary>Null if the client has no TLS, or trusts what the system does.</summary>
    /// <exception cref="ClientConfigurationException">The trust store cannot be used.</exception>
    public static IReadOnlyList<X509Certificate2>? AuthoritiesOf(ClientOptions options)
    {
        try
        {
            return options.SecurityProtocol.HasTls ? options.Tls.TrustedCertificates ?? TlsTrust.Load(TlsBindings.SettingsOf(options.Tls)).Anchors : null;
        }
        catch (SettingException e)
        {
            throw new ClientConfigurationException(e.Message);
        }
    }

    private TlsClient Current(Func<string, Exception> failure)
    {
        lock (_gate)
        {
            try
            {
                // Applications delete their temporary key files once the client is created.
                if (_settings.FileVersions() is var versions && (_client is null || (versions is not null && versions != _fileVersions)))
                {
                    (_client, _fileVersions) = (Load(), versions);
                }

                return _client;
            }
            catch (SettingException e)
            {
                throw failure(e.Message);
            }
        }
    }

    private TlsClient Load() => new(
        _settings,
        options.ClientCertificate is { } own ? new(own, options.ClientCertificateIssuers ?? [], "Tls.ClientCertificate") : TlsIdentity.Load(_settings),
        options.TrustedCertificates is { } trusted ? new(trusted, "Tls.TrustedCertificates") : TlsTrust.Load(_settings))
    {
        Validation = options.CertificateValidation ?? (options.VerifyCertificate ? null : static (_, _, _, _) => true),
    };
}
