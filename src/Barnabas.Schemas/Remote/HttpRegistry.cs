using System.Net.Http.Headers;
using System.Text;
using System.Text.Json.Nodes;
using Barnabas.Proxies;
using Barnabas.Schemas.Rest;
using Barnabas.Threading;

namespace Barnabas.Schemas.Remote;

/// <summary>
/// A registry at the other end of HTTP; <see cref="CallAsync"/> is its <see cref="RegistryCall"/>. It stays with one URL until that fails. A registry that
/// cannot be reached is reported as a response with the status 503, so callers have one kind of failure to handle. Thread-safe.
/// </summary>
internal sealed class HttpRegistry : IDisposable
{
    private const string MediaType = "application/vnd.schemaregistry.v1+json";
    private static readonly TimeSpan _maxBackoff = TimeSpan.FromSeconds(5);

    // Otherwise a subject named "." would be removed from the path, and a call for it would change the global settings.
    private static readonly UriCreationOptions _asWritten = new() { DangerousDisablePathAndQueryCanonicalization = true };

    private readonly RegistrySettings _settings;
    private readonly TimeProvider _time;
    private readonly Server[] _servers;
    private readonly HttpClient _http;
    private volatile int _current;

    /// <exception cref="FormatException">A URL is invalid.</exception>
    public HttpRegistry(RegistrySettings settings, TimeProvider time, HttpMessageHandler? handler = null)
    {
        _settings = settings;
        _time = time;
        _servers = [.. settings.Urls.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries).Select(ParseUrl)];
        if (_servers.Length == 0)
        {
            throw new FormatException($"Set {RegistrySettings.UrlKey} to the URL of the schema registry.");
        }

