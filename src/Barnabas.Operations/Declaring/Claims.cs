using System.Buffers.Binary;
using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;
using Barnabas.Metadata.Control.Configs;

namespace Barnabas.Operations.Declaring;

/// <summary>
/// What each file has declared, as hashes in the keys of cluster-wide settings: <c>barnabas.applied.OWNER.HASHES</c>. Apache Kafka hides
/// the values of settings that it does not know, but shows their keys. Immutable.
/// </summary>
internal sealed class Claims
{
    private const string KeyPrefix = OwnKey.ClaimPrefix;

    /// <summary>A key may have 32,767 bytes.</summary>
    private const int HashesPerKey = 2000;

    private readonly ILookup<string, string> _keysByOwner;

    /// <param name="settings">The cluster-wide settings.</param>
    /// <exception cref="OperationException">Somebody has changed the settings.</exception>
    public Claims(IReadOnlyDictionary<string, string> settings)
    {
        _keysByOwner = settings.Keys.Where(static key => key.StartsWith(KeyPrefix, StringComparison.Ordinal)).ToLookup(OwnerOf);
        ByOwner = _keysByOwner.ToDictionary(static keys => keys.Key, static keys => keys.SelectMany(Decode).ToHashSet());
    }

    public Dictionary<string, HashSet<ulong>> ByOwner { get; }

    /// <summary>The claim on a subject, or on one of its settings.</summary>
    public static ulong On(Subject subject, string key = "") =>
        BinaryPrimitives.ReadUInt64BigEndian(SHA256.HashData(Encoding.UTF8.GetBytes($"{subject.Kind}\n{subject.Name}\n{key}")));

    /// <summary>The changes of the cluster-wide settings that give the owners these claims. Null deletes a key.</summary>
    public Dictionary<string, string?> ChangesFor(IEnumerable<(string Owner, HashSet<ulong> Claims)> owners)
    {
        Dictionary<string, string?> changes = [];
        foreach (var (owner, claims) in owners)
        {
            if (claims.SetEquals(ByOwner.GetValueOrDefault(owner, [])))
            {
                continue;
            }

            string prefix = $"{KeyPrefix}{Uri.EscapeDataString(owner)}.";
            string[] keys = [.. claims.Order().Chunk(HashesPerKey).Select(some => prefix + Encode(some))];
            foreach (string key in keys.Except(_keysByOwner[owner]))
            {
                changes[key] = "true";
            }

            foreach (string key in _keysByOwner[owner].Except(keys))
            {
                changes[key] = null;
            }
        }

        return changes;
    }

    private static string OwnerOf(string key)
    {
        int dot = key.LastIndexOf('.');
        if (dot < KeyPrefix.Length || !Base64Url.IsValid(key.AsSpan(dot + 1), out int length) || length % sizeof(ulong) != 0)
        {
            throw new OperationException($"The cluster-wide setting {key} is damaged. Delete that setting.");
        }

        return Uri.UnescapeDataString(key[KeyPrefix.Length..dot]);
    }

    private static ulong[] Decode(string key)
    {
        byte[] bytes = Base64Url.DecodeFromChars(key.AsSpan(key.LastIndexOf('.') + 1));
        ulong[] claims = new ulong[bytes.Length / sizeof(ulong)];
        for (int index = 0; index < claims.Length; index++)
        {
            claims[index] = BinaryPrimitives.ReadUInt64BigEndian(bytes.AsSpan(index * sizeof(ulong)));
        }

        return claims;
    }

    private static string Encode(ulong[] claims)
    {
        byte[] bytes = new byte[claims.Length * sizeof(ulong)];
        foreach (var (index, claim) in claims.Index())
        {
            BinaryPrimitives.WriteUInt64BigEndian(bytes.AsSpan(index * sizeof(ulong)), claim);
        }

        return Base64Url.EncodeToString(bytes);
    }
}
