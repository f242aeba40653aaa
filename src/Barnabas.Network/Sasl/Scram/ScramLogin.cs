using System.Buffers.Text;
using System.Globalization;
using System.Text;

namespace Barnabas.Network.Sasl.Scram;

/// <summary>Logs in with SCRAM (RFC 5802), as a user or with a delegation token, and checks that the broker knows the credential too. Thread-safe.</summary>
internal sealed class ScramLogin(SaslSettings settings) : SaslLogin(settings)
{
    /// <summary>Far above the 16,384 that Kafka stores, but low enough that no broker can keep a client computing for minutes.</summary>
    private const int MaxIterations = 1_000_000;

    private readonly ScramHash _hash = ScramHash.Of(settings.Mechanism);
    private readonly string _user = settings.Jaas.Require("username");
    private readonly string _password = settings.Jaas.Require("password");
    private readonly bool _isToken = settings.Jaas.IsTrue("tokenauth");

    /// <summary>All brokers send the same salt, so the password is hashed once, not for each connection.</summary>
    private volatile Salted? _last;

    public Func<string> Nonces { get; init; } = ScramHash.NewNonce;

    public override string Remedy => _isToken
        ? $"check the token id and HMAC in {Settings.Jaas.Source}, and that the token has not expired"
        : $"check the username and password in {PasswordSource}, and that the user has a credential for this mechanism";

    public override async Task RunAsync(ISaslChannel channel, CancellationToken cancellation)
    {
        string ownNonce = Nonces();
        string first = $"n={SaslName.Encode(_user)},r={ownNonce}{(_isToken ? ",tokenauth=true" : "")}";
        string challenge = await ExchangeAsync(channel, $"n,,{first}").ConfigureAwait(false);
        if (challenge.Split(',') is not [['r', '=', .. var nonce], ['s', '=', .. var salt], ['i', '=', .. var count], ..]
            || !nonce.StartsWith(ownNonce, StringComparison.Ordinal)
            || !Base64.IsValid(salt)
            || !int.TryParse(count, NumberStyles.None, CultureInfo.InvariantCulture, out int iterations)
            || iterations is < ScramHash.MinIterations or > MaxIterations)
        {
            throw new SaslException($"{channel.Host} sent a {_hash.Mechanism} challenge with an invalid nonce, salt or iteration count: check that the address is a broker of your cluster.");
        }

        byte[] salted = SaltedPassword(salt, iterations);
        string last = $"c=biws,r={nonce}";
        string transcript = $"{first},{challenge},{last}";
        string verdict = await ExchangeAsync(channel, $"{last},p={Convert.ToBase64String(_hash.Prove(salted, transcript))}").ConfigureAwait(false);
        if (verdict.Split(',')[0] != $"v={Convert.ToBase64String(_hash.Sign(_hash.ServerKey(salted), transcript))}")
        {
            throw new SaslException($"{channel.Host} did not prove that it knows this {_hash.Mechanism} credential: check that the address is a broker of your cluster.");
        }
    }

    private static async Task<string> ExchangeAsync(ISaslChannel channel, string message) =>
        Encoding.UTF8.GetString(await channel.ExchangeAsync(Encoding.UTF8.GetBytes(message)).ConfigureAwait(false));

    private byte[] SaltedPassword(string salt, int iterations)
    {
        if (_last is not { } salted || salted.Salt != salt || salted.Iterations != iterations)
        {
            _last = salted = new(salt, iterations, _hash.SaltedPassword(_password, Convert.FromBase64String(salt), iterations));
        }

        return salted.Password;
    }

    private sealed record Salted(string Salt, int Iterations, byte[] Password);
}
