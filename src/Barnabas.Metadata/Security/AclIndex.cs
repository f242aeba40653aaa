using System.Collections.Immutable;
using Barnabas.Protocol.MetadataRecords;

namespace Barnabas.Metadata.Security;

/// <summary>The ACLs of an image, arranged for lookups. Immutable; each change shares the rest with the index before it.</summary>
internal sealed class AclIndex
{
    /// <summary>Indexed by resource type number.</summary>
    private readonly ImmutableArray<AclTree> _trees;

    private readonly ImmutableDictionary<string, ImmutableHashSet<AccessControlEntryRecord>> _topicWrites;

    private AclIndex(ImmutableArray<AclTree> trees, ImmutableDictionary<string, ImmutableHashSet<AccessControlEntryRecord>> topicWrites) =>
        (_trees, _topicWrites) = (trees, topicWrites);

    public static AclIndex Empty { get; } = new(
        [.. Enumerable.Repeat(AclTree.Empty, (int)ResourceType.User + 1)], ImmutableDictionary<string, ImmutableHashSet<AccessControlEntryRecord>>.Empty);

    public AclTree Of(ResourceType type) => _trees[(int)type];

    public bool Contains(AclBinding binding) =>
        Enum.IsDefined(binding.Type) && Of(binding.Type).Find(binding.Name, binding.PatternType).Of(binding.Principal).Any(acl => AclBinding.Of(acl) == binding);

    /// <summary>Returns the ACLs of a principal that allow writing to topics.</summary>
    public ImmutableHashSet<AccessControlEntryRecord> TopicWritesOf(string principal) => _topicWrites.GetValueOrDefault(principal) ?? [];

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

    private AclIndex Change(AccessControlEntryRecord acl, bool adds)
    {
        var type = (ResourceType)acl.ResourceType;
        if (!Enum.IsDefined(type))
        {
            // A newer controller wrote this ACL for a resource type that this node does not know.
            return this;
        }

        var topicWrites = _topicWrites;
        if (type == ResourceType.Topic && acl is { PermissionType: Acl.Allow, Operation: Acl.Write or Acl.AllOperations })
        {
            var writes = adds ? TopicWritesOf(acl.Principal).Add(acl) : TopicWritesOf(acl.Principal).Remove(acl);
            topicWrites = writes.IsEmpty ? topicWrites.Remove(acl.Principal) : topicWrites.SetItem(acl.Principal, writes);
        }

        PatternAcls before = Of(type).Find(acl.ResourceName, acl.PatternType);
        return new(_trees.SetItem((int)type, Of(type).With(acl.ResourceName, acl.PatternType, adds ? before.With(acl) : before.Without(acl))), topicWrites);
    }
}
