using System.Net;
using System.Text;
using Barnabas.Network.Security;

namespace Barnabas.Network.Sasl.OAuth;

/// <summary>Requests tokens from an identity provider with a client id and secret (RFC 6749, section 4.4). Immutable.</summary>
internal sealed class ClientCredentialsGrant(SaslSettings settings, ProviderEndpoint endpoint)
{
    public const string IdKey = "sasl.oauthbearer.client.credentials.client.id";
    public const string SecretKey = "sasl.oauthbearer.client.credentials.client.secret";
    public const string ScopeKey = "sasl.oauthbearer.scope";

    private readonly string _authorization = Convert.ToBase64String(Encoding.UTF8.GetBytes($"{Credential(settings, IdKey, "clientId")}:{Credential(settings, SecretKey, "clientSecret")}"));

    /// <exception cref="SaslException">The provider refuses the client.</exception>
    /// <exception cref="IOException">The provider is not available.</exception>
    public async Task<BearerToken> RequestAsync(CancellationToken cancellation)
    {
        Dictionary<string, string> form = new() { ["grant_type"] = "client_credentials" };
        if ((settings[ScopeKey] ?? settings.Jaas["scope"]) is { Length: > 0 } scope)
        {
            form["scope"] = scope;
        }

        using HttpRequestMessage request = new() { Method = HttpMethod.Post, Content = new FormUrlEncodedContent(form), Headers = { Authorization = new("Basic", _authorization) } };
        DateTimeOffset askedAt = settings.Time.GetUtcNow();
        var (status, body) = await endpoint.SendAsync(request, cancellation).ConfigureAwait(false);
        JsonClaims? response = JsonClaims.Parse(body);
        if (status is HttpStatusCode.BadRequest or HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden)
        {
            // Only the error code is shown, because descriptions may repeat the secret.
            string error = response?["error"] is { Length: < 40 } code ? code : $"HTTP status {(int)status}";
            throw new SaslException($"{endpoint} refuses to issue a token ({error}): check {IdKey}, {SecretKey} and {ScopeKey}.{endpoint.ProxyAdvice}");
        }

        if ((response?["access_token"] ?? response?["id_token"]) is not { Length: > 0 } token)
        {
            throw new IOException($"{endpoint} responded with HTTP status {(int)status} and no token.{endpoint.ProxyAdvice}");
        }

        // A duration is right even if this machine's clock is not.
        DateTimeOffset? end = response!.Number("expires_in") is > 0 and < int.MaxValue and double seconds ? askedAt.AddSeconds(seconds) : JsonClaims.OfToken(token)?.Time("exp");
        return new(token, end, settings.Jaas.WithPrefix(TokenSources.ExtensionPrefix));
    }

    private static string Credential(SaslSettings settings, string key, string option)
    {
        string value = settings[key] ?? settings.Jaas[option]
            ?? throw new SettingException($"{TokenSources.EndpointKey} needs client credentials: set {key}, or {option} in {settings.Jaas.Source}.");
        return bool.TryParse(settings["sasl.oauthbearer.header.urlencode"], out bool encodes) && encodes ? WebUtility.UrlEncode(value) : value;
    }
}