        // A redirect would turn a POST into a GET, and drop the credentials. Connections are renewed to notice changes in DNS.
        handler ??= new ProxyRule(sockets =>
        {
            sockets.AllowAutoRedirect = false;
            sockets.UseCookies = false;
            sockets.PooledConnectionLifetime = TimeSpan.FromMinutes(5);
            sockets.SslOptions = settings.Tls ?? new();
        });
        _http = new HttpClient(handler) { Timeout = Timeout.InfiniteTimeSpan, MaxResponseContentBufferSize = settings.MaxResponseBytes };
    }

    /// <summary>The URLs without their credentials.</summary>
    public string Address => string.Join(',', _servers.Select(server => server.Url));

    public async Task<RegistryResponse> CallAsync(RegistryRequest request, CancellationToken cancellation)
    {
        if (!request.Target.StartsWith('/') || request.Target.AsSpan().ContainsAnyExceptInRange('!', '~'))
        {
            return Failure(400, "The path of a call to the schema registry must begin with a slash, and be percent-encoded.");
        }

        var maxBackoff = _settings.RetryBackoff > _maxBackoff ? _settings.RetryBackoff : _maxBackoff;
        var first = _current;
        for (var attempt = 1L; ; attempt++)
        {
            var index = (int)((first + attempt - 1) % _servers.Length);
            var (response, mayHaveRun) = await SendAsync(_servers[index], request, cancellation).ConfigureAwait(false);
            if (!RegistryException.IsRetriableStatus(response.Status))
            {
                _current = index;
                return response;
            }

            // A repeated deletion of "latest" would delete one more version.
            _current = (index + 1) % _servers.Length;
            if (attempt == (_settings.MaxRetries + 1L) * _servers.Length || (mayHaveRun && request.Method == "DELETE"))
            {
                return response;
            }

            if (attempt % _servers.Length == 0)
            {
                var backoff = ExponentialBackoff.After((int)(attempt / _servers.Length), _settings.RetryBackoff, maxBackoff);
                await Task.Delay(backoff, _time, cancellation).ConfigureAwait(false);
            }
        }
    }

    public void Dispose() => _http.Dispose();

    private async Task<(RegistryResponse Response, bool MayHaveRun)> SendAsync(Server server, RegistryRequest request, CancellationToken cancellation)
    {
        using CancellationTokenSource timeout = new(_settings.RequestTimeout, _time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellation, timeout.Token);
        using HttpRequestMessage message = new(HttpMethod.Parse(request.Method), new Uri(server.Url + request.Target, _asWritten));
        message.Headers.Accept.ParseAdd(MediaType + ", application/json");
        if (!request.Body.IsEmpty)
        {
            message.Content = new ReadOnlyMemoryContent(request.Body) { Headers = { ContentType = new MediaTypeHeaderValue(MediaType) } };
        }

        try
        {
            message.Headers.Authorization = await AuthorizationAsync(server, either.Token).ConfigureAwait(false);
            using var response = await _http.SendAsync(message, either.Token).ConfigureAwait(false);
            var body = await response.Content.ReadAsByteArrayAsync(either.Token).ConfigureAwait(false);
            return (new RegistryResponse((int)response.StatusCode, body) { Url = message.RequestUri }, true);
        }
        catch (OperationCanceledException) when (timeout.IsCancellationRequested && !cancellation.IsCancellationRequested)
        {
            var seconds = _settings.RequestTimeout.TotalSeconds;
            var error = FormattableString.Invariant($"The schema registry at {server.Url} did not respond within {seconds} s.");
            return (Failure(503, error + ProxyRule.AdviceFor(message.RequestUri)), true);
        }
        catch (FormatException)
        {
            return (Failure(401, "The bearer token for the schema registry has characters that HTTP does not allow."), false);
        }
        catch (HttpRequestException e) when (e.HttpRequestError == HttpRequestError.ConfigurationLimitExceeded)
        {
            return (Failure(413, $"The response of the schema registry at {server.Url} is larger than {_settings.MaxResponseBytes} bytes."), true);
        }
        catch (HttpRequestException e)
        {
            var unsent =
                e.HttpRequestError is HttpRequestError.ConnectionError or HttpRequestError.NameResolutionError or HttpRequestError.SecureConnectionError;
            var error = $"Cannot reach the schema registry at {server.Url}: {e.GetBaseException().Message.TrimEnd('.')}.";
            return (Failure(503, error + ProxyRule.AdviceFor(message.RequestUri)), !unsent);
        }
    }

    private async ValueTask<AuthenticationHeaderValue?> AuthorizationAsync(Server server, CancellationToken cancellation)
    {
        if (_settings.BearerToken is { } token)
        {
            // A token that was read from a file often ends with a line break.
            return new AuthenticationHeaderValue("Bearer", (await token(cancellation).ConfigureAwait(false)).Trim());
        }

        return (_settings.BasicUserInfo ?? server.UserInfo) is { Length: > 0 } userInfo
            ? new AuthenticationHeaderValue("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes(userInfo)))
            : null;
    }

    private static RegistryResponse Failure(int status, string message) =>
        new(status, Encoding.UTF8.GetBytes(new JsonObject { ["error_code"] = status, ["message"] = message }.ToJsonString()));

    private static Server ParseUrl(string text)
    {
        // Confluent's .NET client accepts "localhost:8081". The message leaves the text out, because it may contain a password.
        if (!Uri.TryCreate(text.Contains("://", StringComparison.Ordinal) ? text : "http://" + text, UriKind.Absolute, out var url)
            || url.Scheme is not ("http" or "https") || url.Query.Length > 0)
        {
            throw new FormatException($"{RegistrySettings.UrlKey} must be a list of URLs such as http://localhost:9080, separated by commas.");
        }

        var address = url.GetComponents(UriComponents.SchemeAndServer | UriComponents.Path, UriFormat.UriEscaped);
        return new Server(address.TrimEnd('/'), Uri.UnescapeDataString(url.UserInfo));
    }

    private readonly record struct Server(string Url, string UserInfo);
}
