using System.Collections.Immutable;
using Barnabas.ZooKeeper.Wire;

namespace Barnabas.ZooKeeper.Tree;

/// <summary>One node of the tree. Immutable, so a snapshot or the rollback of a multi only has to keep references.</summary>
internal sealed record Znode(byte[]? Data, IReadOnlyList<Acl> Acls, long Czxid, long Ctime)
{
    /// <summary>The <see cref="TtlMs"/> of a container.</summary>
    public const long Container = -1;

    public const long MaxTtlMs = (1L << 40) - 1;

    private static readonly ImmutableSortedSet<string> NoChildren = ImmutableSortedSet.Create<string>(StringComparer.Ordinal);

    public long Mzxid { get; init; } = Czxid;

    public long Mtime { get; init; } = Ctime;

    public long Pzxid { get; init; } = Czxid;

    public int Version { get; init; }

    public int Aversion { get; init; }

    /// <summary>How many children were ever created, which is the number of the next sequential one.</summary>
    public int Creations { get; init; }

    /// <summary>The session of an ephemeral znode, else 0.</summary>
    public long Owner { get; init; }

    /// <summary>0 unless the server deletes the znode when it is unused.</summary>
    public long TtlMs { get; init; }

    /// <summary>Not stored, because the paths imply them.</summary>
    public ImmutableSortedSet<string> Children { get; init; } = NoChildren;

    public Stat Stat => new(Czxid, Mzxid, Ctime, Mtime, Version, (2 * Creations) - Children.Count, Aversion, Owner, Data?.Length ?? 0, Children.Count, Pzxid);

    public bool IsUnused(long now) => Children.IsEmpty && (TtlMs == Container ? Creations > 0 : TtlMs > 0 && now - Mtime > TtlMs);

    /// <summary>Reads the numbers of a znode, which our snapshots have in the same order as Apache ZooKeeper's.</summary>
    public static Znode Read(byte[]? data, IReadOnlyList<Acl> acls, JuteReader from) => new(data, acls, from.Long(), 0)
    {
        Mzxid = from.Long(),
        Ctime = from.Long(),
        Mtime = from.Long(),
        Version = from.Int(),
        Creations = from.Int(),
        Aversion = from.Int(),
        Owner = from.Long(),
        Pzxid = from.Long(),
    };

    public static Znode Read(JuteReader from) => Read(from.Bytes(), Acl.ReadList(from), from) with { TtlMs = from.Long() };

    public JuteWriter Write(JuteWriter to) => to.Bytes(Data).List(Acls, Acl.Write)
        .Long(Czxid).Long(Mzxid).Long(Ctime).Long(Mtime).Int(Version).Int(Creations).Int(Aversion).Long(Owner).Long(Pzxid).Long(TtlMs);
}
