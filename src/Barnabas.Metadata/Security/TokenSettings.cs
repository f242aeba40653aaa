using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using System.Text;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.MetadataRecords;

namespace Barnabas.Metadata.Security;

/// <summary>How delegation tokens are signed, and how long they live. Not a record, because its ToString would reveal the secret. Thread-safe.</summary>
/// <param name="secret">delegation.token.secret.key; without it there are no tokens.</param>
/// <param name="expiryMs">delegation.token.expiry.time.ms</param>
/// <param name="maxLifetimeMs">delegation.token.max.lifetime.ms</param>
internal sealed class TokenSettings(string? secret, long expiryMs, long maxLifetimeMs)
{
    private readonly byte[] _key = Encoding.UTF8.GetBytes(secret ?? "");

    /// <summary>Clients identify a token by its HMAC, so the HMACs are cached to avoid signing every token on each lookup.</summary>
    private readonly ConditionalWeakTable<DelegationTokenRecord, byte[]> _hmacs = [];

    public bool IsEnabled => _key.Length > 0;

    public long ExpiryMs => expiryMs;

    public long MaxLifetimeMs => maxLifetimeMs;

    /// <summary>Returns the HMAC of a token. It is the token's password, and is never stored.</summary>
    public byte[] Sign(string tokenId) => HMACSHA512.HashData(_key, Encoding.UTF8.GetBytes(tokenId));

    public DelegationTokenRecord? Find(DelegationTokensImage tokens, ReadOnlyMemory<byte> hmac) =>
        tokens.Tokens.Values.FirstOrDefault(token => CryptographicOperations.FixedTimeEquals(_hmacs.GetValue(token, unsigned => Sign(unsigned.TokenId)), hmac.Span));
}
