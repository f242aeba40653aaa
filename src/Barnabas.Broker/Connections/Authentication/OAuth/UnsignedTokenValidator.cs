using Barnabas.Broker.Configuration.Definitions;
using Barnabas.Network.Sasl.Jaas;
using Barnabas.Network.Sasl.OAuth;
using Barnabas.Network.Security;
using Barnabas.Protocol.Java;

namespace Barnabas.Broker.Authentication.OAuth;

/// <summary>Accepts unsigned tokens. Anybody can make one, so this is for development only. Immutable.</summary>
internal sealed class UnsignedTokenValidator(JaasEntry jaas, TimeProvider time)
{
    private const string SkewOption = "unsecuredValidatorAllowableClockSkewMs";

    private readonly ClaimRules _rules =
        new(Option(jaas, "unsecuredValidatorPrincipalClaimName") ?? "sub", SkewOf(jaas), $"{SkewOption} in the broker's JAAS entry");
    private readonly string _scopeClaim = Option(jaas, "unsecuredValidatorScopeClaimName") ?? "scope";
    private readonly string[] _requiredScopes = JavaText.Items(jaas["unsecuredValidatorRequiredScope"], ' ');

    public ValueTask<LoginStep> ValidateAsync(string token)
    {
        if (token.Split('.', 4) is not [var head, var payload, ""] || JsonClaims.Decode(head) is not { } header || header["alg"] != "none"
            || JsonClaims.Decode(payload) is not { } claims)
        {
            return new(LoginStep.Refused.Openly(
                $"the token is signed or malformed, and the broker has no {SaslConfigs.SaslOAuthBearerJwksEndpointUrl} to check signatures with"));
        }

        // As in Kafka, a string is one scope, even if it has spaces.
        return new(TokenForm.ErrorOf(header, claims, _rules.SubjectClaim) is { } error ? LoginStep.Refused.Openly(error)
            : _requiredScopes.Except(claims.ListOf(_scopeClaim).Select(JavaText.Trim)).FirstOrDefault() is { } missing
                ? LoginStep.Refused.Openly($"the token lacks the scope {missing}")
                : _rules.Judge(claims, time.GetUtcNow()));
    }

    private static string? Option(JaasEntry jaas, string name) => JavaText.Trim(jaas[name] ?? "") is { Length: > 0 } value ? value : null;

    private static TimeSpan SkewOf(JaasEntry jaas) => JavaText.TryParse(Option(jaas, SkewOption) ?? "0", out int ms) && ms >= 0
        ? TimeSpan.FromMilliseconds(ms)
        : throw new SettingException($"{SkewOption} in {jaas.Source} is '{jaas[SkewOption]}': set it to a number of milliseconds.");
}
