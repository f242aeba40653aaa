using System.Buffers.Binary;
using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;
using Barnabas.Client.Administration.Security;
using Barnabas.Metadata.Control.Configs;
using Barnabas.Metadata.Rules;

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

    private readonly ClusterState _state;

    /// <exception cref="OperationException">Somebody has changed the settings.</exception>
    public Claims(ClusterState state)
    {
        _state = state;
        foreach (string key in state.Settings.Keys.Where(static key => key.StartsWith(KeyPrefix, StringComparison.Ordinal)))
        {
            int dot = key.LastIndexOf('.');
            if (dot < KeyPrefix.Length || !Base64Url.IsValid(key.AsSpan(dot + 1), out int length) || length % sizeof(ulong) != 0)
            {
                throw new OperationException($"The cluster-wide setting {key} is damaged. Delete that setting.");
            }

            string owner = key[KeyPrefix.Length..dot];
            ByOwner.TryAdd(owner, []);
            ByOwner[owner].UnionWith(
                Base64Url.DecodeFromChars(key.AsSpan(dot + 1)).Chunk(sizeof(ulong)).Select(static hash => BinaryPrimitives.ReadUInt64BigEndian(hash)));
        }
    }

    public Dictionary<string, HashSet<ulong>> ByOwner { get; } = [];

    /// <summary>The claim on a subject, or on one of its settings.</summary>
    public static ulong On(Subject subject, string key = "") =>
        BinaryPrimitives.ReadUInt64BigEndian(SHA256.HashData(Encoding.UTF8.GetBytes($"{subject.Kind}\n{subject.Name}\n{key}")));

    /// <summary>Of the present things, those that the predicate selects by their claims, and the ACLs that lie within the prefixes.</summary>
    public Ownership Select(Func<ulong, bool> isOwn, Func<ulong, bool> isOfOthers, IReadOnlyCollection<string> prefixes)
    {
        bool Owns(ulong claim) => isOwn(claim) && !isOfOthers(claim);
        bool IsInPrefix(AclBinding acl) =>
            acl is { Permission: AclPermission.Allow, ResourceType: AclResourceType.Topic or AclResourceType.Group or AclResourceType.TransactionalId }
            && prefixes.Contains(acl.ResourceName[..(acl.ResourceName.IndexOf('.', StringComparison.Ordinal) + 1)]);
        return new Ownership(
            [
                .. from subject in _state.Topics.Keys.Append(SettingsPlan.Cluster)
                   from setting in _state.SettingsOf(subject)!
                   where (subject != SettingsPlan.Cluster || TopicRule.IsKey(setting.Key)) && Owns(On(Subject.OfSetting(subject, setting.Key), setting.Key))
                   select new OwnedSetting(subject, setting.Key, Before: null, setting.Value, Replaced: null),
            ],
            [
                .. from entity in _state.Quotas
                   from quota in entity.Value
                   where Owns(On(Subject.Quota(entity.Key), quota.Key))
                   select new OwnedSetting(entity.Key, quota.Key, Before: null, quota.Value, Replaced: null),
            ],
            [.. from acl in _state.Acls ?? [] let claim = On(Subject.Acl(acl)) where (isOwn(claim) || IsInPrefix(acl)) && !isOfOthers(claim) select acl],
            [.. _state.Users.Keys.Where(user => Owns(On(Subject.User(user))))]);
    }

    /// <summary>The changes of the cluster-wide settings that give the owners these claims. Null deletes a key.</summary>
    public Dictionary<string, string?> ChangesFor(IEnumerable<(string Owner, IEnumerable<ulong> Claims)> owners)
    {
        Dictionary<string, string?> changes = [];
        foreach (var (owner, claims) in owners)
        {
            string prefix = $"{KeyPrefix}{owner}.";
            string[] keys = [.. claims.Distinct().Order().Chunk(HashesPerKey).Select(some => prefix + Encode(some))];
            string[] stored = [.. _state.Settings.Keys.Where(key => key.StartsWith(prefix, StringComparison.Ordinal) && key.LastIndexOf('.') < prefix.Length)];
            foreach (string key in keys.Except(stored).Concat(stored.Except(keys)))
            {
                changes[key] = keys.Contains(key) ? "true" : null;
            }
        }

        return changes;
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
