using Barnabas.Broker.Configuration;
using Barnabas.Network.Sasl;
using Barnabas.Network.Sasl.OAuth;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;

namespace Barnabas.Broker.Authentication.OAuth;

/// <summary>Accepts JSON Web Tokens that an identity provider has signed, with the expected issuer and audience (KIP-768). Thread-safe.</summary>
internal sealed class SignedTokenValidator(SaslSettings settings, SigningKeys keys)
{
    public const string IssuerKey = "sasl.oauthbearer.expected.issuer";
    public const string AudienceKey = "sasl.oauthbearer.expected.audience";

    private const string SkewKey = "sasl.oauthbearer.clock.skew.seconds";

    /// <summary>Only public-key signatures: with any other kind, whoever can read the key set could sign.</summary>
    private static readonly string[] Algorithms = ["RS256", "RS384", "RS512", "PS256", "PS384", "PS512", "ES256", "ES384", "ES512"];

    private readonly JsonWebTokenHandler _handler = new();
    private readonly string? _issuer = settings[IssuerKey];
    private readonly IReadOnlyList<string> _audiences = ConfigValue.ParseList(settings[AudienceKey] ?? "");
    private readonly ClaimRules _rules = new(settings["sasl.oauthbearer.sub.claim.name"] ?? "sub", TimeSpan.FromSeconds(settings.Number(SkewKey) ?? 0), SkewKey);

    /// <exception cref="IOException">The provider's keys are not available.</exception>
    public async ValueTask<LoginStep> ValidateAsync(string token)
    {
        if (token.Split('.', 4) is not [var head, var payload, { Length: > 0 }] || JsonClaims.Decode(head) is not { } header || JsonClaims.Decode(payload) is not { } claims)
        {
            return LoginStep.Refused.Openly("the token is not a signed JSON Web Token");
        }

        TokenValidationParameters expected = new()
        {
            IssuerSigningKeys = await keys.GetAsync(header["kid"]).ConfigureAwait(false),
            ValidAlgorithms = Algorithms,
            ValidateIssuer = _issuer is not null,
            ValidIssuer = _issuer,
            // As in Kafka, a token that names an audience is refused by a broker that expects none, because it was issued for another service.
            ValidateAudience = _audiences.Count > 0 || claims.ListOf("aud").Length > 0,
            ValidAudiences = _audiences,
            IgnoreTrailingSlashWhenValidatingAudience = false,
            // The rules check the times, by the broker's injected clock.
            ValidateLifetime = false,
        };
        return await _handler.ValidateTokenAsync(token, expected).ConfigureAwait(false) switch
        {
            { IsValid: true } => claims.Time("iat") is null ? LoginStep.Refused.Openly("the token has no iat claim") : _rules.Judge(claims, settings.Time.GetUtcNow()),
            { Exception: SecurityTokenInvalidIssuerException } => LoginStep.Refused.Openly($"the token's issuer '{claims["iss"]}' is not the broker's {IssuerKey}"),
            { Exception: SecurityTokenInvalidAudienceException } =>
                LoginStep.Refused.Openly($"the token's audience '{string.Join(',', claims.ListOf("aud"))}' is not in the broker's {AudienceKey}"),
            _ => LoginStep.Refused.Openly($"the token is not signed by a key at the broker's {SigningKeys.UrlKey}"),
        };
    }
}
