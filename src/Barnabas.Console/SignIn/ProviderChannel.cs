using System.Net;
using Barnabas.Proxies;
using Barnabas.WebConsole.Serving;
using static Barnabas.Broker.Configuration.Definitions.ListenersConfigs;

namespace Barnabas.WebConsole.SignIn;

/// <summary>Carries every request to the identity provider: encrypted, without redirects, and bounded in size and time. Thread-safe.</summary>
internal sealed class ProviderChannel(OidcSettings settings, TimeProvider time) : DelegatingHandler(new ProxyRule(Configure))
{
    private const int MaxResponseBytes = 128 * 1024;

    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(10);

    /// <exception cref="Refusal">There is no usable response.</exception>
    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        string url = request.RequestUri!.GetLeftPart(UriPartial.Path);
        if (!settings.MayUse(request.RequestUri))
        {
            throw SignInErrors.Unencrypted(url);
        }

        using var timeout = new CancellationTokenSource(RequestTimeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellationToken);
        HttpResponseMessage? response = null;
        string reason;
        try
        {
            response = await base.SendAsync(request, either.Token);
            await response.Content.LoadIntoBufferAsync(MaxResponseBytes, either.Token);
            if (response.IsSuccessStatusCode || (request.Method == HttpMethod.Post && IsOfOAuthError(response.StatusCode)))
            {
                return response;
            }

            reason = $"it responded with HTTP status {(int)response.StatusCode}";
        }
        catch (Exception e) when (e is HttpRequestException or IOException or OperationCanceledException)
        {
            reason = e is OperationCanceledException ? $"it did not respond within {RequestTimeout.TotalSeconds} s" : e.GetBaseException().Message.TrimEnd('.');
        }

        response?.Dispose();
        cancellationToken.ThrowIfCancellationRequested();
        throw new Refusal(
            $"The node cannot reach the identity provider at {url}: {reason}. Try again later, or check {ConsoleOidcIssuer}."
                + ProxyRule.AdviceFor(request.RequestUri),
            HttpStatusCode.BadGateway);
    }

    private static void Configure(SocketsHttpHandler sockets)
    {
        sockets.AllowAutoRedirect = false;
        sockets.UseCookies = false;
        sockets.PooledConnectionLifetime = TimeSpan.FromMinutes(5);
    }

    private static bool IsOfOAuthError(HttpStatusCode status) => status is HttpStatusCode.BadRequest or HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden;
}
