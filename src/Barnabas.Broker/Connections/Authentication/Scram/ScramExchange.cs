using System.Buffers.Text;
using System.Text;
using Barnabas.Network.Sasl;

namespace Barnabas.Broker.Authentication.Scram;

/// <summary>The broker's side of a SCRAM login (RFC 5802): a challenge, then the check of the client's proof. Used once.</summary>
internal sealed class ScramExchange(ScramAccounts accounts, string ownNonce) : ILoginExchange
{
    /// <summary>Room for the longest name that the metadata can hold.</summary>
    private const int MaxMessage = 40_000;

    private string _name = "";
    private bool _isToken;
    private string _binding = "";
    private string _nonce = "";

    /// <summary>The first two messages as they were sent, because the proof signs them.</summary>
    private string? _transcript;

    private ScramAccount? _challenged;

    /// <summary>Looked up again for the proof, so that a credential which is removed in between no longer counts.</summary>
    private ScramAccount Account => _isToken ? accounts.OfToken(_name) : accounts.OfUser(_name, _challenged!);

    public ValueTask<LoginStep> AnswerAsync(byte[] message) => new(
        message.Length > MaxMessage ? Refuse("the message is too long")
        : _transcript is null ? Challenge(Encoding.UTF8.GetString(message))
        : Verify(Encoding.UTF8.GetString(message)));

    private LoginStep Challenge(string message)
    {
        if (message.Split(',', 3) is not ["n" or "y", var role, var bare] || bare.Split(',') is not [['n', '=', .. { Length: > 0 } name], ['r', '=', .. { Length: > 0 } nonce], .. var extensions])
        {
            return Refuse("the first message is malformed, or asks for channel binding");
        }

        if (role.Length > 0 && role != $"a={name}")
        {
            return LoginStep.Refused.Openly("Client requested an authorization id that is different from username");
        }

        _name = SaslName.Decode(name);
        _isToken = extensions.Contains("tokenauth=true", StringComparer.OrdinalIgnoreCase);
        _binding = Convert.ToBase64String(Encoding.UTF8.GetBytes(message[..^bare.Length]));
        _nonce = nonce + ownNonce;
        ScramAccount account = _isToken ? accounts.OfToken(_name) : accounts.OfUser(_name);
        _challenged = account;
        string challenge = $"r={_nonce},s={Convert.ToBase64String(account.Salt.Span)},i={account.Iterations}";
        _transcript = $"{bare},{challenge}";
        return new LoginStep.Challenge(Encoding.UTF8.GetBytes(challenge));
    }

    private LoginStep Verify(string message)
    {
        // Java always sends "biws", the binding without an authorization id. librdkafka before 2.6.1 repeats its own nonce before the combined one.
        if (message.Split(',') is not [['c', '=', .. var binding], ['r', '=', .. var nonce], .., ['p', '=', .. var proof]]
            || (binding != _binding && binding != "biws")
            || !nonce.EndsWith(_nonce, StringComparison.Ordinal)
            || !Base64.IsValid(proof))
        {
            return Refuse("the last message is malformed, or belongs to another login");
        }

        if (Account is not { Principal: { } principal } account)
        {
            return Refuse(_isToken
                ? "the delegation token is unknown or has expired, or delegation.token.secret.key is not set"
                : $"the user has no credential for this mechanism; {accounts.Advice}");
        }

        string transcript = $"{_transcript},{message[..message.LastIndexOf(',')]}";
        foreach (var (stored, server) in account.Keys)
        {
            if (accounts.Hash.Verify(Convert.FromBase64String(proof), stored.Span, transcript))
            {
                byte[] signature = Encoding.UTF8.GetBytes($"v={Convert.ToBase64String(accounts.Hash.Sign(server.Span, transcript))}");
                return new LoginStep.Accepted(signature, principal, account.ExpiresAt) { IsRevoked = account.IsRevoked };
            }
        }

        return Refuse(_isToken ? $"wrong HMAC of a delegation token of {principal.Name}" : $"wrong password of {principal.Name}");
    }

    private LoginStep.Refused Refuse(string detail) => LoginStep.Refused.Discreetly(accounts.Hash.Mechanism, detail);
}
