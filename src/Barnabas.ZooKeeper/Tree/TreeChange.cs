using Barnabas.ZooKeeper.Wire;

namespace Barnabas.ZooKeeper.Tree;

/// <summary>A change that fires watches. Only clients who may read the znode are notified.</summary>
internal readonly record struct TreeChange(EventType Type, string Path, IReadOnlyList<Acl> Acls);
