using System.Security.Cryptography;
using System.Text;
using Barnabas.Network.Sasl;
using Barnabas.Network.Sasl.Jaas;
using Barnabas.Network.Security;

namespace Barnabas.Broker.Authentication;

/// <summary>Checks PLAIN logins (RFC 4616) against the <c>user_NAME="password"</c> options of a listener's JAAS entries. Immutable.</summary>
internal sealed class PlainUsers : ILoginExchange
{
    /// <summary>Passwords are compared by their hashes, so that timing does not reveal their length.</summary>
    private readonly Dictionary<string, byte[]> _hashes;
    private readonly byte[] _nobody = new byte[SHA256.HashSizeInBytes];
    private readonly string _source;

    /// <param name="entries">Only those of the PLAIN module count. If several define a user, the first one wins.</param>
    /// <param name="source">The key or section that has the entries, for messages.</param>
    public PlainUsers(IEnumerable<JaasEntry> entries, string source)
    {
        _source = source;
        _hashes = entries.Where(static entry => entry.Module == SaslMechanisms.ModuleOf(SaslMechanisms.Plain))
            .SelectMany(static entry => entry.WithPrefix("user_"))
            .DistinctBy(static user => user.Key)
            .ToDictionary(static user => user.Key, static user => Hash(user.Value), StringComparer.Ordinal);
        if (_hashes.Count == 0)
        {
            throw new SettingException($"PLAIN is enabled, but {_source} has no users: set it to {JaasEntry.Format(SaslMechanisms.Plain, ("user_NAME", "PASSWORD"))}");
        }
    }

    /// <summary>Returns the users that the listener has now; null if it no longer offers PLAIN.</summary>
    public required Func<PlainUsers?> Current { private get; init; }

    /// <inheritdoc cref="Scram.ScramAccounts.IsNodeUser"/>
    public required Predicate<string> IsNodeUser { private get; init; }

    /// <summary>Returns a test of whether the listener has since removed the user or changed the password.</summary>
    public Func<bool>? RevocationOf(string user)
    {
        if (IsNodeUser(user) || !_hashes.TryGetValue(user, out byte[]? hash))
        {
            return null;
        }

        return () => Current()?._hashes.GetValueOrDefault(user) is not { } now || !now.SequenceEqual(hash);
    }

    public ValueTask<LoginStep> AnswerAsync(byte[] message) => new(Encoding.UTF8.GetString(message).Split('\0', 4) switch
    {
        [_, "", _] => LoginStep.Refused.Openly("username not specified"),
        [_, _, ""] => LoginStep.Refused.Openly("password not specified"),
        [var role, var user, _] when role.Length > 0 && role != user => LoginStep.Refused.Openly("Client requested an authorization id that is different from username"),
        [_, var user, var password] => Check(user, password),
        _ => LoginStep.Refused.Openly("the message is not one of PLAIN"),
    });

    private static byte[] Hash(string password) => SHA256.HashData(Encoding.UTF8.GetBytes(password));

    // An unknown name is not logged, because it may be a password that was typed into the wrong field.
    private LoginStep Check(string user, string password) => CryptographicOperations.FixedTimeEquals(Hash(password), _hashes.GetValueOrDefault(user, _nobody))
        ? new LoginStep.Accepted([], KafkaPrincipal.User(user)) { IsRevoked = RevocationOf(user) }
        : new LoginStep.Refused("Authentication failed: Invalid username or password", _hashes.ContainsKey(user) ? $"wrong password of {user}" : $"the user is not in {_source}");
}
