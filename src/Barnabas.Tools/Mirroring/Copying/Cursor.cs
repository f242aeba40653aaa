using Barnabas.Client.Copying;
using Barnabas.Tools.Mirroring.Clusters;

namespace Barnabas.Tools.Mirroring.Copying;

/// <summary>
/// The permission to copy a partition from one leader over one connection. A check grants it, and any error ends it. What
/// arrives for an ended cursor is ignored.
/// </summary>
internal sealed class Cursor(PartitionCopy copy, Leader leader, long connection, long offset)
{
    public PartitionCopy Copy => copy;

    public Leader Leader => leader;

    public long Connection => connection;

    /// <summary>Where to fetch next, which is ahead of an append in progress. Only the leader's lane uses it.</summary>
    public long Offset { get; set; } = offset;

    /// <summary>The lane's last turn in which the partition had records.</summary>
    public long LastTurn { get; set; }
}

/// <summary>
/// The time in which a partition has one leader, reached over one connection. The source can lose records only between two
/// terms. Compared by identity, because a leader without epochs may come back.
/// </summary>
internal sealed class SourceTerm(Leader leader, long connection)
{
    public Leader Leader => leader;

    public long Connection => connection;
}

/// <summary>Batches to append, and what the source said about its log when it sent them. Its receiver disposes of the batches.</summary>
internal sealed record CopyStep(Cursor Cursor, CopyBatches Batches, Moment Asked, long SourceStart, long SourceStableEnd, long SourceEnd)
{
    /// <summary>The sentence about a damaged batch that follows these; null if there is none.</summary>
    public string? Damage { get; init; }
}
