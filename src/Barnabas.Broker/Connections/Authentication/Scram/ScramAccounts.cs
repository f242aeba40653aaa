using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using Barnabas.Metadata.Images;
using Barnabas.Metadata.Security;
using Barnabas.Network.Sasl.Scram;
using Barnabas.Network.Security;
using Barnabas.Protocol.MetadataRecords;

namespace Barnabas.Broker.Authentication.Scram;

/// <summary>Finds the users and delegation tokens of one SCRAM mechanism in the metadata. Thread-safe.</summary>
internal sealed class ScramAccounts(ScramHash hash, Func<MetadataImage> image, TimeProvider time)
{
    /// <summary>Lazy, so that a broker without SASL does not load OpenSSL.</summary>
    private readonly Lazy<byte[]> _saltKey = new(static () => RandomNumberGenerator.GetBytes(32));

    /// <summary>Accounts whose keys had to be derived from a password, for as long as their metadata record lives.</summary>
    private readonly ConditionalWeakTable<object, ScramAccount> _derived = [];

    public ScramHash Hash => hash;

    /// <summary>Derives the passwords of delegation tokens.</summary>
    public TokenSettings? Tokens { private get; init; }

    /// <summary>
    /// The credentials with which this controller logs in to the others, and which it accepts from them. Controllers cannot depend on the metadata for that,
    /// because they have none until they have elected a leader.
    /// </summary>
    public (string User, string Password)? Own { private get; init; }

    /// <summary>
    /// Whether the nodes log in to this listener as a user. A change of that password ends no session, because each node gets
    /// the new password only with its restart.
    /// </summary>
    public Predicate<string> IsNodeUser { private get; init; } = static _ => false;

    /// <summary>Advice for the log on how to add an unknown user.</summary>
    public string Advice => Own is var (user, _)
        ? $"controllers must all log in as one user ({user} here), because others are unknown until a leader is elected"
        : "barnabas configs --entity-type users adds one";

    public ScramAccount OfUser(string name)
    {
        UserScramCredentialRecord? record = image().Scram.Credentials.GetValueOrDefault((name, hash.Code));
        ScramAccount account = record is null ? Decoy(name) : new(KafkaPrincipal.User(name), record.Salt, record.Iterations, (record.StoredKey, record.ServerKey));
        if (record is not null && !IsNodeUser(name))
        {
            // The keys are compared, because a snapshot replaces every record.
            account = account with
            {
                IsRevoked = () => !image().Scram.Credentials.TryGetValue((name, hash.Code), out var now)
                    || !now.StoredKey.Span.SequenceEqual(record.StoredKey.Span),
            };
        }

        return Own is var (user, password) && user == name
            ? _derived.GetValue(record ?? (object)this, _ => Accepting(account, password, KafkaPrincipal.User(name)))
            : account;
    }

    /// <summary>
    /// Returns the account against which a proof is checked. The metadata can arrive during a login between controllers,
    /// with another salt. The keys of their own password, which come last, must then stay those of the challenge.
    /// </summary>
    public ScramAccount OfUser(string name, ScramAccount challenged)
    {
        ScramAccount account = OfUser(name);
        return Own?.User == name ? account with { Keys = [.. account.Keys, challenged.Keys[^1]] } : account;
    }

    public ScramAccount OfToken(string id)
    {
        // A token must not share its salt with a user of the same name: comparing the two would reveal whether that user exists.
        ScramAccount decoy = Decoy(id, "token");
        if (Tokens is not { IsEnabled: true }
            || !image().DelegationTokens.Tokens.TryGetValue(id, out DelegationTokenRecord? token)
            || token.ExpirationTimestamp <= time.GetUtcNow().ToUnixTimeMilliseconds()
            || token.Owner.Split(':', 2) is not [var type, var owner])
        {
            return decoy;
        }

        return _derived.GetValue(token, _ =>
        {
            string password = Convert.ToBase64String(Tokens.Sign(id));
            long endMs = Math.Min(token.ExpirationTimestamp, DateTimeOffset.MaxValue.ToUnixTimeMilliseconds());
            return Accepting(decoy, password, new(type, owner) { IsByToken = true }) with
            {
                ExpiresAt = DateTimeOffset.FromUnixTimeMilliseconds(endMs),
                IsRevoked = () => !image().DelegationTokens.Tokens.TryGetValue(id, out var now) || now.ExpirationTimestamp < endMs,
            };
        });
    }

    /// <summary>An unknown name gets a challenge like any other, always with the same salt, so that the login does not fail any sooner.</summary>
    private ScramAccount Decoy(string name, string kind = "user")
    {
        byte[] salt = ScramSalt.From(hash.Sign(_saltKey.Value, $"{kind} {name}"));
        return new(null, salt, ScramHash.MinIterations, []);
    }

    private ScramAccount Accepting(ScramAccount account, string password, KafkaPrincipal principal)
    {
        byte[] salted = hash.SaltedPassword(password, account.Salt.Span, account.Iterations);
        return account with { Principal = principal, Keys = [.. account.Keys, (hash.StoredKey(salted), hash.ServerKey(salted))] };
    }
}
