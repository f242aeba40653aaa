using System.Net;
using System.Text.Encodings.Web;
using Barnabas.WebConsole.Serving;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Authentication.OpenIdConnect;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;
using Microsoft.IdentityModel.Protocols.OpenIdConnect;

namespace Barnabas.WebConsole.SignIn;

/// <summary>
/// The authorization code flow with PKCE, by ASP.NET Core's handler. An unfinished sign-in costs the node no memory: its state, verifier and nonce travel with
/// the browser, encrypted with a key that only this process has. Thread-safe.
/// </summary>
internal sealed class OidcClient : IDisposable
{
    private const string SchemeName = "oidc";

    private static readonly TimeSpan MaxSignInTime = TimeSpan.FromMinutes(15), MaxClockSkew = TimeSpan.FromMinutes(5);

    private readonly OidcSettings _settings;
    private readonly TimeProvider _time;
    private readonly HttpClient _channel;
    private readonly ProviderDiscovery _discovery;
    private readonly OpenIdConnectOptions _options;

    public OidcClient(OidcSettings settings, TimeProvider time)
    {
        _settings = settings;
        _time = time;
        _channel = new HttpClient(new ProviderChannel(settings, time));
        _discovery = new ProviderDiscovery(settings, _channel);
        _options = CreateOptions();
    }

    private string RequestedScopes => string.Join(' ', _settings.Scopes);

    /// <summary>Sets the cookies that tie a sign-in to this browser, and returns the provider's URL for it.</summary>
    /// <exception cref="Refusal">The provider cannot be reached, or refuses the request.</exception>
    public async Task<string> BeginAsync(HttpContext http)
    {
        var handler = await HandlerOfAsync(http);
        try
        {
            await handler.ChallengeAsync(new AuthenticationProperties { RedirectUri = "/" });
        }
        catch (Exception e) when (e is not OperationCanceledException)
        {
            throw SignInErrors.Of(e, _settings);
        }

        // The page's script follows the redirect, so that it can show an error in its form instead.
        string url = http.Response.Headers.Location.ToString();
        http.Response.Headers.Remove("Location");
        http.Response.StatusCode = StatusCodes.Status200OK;
        return url;
    }

    /// <summary>Checks the provider's response, redeems its code, and checks the ID token.</summary>
    /// <exception cref="Refusal">One of these steps has failed.</exception>
    public async Task<ProviderTokens> FinishAsync(HttpContext http)
    {
        // RFC 9207.
        if (http.Request.Query.TryGetValue("iss", out var issuer) && issuer != _settings.Issuer)
        {
            throw SignInErrors.WrongIssuer();
        }

        if (issuer.Count == 0 && http.Request.Query.ContainsKey("code") && _discovery.Latest is { AuthorizationResponseIssParameterSupported: true })
        {
            throw SignInErrors.NoIssuer();
        }

        var handler = await HandlerOfAsync(http);
        var result = await handler.FinishAsync();
        http.RequestAborted.ThrowIfCancellationRequested();
        if (result is not { Succeeded: true, Properties: { } issued })
        {
            throw SignInErrors.Of(result.Failure, _settings);
        }

        // The handler accepts an ID token without a signature from the token endpoint.
        return issued.GetTokenValue(OpenIdConnectParameterNames.IdToken)?.Split('.') is [_, _, { Length: > 0 }]
            ? new ProviderTokens(issued.GetTokenValue(OpenIdConnectParameterNames.AccessToken)!, issued.GetTokenValue(OpenIdConnectParameterNames.RefreshToken))
            {
                // A response without scopes grants the requested ones (RFC 6749, section 5.1).
                Scopes = issued.GetString(OpenIdConnectParameterNames.Scope) is { Length: > 0 } granted ? granted : RequestedScopes,
            }
            : throw SignInErrors.Unsigned();
    }

    /// <summary>Returns the new tokens, or else the error code with which the provider has refused. The handler has no such step.</summary>
    /// <exception cref="Refusal">The provider has not decided.</exception>
    public async Task<(ProviderTokens? Tokens, string? Error)> RefreshAsync(string refreshToken, string? scopes, CancellationToken cancellation)
    {
        // Entra ID needs the scopes if one application is both the client and the resource. Other providers must not get them:
        // Keycloak does not list all granted scopes, and would drop the unlisted ones.
        var result = await RedeemAsync(refreshToken, scopes: null, cancellation);
        return scopes is not null && result.Error is "invalid_scope" or "invalid_request"
            ? await RedeemAsync(refreshToken, scopes, cancellation)
            : result;
    }

    public void Dispose() => _channel.Dispose();

