using System.Net;
using Barnabas.Broker.Configuration.Definitions;
using Barnabas.Broker.Http;
using Microsoft.AspNetCore.Http;

namespace Barnabas.WebConsole.Serving;

/// <summary>Keeps other machines and other web sites from using the console. Stateless.</summary>
internal static class SiteRules
{
    private const string ContentPolicy = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; " +
        "base-uri 'none'; form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'";

    public static IPAddress PeerOf(HttpContext http) => http.Connection.RemoteIpAddress is { IsIPv4MappedToIPv6: true } mapped ? mapped.MapToIPv4() : http.Connection.RemoteIpAddress!;

    public static void Protect(HttpResponse response)
    {
        response.Headers.ContentSecurityPolicy = ContentPolicy;
        response.Headers.XContentTypeOptions = "nosniff";
        response.Headers.CacheControl = "no-store";
        response.Headers["Referrer-Policy"] = "same-origin";
        response.Headers["Cross-Origin-Resource-Policy"] = "same-origin";
    }

    /// <summary>A proxy on this machine connects from loopback on behalf of any client.</summary>
    public static bool IsLocal(HttpContext http) =>
        IPAddress.IsLoopback(PeerOf(http)) && !http.Request.Headers.ContainsKey("X-Forwarded-For") && !http.Request.Headers.ContainsKey("Forwarded");

    /// <summary>Other machines need a login, and TLS for its password.</summary>
    public static void CheckPeer(HttpContext http, bool hasLogin, bool hasTls)
    {
        if (!hasLogin && !IsLocal(http))
        {
            throw new Refusal(
                "This cluster has no passwords, so its console answers only on loopback. Use an SSH tunnel, or add a listener with SASL. "
                    + $"To make the console as open as a Kafka listener, as in a container, name that listener in {ListenersConfigs.ConsoleOpenListenerName}.",
                HttpStatusCode.Forbidden);
        }

        if (!hasTls && !IPAddress.IsLoopback(PeerOf(http)))
        {
            throw new Refusal($"Your password would cross the network unencrypted. Begin {HttpAddress.Key} with https://, or use an SSH tunnel.", HttpStatusCode.Forbidden);
        }
    }

    /// <summary>Any site can point its own name at this address (DNS rebinding), so only the node's names are accepted.</summary>
    public static bool IsOwnHost(HttpRequest request, Predicate<string> isOwnName) => BrowserRules.IsLiteral(request.Host.Host) || isOwnName(request.Host.Host);

    /// <summary>A page's script may change these headers, but browsers send <c>Accept-Language</c> in any case.</summary>
    public static bool IsFromBrowser(HttpRequest request) =>
        request.Headers.ContainsKey("Accept-Language") || request.Headers.UserAgent.ToString().StartsWith("Mozilla/", StringComparison.Ordinal);

    /// <summary>Whether the request does not come from another site.</summary>
    public static bool IsOwn(HttpRequest request) => BrowserRules.IsOwnSite(request.Headers["Sec-Fetch-Site"], request.Headers.Origin, request.Host.Value);

    /// <summary>Changes must also be JSON, which no form can send.</summary>
    public static void CheckCaller(HttpRequest request)
    {
        if (!IsOwn(request))
        {
            throw new Refusal("The console does not accept calls from other sites.", HttpStatusCode.Forbidden);
        }

        if (!HttpMethods.IsGet(request.Method) && !request.HasJsonContentType())
        {
            throw new Refusal("Send the header Content-Type: application/json.", HttpStatusCode.UnsupportedMediaType);
        }
    }
}
