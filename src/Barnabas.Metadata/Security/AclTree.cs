using System.Collections.Immutable;

namespace Barnabas.Metadata.Security;

/// <summary>
/// The ACLs of one resource type in a radix tree of their names. One walk along a name passes every prefix that applies to it, so the cost of a lookup depends
/// only on the length of the name, however many ACLs there are. Immutable; a change copies only the path to its node.
/// </summary>
/// <param name="Name">The name of this node, with which all names below it begin.</param>
internal sealed record AclTree(string Name)
{
    public static AclTree Empty { get; } = new("");

    public PatternAcls Literal { get; private init; }

    public PatternAcls Prefixed { get; private init; }

    /// <summary>For each child, the character that follows <see cref="Name"/> in its name.</summary>
    private string Keys { get; init; } = "";

    private ImmutableArray<AclTree> Children { get; init; } = [];

    /// <summary>Returns the child whose name is a prefix of <paramref name="name"/>, which must start with this node's name.</summary>
    public AclTree? Towards(string name) =>
        name.Length > Name.Length && Keys.IndexOf(name[Name.Length]) is >= 0 and int index && name.StartsWith(Children[index].Name, StringComparison.Ordinal)
            ? Children[index]
            : null;

    /// <summary>Returns the ACLs with exactly this pattern.</summary>
    public PatternAcls Find(string name, sbyte patternType)
    {
        AclTree? node = this;
        while (node is not null && node.Name.Length < name.Length)
        {
            node = node.Towards(name);
        }

        return node is null ? default : patternType == Acl.Prefixed ? node.Prefixed : node.Literal;
    }

    /// <summary>Replaces the ACLs of a pattern.</summary>
    public AclTree With(string name, sbyte patternType, PatternAcls acls)
    {
        Stack<AclTree> path = [];
        AclTree node = this;
        while (node.Name.Length < name.Length)
        {
            path.Push(node);
            node = node.Towards(name) ?? node.NewChildTowards(name);
        }

        node = patternType == Acl.Prefixed ? node with { Prefixed = acls } : node with { Literal = acls };
        while (path.TryPop(out AclTree? parent))
        {
            node = parent.WithChild(node);
        }

        return node;
    }

    /// <summary>Creates a leaf, or a fork where the name diverges from that of an existing child.</summary>
    private AclTree NewChildTowards(string name) => Keys.IndexOf(name[Name.Length]) is >= 0 and int index
        ? new AclTree(name[..name.AsSpan().CommonPrefixLength(Children[index].Name)]).WithChild(Children[index])
        : new(name);

    /// <summary>Adds or replaces a child. One without ACLs stays only if it is a fork.</summary>
    private AclTree WithChild(AclTree child)
    {
        char key = child.Name[Name.Length];
        AclTree? kept = child is { Literal.IsEmpty: true, Prefixed.IsEmpty: true, Children.Length: < 2 } ? child.Children.FirstOrDefault() : child;
        int index = Keys.IndexOf(key);
        if (kept is null)
        {
            return index < 0 ? this : this with { Keys = Keys.Remove(index, 1), Children = Children.RemoveAt(index) };
        }

        return index < 0 ? this with { Keys = Keys + key, Children = Children.Add(kept) } : this with { Children = Children.SetItem(index, kept) };
    }
}
