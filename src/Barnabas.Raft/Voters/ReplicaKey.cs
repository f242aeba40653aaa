using Barnabas.Protocol.Wire;

namespace Barnabas.Raft.Voters;

/// <summary>
/// A copy of the metadata log: the node, and the id of the directory that holds it. A node that lost its disk comes back with a new directory id, and must not
/// be mistaken for the voter that it was. The directory is <see cref="Guid.Empty"/> if it is not known.
/// </summary>
internal readonly record struct ReplicaKey(int Id, Guid DirectoryId) : IComparable<ReplicaKey>
{
    /// <summary>Whether both keys may be the same replica. An unknown directory id matches any.</summary>
    public bool Matches(ReplicaKey other) =>
        Id == other.Id && (DirectoryId == other.DirectoryId || DirectoryId == Guid.Empty || other.DirectoryId == Guid.Empty);

    public int CompareTo(ReplicaKey other) => Id != other.Id ? Id.CompareTo(other.Id) : DirectoryId.CompareTo(other.DirectoryId);

    public override string ToString() => DirectoryId == Guid.Empty ? $"{Id}" : $"{Id}-{KafkaUuid.ToText(DirectoryId)}";
}