    private async Task<(ProviderTokens? Tokens, string? Error)> RedeemAsync(string refreshToken, string? scopes, CancellationToken cancellation)
    {
        var request = new OpenIdConnectMessage
        {
            GrantType = OpenIdConnectGrantTypes.RefreshToken,
            RefreshToken = refreshToken,
            Scope = scopes,
            ClientId = _settings.ClientId,
            ClientSecret = _settings.Secret,
        };
        using var form = new FormUrlEncodedContent(request.Parameters);
        using var response = await _channel.PostAsync(_discovery.Latest!.TokenEndpoint, form, cancellation);
        OpenIdConnectMessage message;
        try
        {
            message = new OpenIdConnectMessage(await response.Content.ReadAsStringAsync(cancellation));
        }
        catch (ArgumentException e)
        {
            throw SignInErrors.Of(e, _settings);
        }

        return message switch
        {
            { AccessToken.Length: > 0 } when response.IsSuccessStatusCode => (new ProviderTokens(message.AccessToken, message.RefreshToken), null),
            { Error: not (null or "temporarily_unavailable" or "server_error") } => (null, message.Error),
            _ => throw new Refusal($"The identity provider has issued no token ({message.Error}).", HttpStatusCode.BadGateway),
        };
    }

    private OpenIdConnectOptions CreateOptions()
    {
        var options = new OpenIdConnectOptions
        {
            ClientId = _settings.ClientId,
            ClientSecret = _settings.Secret,
            ResponseType = OpenIdConnectResponseType.Code,
            // A form that another site posts would come without the cookies.
            ResponseMode = OpenIdConnectResponseMode.Query,
            UsePkce = true,
            // A pushed request lets the console explain a wrong redirect URI. Some providers take one only with a secret.
            PushedAuthorizationBehavior = _settings.Secret is null ? PushedAuthorizationBehavior.Disable : PushedAuthorizationBehavior.UseIfAvailable,
            SaveTokens = true,
            DisableTelemetry = true,
            Backchannel = _channel,
            ConfigurationManager = _discovery,
            TimeProvider = _time,
            ProtocolValidator = { NonceLifetime = MaxSignInTime },
            TokenValidationParameters = { LifetimeValidator = (start, end, _, _) => CheckLifetime(start, end) },
        };
        options.Events.OnRedirectToIdentityProvider = context =>
        {
            // Never from the request, whose host a client or a proxy chooses.
            context.ProtocolMessage.RedirectUri = _settings.RedirectUri.AbsoluteUri;
            context.ProtocolMessage.Scope = RequestedScopes;
            return Task.CompletedTask;
        };
        options.Events.OnTokenResponseReceived = static context =>
        {
            context.Properties?.SetString(OpenIdConnectParameterNames.Scope, context.TokenEndpointResponse.Scope);
            return Task.CompletedTask;
        };
        foreach (var cookie in (CookieBuilder[])[options.CorrelationCookie, options.NonceCookie])
        {
            cookie.Path = _settings.RedirectUri.AbsolutePath;
            cookie.SameSite = SameSiteMode.Lax;
            cookie.SecurePolicy = _settings.IsHttps ? CookieSecurePolicy.Always : CookieSecurePolicy.None;
            // Unlike a date, this does not depend on the node's clock.
            cookie.MaxAge = MaxSignInTime;
        }

        new OpenIdConnectPostConfigureOptions(new EphemeralDataProtectionProvider()).PostConfigure(SchemeName, options);
        return options;
    }

    private bool CheckLifetime(DateTime? start, DateTime? end)
    {
        var now = _time.GetUtcNow().UtcDateTime;
        if (end > now - MaxClockSkew && (start is null || start < now + MaxClockSkew))
        {
            return true;
        }

        string validity = start > now ? $"is valid from {start:u}" : $"expired at {end:u}";
        throw new Refusal(
            $"The ID token {validity}, and the node's clock shows {now:u}. Correct the clock of the node or of the identity provider.", HttpStatusCode.Forbidden);
    }

    private async Task<Handler> HandlerOfAsync(HttpContext http)
    {
        var handler = new Handler(new FixedOptions(_options));
        await handler.InitializeAsync(new AuthenticationScheme(SchemeName, null, typeof(Handler)), http);
        return handler;
    }

    /// <summary>Has no logger, because the library logs whole messages.</summary>
    private sealed class Handler(FixedOptions options) : OpenIdConnectHandler(options, NullLoggerFactory.Instance, HtmlEncoder.Default, UrlEncoder.Default)
    {
        public Task<HandleRequestResult> FinishAsync() => HandleRemoteAuthenticateAsync();
    }

    private sealed class FixedOptions(OpenIdConnectOptions options) : IOptionsMonitor<OpenIdConnectOptions>
    {
        public OpenIdConnectOptions CurrentValue => options;

        public OpenIdConnectOptions Get(string? name) => options;

        public IDisposable? OnChange(Action<OpenIdConnectOptions, string?> listener) => null;
    }
}
