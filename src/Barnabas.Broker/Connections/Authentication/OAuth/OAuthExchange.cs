using System.Text;
using Barnabas.Network.Sasl;
using Barnabas.Protocol.Java;

namespace Barnabas.Broker.Authentication.OAuth;

/// <summary>The broker's side of an OAUTHBEARER login (RFC 7628). Extensions are ignored, as Kafka's own validators do. Used once.</summary>
/// <param name="validate">Accepts or refuses a token.</param>
internal sealed class OAuthExchange(Func<string, ValueTask<LoginStep>> validate) : ILoginExchange
{
    private const string Scheme = "auth=Bearer ";
    private const int MaxParts = 256;

    private LoginStep? _refusal;

    public async ValueTask<LoginStep> AnswerAsync(byte[] message)
    {
        if (_refusal is not null)
        {
            return _refusal;
        }

        if (Encoding.UTF8.GetString(message).Split('\u0001', MaxParts) is not [var header, .. var pairs, "", ""]
            || header.Split(',', 4) is not ["n" or "y", var role, ""]
            || Array.Find(pairs, static pair => pair.StartsWith(Scheme, StringComparison.OrdinalIgnoreCase)) is not { } authorization)
        {
            return LoginStep.Refused.Openly("the message is not one of OAUTHBEARER");
        }

        LoginStep verdict = await validate(JavaText.Trim(authorization[Scheme.Length..])).ConfigureAwait(false);
        if (verdict is LoginStep.Accepted accepted)
        {
            return role is "" or "a=" || role == $"a={SaslName.Encode(accepted.Principal.Name)}"
                ? accepted
                : LoginStep.Refused.Openly("Client requested an authorization id that is different from the token's principal name");
        }

        // The mechanism reports a bad token in a challenge, and fails when the client has acknowledged that.
        _refusal = verdict;
        return new LoginStep.Challenge("""{"status":"invalid_token"}"""u8.ToArray());
    }
}
