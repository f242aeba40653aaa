using System.Net;
using System.Security.Cryptography;
using System.Text;
using Barnabas.Broker.Authentication;
using Barnabas.Metadata.Images;
using Barnabas.Network.Security;

namespace Barnabas.Broker.Http;

/// <summary>
/// Remembers digests of the passwords that were right, because HTTP sends one with every request and SCRAM is slow by design. An entry serves one address,
/// and a wrong guess removes it, so guesses cannot be tested against the cache instead of the slow check. Thread-safe.
/// </summary>
internal sealed class PasswordCache(TimeProvider time)
{
    public const int Capacity = 4096;

    public static readonly TimeSpan Lifetime = TimeSpan.FromMinutes(5);

    private readonly Dictionary<(IPAddress Peer, string User), Entry> _entries = [];
    private readonly Lazy<byte[]> _key = new(static () => RandomNumberGenerator.GetBytes(32));
    private readonly Lock _gate = new();

    /// <summary>Returns null unless the password was accepted recently by one of these mechanisms, and no SCRAM credential has changed since.</summary>
    public KafkaPrincipal? Find(IPAddress peer, string user, string password, OfferedMechanism[] mechanisms, ScramImage credentials)
    {
        byte[] digest = DigestOf(password);
        lock (_gate)
        {
            if (_entries.TryGetValue((peer, user), out var entry) && CryptographicOperations.FixedTimeEquals(entry.Digest, digest)
                && time.GetElapsedTime(entry.Added) < Lifetime && ReferenceEquals(entry.Credentials, credentials) && mechanisms.Contains(entry.Mechanism))
            {
                return entry.Principal;
            }

            _entries.Remove((peer, user));
            return null;
        }
    }

    public void Add(IPAddress peer, string user, string password, OfferedMechanism mechanism, ScramImage credentials, KafkaPrincipal principal)
    {
        Entry entry = new(DigestOf(password), mechanism, credentials, principal, time.GetTimestamp());
        lock (_gate)
        {
            if (_entries.Count >= Capacity)
            {
                _entries.Remove(_entries.MinBy(static pair => pair.Value.Added).Key);
            }

            _entries[(peer, user)] = entry;
        }
    }

    private byte[] DigestOf(string password) => HMACSHA256.HashData(_key.Value, Encoding.UTF8.GetBytes(password));

    private sealed record Entry(byte[] Digest, OfferedMechanism Mechanism, ScramImage Credentials, KafkaPrincipal Principal, long Added);
}
