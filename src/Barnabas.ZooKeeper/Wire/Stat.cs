namespace Barnabas.ZooKeeper.Wire;

/// <summary>The metadata of a znode, under ZooKeeper's names.</summary>
/// <param name="Czxid">The transaction that created the znode.</param>
/// <param name="Mzxid">The transaction that last wrote its data.</param>
/// <param name="Ctime">When it was created, in Unix milliseconds.</param>
/// <param name="Mtime">When its data was last written.</param>
/// <param name="Version">Counts the writes of its data.</param>
/// <param name="Cversion">Counts the creations and deletions of its children.</param>
/// <param name="Aversion">Counts the changes of its ACL.</param>
/// <param name="EphemeralOwner">The session that owns the ephemeral znode, or 0.</param>
/// <param name="DataLength">In bytes.</param>
/// <param name="NumChildren">Counts direct children.</param>
/// <param name="Pzxid">The transaction that last created or deleted a child.</param>
internal readonly record struct Stat(
    long Czxid, long Mzxid, long Ctime, long Mtime, int Version, int Cversion, int Aversion, long EphemeralOwner, int DataLength, int NumChildren, long Pzxid)
{
    public static Stat Read(JuteReader from) =>
        new(from.Long(), from.Long(), from.Long(), from.Long(), from.Int(), from.Int(), from.Int(), from.Long(), from.Int(), from.Int(), from.Long());

    public JuteWriter Write(JuteWriter to) => to
        .Long(Czxid).Long(Mzxid).Long(Ctime).Long(Mtime).Int(Version).Int(Cversion).Int(Aversion).Long(EphemeralOwner).Int(DataLength).Int(NumChildren).Long(Pzxid);
}
