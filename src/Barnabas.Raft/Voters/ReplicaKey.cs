using Barnabas.Protocol.Wire;

namespace Barnabas.Raft.Voters;

/// <summary>
/// A copy of the metadata log: the node, and the id of the directory that holds it. A node that lost its disk comes back with a new directory id, and must not
/// be mistaken for the voter that it was. The directory is <see cref="Guid.Empty"/> if it is not known.
/// </summary>
/// <remarks>A class, like the other small values of the quorum: collections of a struct are compiled at run time, which every start would pay for.</remarks>
internal sealed record ReplicaKey(int Id, Guid DirectoryId) : IComparable<ReplicaKey>
{
    /// <summary>A leader serves the fetches of this key, but does not take them for a node's progress.</summary>
    public static ReplicaKey Nobody { get; } = new(-1, Guid.Empty);

    /// <summary>Whether both keys may be the same replica. An unknown directory id matches any.</summary>
    public bool Matches(ReplicaKey other) =>
        Id == other.Id && (DirectoryId == other.DirectoryId || DirectoryId == Guid.Empty || other.DirectoryId == Guid.Empty);

    public int CompareTo(ReplicaKey? other) => other is null ? 1 : Id != other.Id ? Id.CompareTo(other.Id) : DirectoryId.CompareTo(other.DirectoryId);

    public override string ToString() => DirectoryId == Guid.Empty ? $"{Id}" : $"{Id}-{KafkaUuid.ToText(DirectoryId)}";
}
