using System.Net;
using System.Net.Security;
using Barnabas.Network.Security;
using Barnabas.Network.Tls;
using Barnabas.Proxies;

namespace Barnabas.Network.Sasl.OAuth;

/// <summary>A URL of an identity provider, or a file that stands in for it. Responses are bounded in size and time. Immutable.</summary>
internal sealed class ProviderEndpoint
{
    private const string AllowedUrls = "org.apache.kafka.sasl.oauthbearer.allowed.urls";
    private const int MaxResponse = 1024 * 1024;
    private const int DefaultTimeoutMs = 10_000;

    private readonly string _key;
    private readonly Uri _url;
    private readonly (TlsClient Client, TlsTrust Trust)? _tls;
    private readonly TimeSpan _connectTimeout;
    private readonly TimeSpan _readTimeout;

    /// <exception cref="SettingException">The key holds no URL that may be used.</exception>
    public ProviderEndpoint(SaslSettings settings, string key)
    {
        string text = settings[key] ?? throw new SettingException($"OAUTHBEARER with an identity provider needs {key}: set it to the provider's URL.");
        _key = key;
        _url = FileUrl.PathOf(text) is { Length: > 0 } path ? new(Path.GetFullPath(path))
            : Uri.TryCreate(text, UriKind.Absolute, out Uri? url) && url.Scheme is "http" or "https" ? url
            : throw new SettingException($"{key} is not a URL: begin it with https://, http:// or file:.");
        if (settings.Properties.ListOf(AllowedUrls)?.Contains(text) == false)
        {
            throw new SettingException($"{this} is not listed in -D{AllowedUrls}: add it there, in KAFKA_OPTS.");
        }

        _tls = _url.Scheme == Uri.UriSchemeHttps ? LoadTls(settings) : null;
        _connectTimeout = TimeSpan.FromMilliseconds(settings.Number("sasl.login.connect.timeout.ms") is > 0 and double connect ? connect : DefaultTimeoutMs);
        _readTimeout = TimeSpan.FromMilliseconds(settings.Number("sasl.login.read.timeout.ms") is > 0 and double read ? read : DefaultTimeoutMs);
    }

    public bool IsFile => _url.IsFile;

    /// <summary>For the end of an error message. Empty unless requests go through a proxy.</summary>
    public string ProxyAdvice => IsFile ? "" : ProxyRule.AdviceFor(_url);

    /// <exception cref="IOException">The content cannot be retrieved.</exception>
    public async Task<byte[]> GetAsync(CancellationToken cancellation)
    {
        if (IsFile)
        {
            try
            {
                return await File.ReadAllBytesAsync(_url.LocalPath, cancellation).ConfigureAwait(false);
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                throw new IOException($"{this} cannot be read: {e.Message}");
            }
        }

        using HttpRequestMessage request = new();
        var (status, body) = await SendAsync(request, cancellation).ConfigureAwait(false);
        return status == HttpStatusCode.OK ? body : throw new IOException($"{this} responded with HTTP status {(int)status}.{ProxyAdvice}");
    }

    /// <exception cref="IOException">There is no response.</exception>
    public async Task<(HttpStatusCode Status, byte[] Body)> SendAsync(HttpRequestMessage request, CancellationToken cancellation)
    {
        SslClientAuthenticationOptions options = new();
        string? error = null;
        if (_tls is var (tls, trust))
        {
            options = tls.CreateOptions();
            options.RemoteCertificateValidationCallback = (_, _, chain, errors) => (error = chain is null ? "is missing"
                : chain.ChainElements[0].Certificate.IsForOtherHost(_url.Host, errors) ? $"is not for {_url.Host}: use one of its names in the URL"
                : trust.FaultOf(chain, TlsRole.Server)) is null;
        }

        // Requests are minutes or hours apart, so there is no connection worth keeping. Redirects could bypass the list of allowed URLs.
        ProxyRule handler = new(sockets =>
        {
            sockets.ConnectTimeout = _connectTimeout;
            sockets.AllowAutoRedirect = false;
            sockets.SslOptions = options;
        });
        using HttpClient client = new(handler)
        {
            Timeout = _connectTimeout + _readTimeout,
            MaxResponseContentBufferSize = MaxResponse,
        };
        request.RequestUri = _url;
        request.Headers.Accept.Add(new("application/json"));
        try
        {
            using HttpResponseMessage response = await client.SendAsync(request, cancellation).ConfigureAwait(false);
            return (response.StatusCode, await response.Content.ReadAsByteArrayAsync(cancellation).ConfigureAwait(false));
        }
        catch (Exception e) when (e is HttpRequestException or OperationCanceledException && !cancellation.IsCancellationRequested)
        {
            throw new IOException(error is not null
                ? $"The certificate of {this} {error}.{ProxyAdvice}"
                : $"{this} cannot be reached: {(e is HttpRequestException ? e.GetBaseException().Message.TrimEnd('.') : "no response in time")}.{ProxyAdvice}");
        }
    }

    /// <summary>The key and the URL, without the parts of a URL that may hold secrets.</summary>
    public override string ToString() => $"{_key} ({_url.GetComponents(UriComponents.SchemeAndServer | UriComponents.Path, UriFormat.UriEscaped)})";

    /// <summary>As in Kafka, the stores for the provider are named in the JAAS entry, and Java's options for HTTPS choose versions and suites.</summary>
    private static (TlsClient, TlsTrust) LoadTls(SaslSettings settings)
    {
        TlsSettings https = JavaTlsOptions.DefaultsOf(settings.Properties, "https.");
        var tls = new TlsSettings(
            option => IsOfJava(option) ? https[option] : settings.Jaas[option],
            option => IsOfJava(option) ? https.NameOf(option) : $"{option} in {settings.Jaas.Source}",
            settings.Properties);
        var trust = TlsTrust.Load(tls);
        return (new(tls, TlsIdentity.Load(tls), trust), trust);

        bool IsOfJava(string option) => option is TlsSettings.EnabledProtocols or TlsSettings.Ciphers && https[option] is not null;
    }
}
