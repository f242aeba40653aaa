using Barnabas.Network.Sasl;
using Barnabas.Network.Sasl.OAuth;
using Barnabas.Network.Security;
using Barnabas.Protocol.Java;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;
using static Barnabas.Broker.Configuration.Definitions.SaslConfigs;

namespace Barnabas.Broker.Authentication.OAuth;

/// <summary>Accepts JSON Web Tokens that an identity provider has signed, with the expected issuer and audience (KIP-768). Thread-safe.</summary>
internal sealed class SignedTokenValidator(SaslSettings settings, SigningKeys keys)
{
    /// <summary>Only public-key signatures: with any other kind, anyone who can read the key set could sign.</summary>
    private static readonly string[] Algorithms = ["RS256", "RS384", "RS512", "PS256", "PS384", "PS512", "ES256", "ES384", "ES512"];

    /// <summary><c>sasl.server.max.receive.size</c> limits a token's size.</summary>
    private readonly JsonWebTokenHandler _handler = new() { MaximumTokenSizeInBytes = int.MaxValue };
    private readonly string? _issuer = settings[SaslOAuthBearerExpectedIssuer.Name];
    private readonly string[] _audiences = JavaText.Items(settings[SaslOAuthBearerExpectedAudience.Name], ',');
    private readonly bool _allowsAnyAudience = IsOn(settings, SaslOAuthBearerAllowUnverifiedAudience.Name);
    private readonly ClaimRules _rules =
        new(
            settings[SaslOAuthBearerSubClaimName.Name] ?? "sub",
            TimeSpan.FromSeconds(settings.Number(SaslOAuthBearerClockSkewSeconds.Name) ?? 0),
            SaslOAuthBearerClockSkewSeconds.Name)
        { TrimsSubject = true };

    /// <summary>Whether the audience is neither expected to have a value, nor left unverified on purpose.</summary>
    public bool LacksAudience => _audiences.Length == 0 && !_allowsAnyAudience;

    /// <summary>Refuses keys without an issuer, because a provider may sign the tokens of all its tenants with the same keys.</summary>
    /// <exception cref="SettingException">The issuer is neither expected to have a value, nor left unverified on purpose.</exception>
    public static void RequireIssuer(SaslSettings settings)
    {
        if (settings[SaslOAuthBearerJwksEndpointUrl.Name] is not null
            && settings[SaslOAuthBearerExpectedIssuer.Name] is null
            && !IsOn(settings, SaslOAuthBearerAllowUnverifiedIssuer.Name))
        {
            throw new SettingException(
                $"{settings.MechanismKey} has OAUTHBEARER, but nothing checks who has issued a token: set {SaslOAuthBearerExpectedIssuer} "
                    + $"to the iss claim of your provider's tokens. To accept any issuer, set {SaslOAuthBearerAllowUnverifiedIssuer}=true.");
        }
    }

    /// <exception cref="IOException">The provider's keys are not available.</exception>
    public async ValueTask<LoginStep> ValidateAsync(string token)
    {
        if (token.Split('.', 4) is not [var head, var payload, { Length: > 0 }] || JsonClaims.Decode(head) is not { } header || JsonClaims.Decode(payload) is not { } claims)
        {
            return LoginStep.Refused.Openly("the token is not a signed JSON Web Token");
        }

        if (TokenForm.ErrorOf(header, claims, _rules.SubjectClaim) is { } error)
        {
            return LoginStep.Refused.Openly(error);
        }

        if (header["alg"] is not { } algorithm || !Algorithms.Contains(algorithm))
        {
            return LoginStep.Refused.Openly(
                $"the token's algorithm is {TokenForm.Quote(header["alg"])}, but the broker verifies only {string.Join(", ", Algorithms)}");
        }

        string? id = header["kid"];
        SigningKey[] named = Array.FindAll(await keys.GetAsync(id).ConfigureAwait(false), key => id is null || key.Id == id);
        SecurityKey[] usable = [.. named.Where(key => key.ErrorFor(algorithm) is null).SelectMany(static key => key.Forms)];
        return usable.Length > 0 ? await VerifyAsync(token, claims, usable).ConfigureAwait(false)
            : named is [var key, ..] ? LoginStep.Refused.Openly(
                $"the key {TokenForm.Quote(key.Id)} at the broker's {SaslOAuthBearerJwksEndpointUrl} {key.ErrorFor(algorithm)}")
            : LoginStep.Refused.Openly(
                $"the token is not signed by a key at the broker's {SaslOAuthBearerJwksEndpointUrl}, which has no key {TokenForm.Quote(id)}");
    }

    private static bool IsOn(SaslSettings settings, string key) => string.Equals(settings[key], "true", StringComparison.OrdinalIgnoreCase);

    private async ValueTask<LoginStep> VerifyAsync(string token, JsonClaims claims, SecurityKey[] usable)
    {
        TokenValidationParameters expected = new()
        {
            IssuerSigningKeys = usable,
            ValidAlgorithms = Algorithms,
            ValidateIssuer = _issuer is not null,
            ValidIssuer = _issuer,
            // As in Kafka, a token that names an audience is refused by a broker that expects none, because it was issued for another service.
            ValidateAudience = _audiences.Length > 0 || (!_allowsAnyAudience && claims.ListOf("aud").Length > 0),
            ValidAudiences = _audiences,
            IgnoreTrailingSlashWhenValidatingAudience = false,
            // The rules check the times, by the broker's injected clock.
            ValidateLifetime = false,
        };
        return await _handler.ValidateTokenAsync(token, expected).ConfigureAwait(false) switch
        {
            { IsValid: true } => claims.Time("iat") is null ? LoginStep.Refused.Openly("the token has no iat claim") : _rules.Judge(claims, settings.Time.GetUtcNow()),
            { Exception: SecurityTokenInvalidIssuerException } =>
                LoginStep.Refused.Openly(
                    $"the token's issuer '{claims["iss"]}' is not the broker's {SaslOAuthBearerExpectedIssuer}"),
            { Exception: SecurityTokenInvalidAudienceException } =>
                LoginStep.Refused.Openly(
                    $"the token's audience '{string.Join(',', claims.ListOf("aud"))}' is not in the broker's {SaslOAuthBearerExpectedAudience}"),
            { Exception: SecurityTokenInvalidSignatureException } =>
                LoginStep.Refused.Openly(
                    $"the token is not signed by a key at the broker's {SaslOAuthBearerJwksEndpointUrl}"),
            // The library's messages may quote the token.
            var other => LoginStep.Refused.Openly($"the token is malformed ({other.Exception?.GetType().Name})"),
        };
    }
}
