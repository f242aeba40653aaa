using Barnabas.Network.Sasl.OAuth;
using Barnabas.Network.Security;
using Barnabas.Protocol.Java;

namespace Barnabas.Broker.Authentication.OAuth;

/// <summary>The rules for the subject and times of any token, signed or not. Immutable.</summary>
/// <param name="SubjectClaim">The claim that names the principal.</param>
/// <param name="Skew">How far the clocks of issuer and broker may differ.</param>
/// <param name="SkewSetting">Where that is set, for messages.</param>
internal sealed record ClaimRules(string SubjectClaim, TimeSpan Skew, string SkewSetting)
{
    /// <summary>Kafka trims the name in a signed token, but not in an unsigned one.</summary>
    public bool TrimsSubject { get; init; }

    public LoginStep Judge(JsonClaims claims, DateTimeOffset now)
    {
        if (claims[SubjectClaim] is not { } subject || JavaText.IsBlank(subject))
        {
            return LoginStep.Refused.Openly($"the token has no {SubjectClaim} claim, which names the user");
        }

        if (claims.Time("exp") is not { } end)
        {
            return LoginStep.Refused.Openly("the token has no exp claim");
        }

        if (now - end >= Skew)
        {
            return OutOfTime($"expired at {end:u}", now);
        }

        if (new[] { claims.Time("nbf"), claims.Time("iat") }.Max() is { } start && start - now > Skew)
        {
            return OutOfTime($"is valid from {start:u}", now);
        }

        // A token that is valid only thanks to the allowed skew gets the rest of the skew as its lifetime, because a session of zero length would be useless.
        return new LoginStep.Accepted([], KafkaPrincipal.User(TrimsSubject ? JavaText.Trim(subject) : subject), end > now ? end : end + Skew);
    }

    private LoginStep.Refused OutOfTime(string validity, DateTimeOffset now) =>
        LoginStep.Refused.Openly($"the token {validity}, and the broker's clock shows {now:u}; if a clock is off, set it right or raise {SkewSetting}");
}
