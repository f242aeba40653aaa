using System.Globalization;
using Barnabas.Network.Sasl.Jaas;
using Barnabas.Network.Sasl.OAuth;
using Barnabas.Network.Security;

namespace Barnabas.Broker.Authentication.OAuth;

/// <summary>Accepts unsigned tokens, as Kafka does by default. Anybody can make one, so this is for development only. Immutable.</summary>
internal sealed class UnsignedTokenValidator(JaasEntry jaas, TimeProvider time)
{
    private const string SkewOption = "unsecuredValidatorAllowableClockSkewMs";

    private readonly ClaimRules _rules = new(jaas["unsecuredValidatorPrincipalClaimName"] ?? "sub", SkewOf(jaas), $"{SkewOption} in the broker's JAAS entry");
    private readonly string _scopeClaim = jaas["unsecuredValidatorScopeClaimName"] ?? "scope";
    private readonly string[] _requiredScopes = jaas["unsecuredValidatorRequiredScope"]?.Split(' ', StringSplitOptions.RemoveEmptyEntries) ?? [];

    public ValueTask<LoginStep> ValidateAsync(string token)
    {
        if (token.Split('.', 4) is not [var header, var payload, ""] || JsonClaims.Decode(header)?["alg"] != "none" || JsonClaims.Decode(payload) is not { } claims)
        {
            return new(LoginStep.Refused.Openly($"the token is signed or malformed, and the broker has no {SigningKeys.UrlKey} to check signatures with"));
        }

        return new(_requiredScopes.Except(claims.ListOf(_scopeClaim).SelectMany(static scopes => scopes.Split(' '))).FirstOrDefault() is { } missing
            ? LoginStep.Refused.Openly($"the token lacks the scope {missing}")
            : _rules.Judge(claims, time.GetUtcNow()));
    }

    private static TimeSpan SkewOf(JaasEntry jaas) => int.TryParse(jaas[SkewOption] ?? "0", NumberStyles.None, CultureInfo.InvariantCulture, out int ms)
        ? TimeSpan.FromMilliseconds(ms)
        : throw new SettingException($"{SkewOption} in {jaas.Source} is '{jaas[SkewOption]}': set it to a number of milliseconds.");
}
