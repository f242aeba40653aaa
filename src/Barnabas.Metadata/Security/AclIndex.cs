using System.Collections.Immutable;
using Barnabas.Protocol.MetadataRecords;

namespace Barnabas.Metadata.Security;

/// <summary>The ACLs of an image, arranged for lookups. Immutable; each change shares the rest with the index before it.</summary>
internal sealed class AclIndex
{
    /// <summary>Indexed by resource type number.</summary>
    private readonly ImmutableArray<AclTree> _trees;

    private readonly ImmutableDictionary<string, PrincipalAcls> _principals;

    private AclIndex(ImmutableArray<AclTree> trees, ImmutableDictionary<string, PrincipalAcls> principals) =>
        (_trees, _principals) = (trees, principals);

    public static AclIndex Empty { get; } = new(
        [.. Enumerable.Repeat(AclTree.Empty, (int)ResourceType.User + 1)], ImmutableDictionary<string, PrincipalAcls>.Empty);

    public AclTree Of(ResourceType type) => _trees[(int)type];

    public bool Contains(AclBinding binding) =>
        Enum.IsDefined(binding.Type) && Of(binding.Type).Find(binding.Name, binding.PatternType).Of(binding.Principal).Any(acl => AclBinding.Of(acl) == binding);

    /// <summary>Returns the ACLs of a principal that allow writing to topics.</summary>
    public ImmutableHashSet<AccessControlEntryRecord> TopicWritesOf(string principal) => Of(principal).TopicWrites;

    /// <summary>Returns the ACLs that name exactly this principal.</summary>
    public IEnumerable<AccessControlEntryRecord> Naming(string principal) => Of(principal).TopicWrites.Concat(Of(principal).Others);

    /// <summary>Returns the ACLs of all resource types whose pattern matches a name.</summary>
    public List<AccessControlEntryRecord> ApplyingTo(string name)
    {
        List<AccessControlEntryRecord> acls = [];
        foreach (AclTree tree in _trees)
        {
            acls.AddRange(tree.Find(name, Acl.Literal).All);
            acls.AddRange(name == Acl.Wildcard ? [] : tree.Find(Acl.Wildcard, Acl.Literal).All);
            for (AclTree? node = tree; node is not null; node = node.Towards(name))
            {
                acls.AddRange(node.Prefixed.All);
            }
        }

        return acls;
    }

    public AclIndex With(AccessControlEntryRecord acl) => Change(acl, adds: true);

    public AclIndex Without(AccessControlEntryRecord acl) => Change(acl, adds: false);

    private PrincipalAcls Of(string principal) => _principals.GetValueOrDefault(principal) ?? PrincipalAcls.None;

    private AclIndex Change(AccessControlEntryRecord acl, bool adds)
    {
        PrincipalAcls own = Of(acl.Principal).Change(acl, adds);
        var principals = own.IsEmpty ? _principals.Remove(acl.Principal) : _principals.SetItem(acl.Principal, own);
        var type = (ResourceType)acl.ResourceType;
        if (!Enum.IsDefined(type))
        {
            // A newer controller wrote this ACL for a resource type that this node does not know.
            return new(_trees, principals);
        }

        PatternAcls before = Of(type).Find(acl.ResourceName, acl.PatternType);
        return new(_trees.SetItem((int)type, Of(type).With(acl.ResourceName, acl.PatternType, adds ? before.With(acl) : before.Without(acl))), principals);
    }

    private sealed record PrincipalAcls(
        ImmutableHashSet<AccessControlEntryRecord> TopicWrites, ImmutableHashSet<AccessControlEntryRecord> Others)
    {
        public static PrincipalAcls None { get; } = new([], []);

        public bool IsEmpty => TopicWrites.IsEmpty && Others.IsEmpty;

        public PrincipalAcls Change(AccessControlEntryRecord acl, bool adds) =>
            acl is { ResourceType: (sbyte)ResourceType.Topic, PermissionType: Acl.Allow, Operation: Acl.Write or Acl.AllOperations }
                ? this with { TopicWrites = adds ? TopicWrites.Add(acl) : TopicWrites.Remove(acl) }
                : this with { Others = adds ? Others.Add(acl) : Others.Remove(acl) };
    }
}
