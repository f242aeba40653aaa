using System.Net;
using System.Text.RegularExpressions;
using Barnabas.Protocol.Configuration;

namespace Barnabas.Proxies;

/// <summary>
/// The handler below every HTTP client of ours. Requests go through the system's proxy, except those to loopback: a
/// proxy would take that address for its own machine. A proxy that the caller sets, or that the program assigns to
/// <see cref="HttpClient.DefaultProxy"/>, gets those requests too, because it may be a tunnel.
/// Each request names the product, because firewalls refuse requests without a User-Agent. Thread-safe.
/// </summary>
internal sealed partial class ProxyRule : HttpMessageHandler
{
    private const string UserAgent = "User-Agent";

    // Two handlers, because a wrapper around the system's proxy would lose Windows' failover between several proxies.
    private readonly HttpMessageInvoker _toLoopback;
    private readonly HttpMessageInvoker _toOthers;

    /// <param name="configure">Is called for each of the underlying handlers.</param>
    public ProxyRule(Action<SocketsHttpHandler>? configure = null)
    {
#pragma warning disable RS0030 // This is the one place that creates handlers.
        SocketsHttpHandler toLoopback = new();
        SocketsHttpHandler toOthers = new();
#pragma warning restore RS0030
        configure?.Invoke(toLoopback);
        configure?.Invoke(toOthers);
        toLoopback.UseProxy = toLoopback.Proxy is not null;
        _toLoopback = new HttpMessageInvoker(toLoopback);
        _toOthers = new HttpMessageInvoker(toOthers);
    }

    public static string Product { get; } = $"Barnabas/{BuildVersion.Current}";

    /// <summary>Sentences to append to the error of a request, which name the system's proxy. Empty if it was not used.</summary>
    public static string AdviceFor(Uri? url)
    {
        IWebProxy system = HttpClient.DefaultProxy;
        if (url is null || IsExempt(url) || system.IsBypassed(url) || system.GetProxy(url) is not { } proxy || proxy == url)
        {
            return "";
        }

        return $" The request went to the proxy {proxy.Scheme}://{proxy.Host}:{proxy.Port}."
            + $" To connect directly, exempt {url.Host} from the proxy, for example in NO_PROXY.";
    }

    /// <summary>Removes the user and password from each URL in a text.</summary>
    public static string WithoutLogins(string text) => LoginInUrl().Replace(text, "://");

    protected override HttpResponseMessage Send(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        try
        {
            return HandlerFor(request).Send(Named(request), cancellationToken);
        }
        catch (HttpRequestException failure) when (failure.Message.Contains('@'))
        {
            throw WithoutLogins(failure);
        }
    }

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        try
        {
            return await HandlerFor(request).SendAsync(Named(request), cancellationToken).ConfigureAwait(false);
        }
        catch (HttpRequestException failure) when (failure.Message.Contains('@'))
        {
            throw WithoutLogins(failure);
        }
    }

    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            _toLoopback.Dispose();
            _toOthers.Dispose();
        }

        base.Dispose(disposing);
    }

    /// <summary>The product follows what a library says of itself. A request that is sent again has the name already.</summary>
    private static HttpRequestMessage Named(HttpRequestMessage request)
    {
        if (!request.Headers.NonValidated.TryGetValues(UserAgent, out var named) || !named.ToString().Contains(Product, StringComparison.Ordinal))
        {
            request.Headers.TryAddWithoutValidation(UserAgent, Product);
        }

        return request;
    }

    /// <summary>Only the namespace tells the proxies that .NET derives from the system's settings from a program's own.</summary>
    private static bool IsExempt(Uri url) => url.IsLoopback && HttpClient.DefaultProxy.GetType().Namespace == "System.Net.Http";

    /// <summary>If a proxy refuses a tunnel, .NET quotes the proxy's URL with its password.</summary>
    private static HttpRequestException WithoutLogins(HttpRequestException failure) =>
        new(failure.HttpRequestError, WithoutLogins(failure.Message), failure.InnerException, failure.StatusCode);

    [GeneratedRegex("://[^/]*@")]
    private static partial Regex LoginInUrl();

    private HttpMessageInvoker HandlerFor(HttpRequestMessage request) =>
        request.RequestUri is { } url && IsExempt(url) ? _toLoopback : _toOthers;
}
