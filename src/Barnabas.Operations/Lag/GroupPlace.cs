using Barnabas.Client;
using Barnabas.Protocol.History;

namespace Barnabas.Operations.Lag;

/// <summary>A partition in which records wait for a group.</summary>
/// <param name="Group">The group's id.</param>
/// <param name="Partition">The partition.</param>
/// <param name="Leader">The broker that has reported its offsets.</param>
/// <param name="Offset">Where the group reads next.</param>
/// <param name="Lag">More than 0.</param>
internal sealed record GroupPlace(string Group, TopicPartition Partition, int Leader, long Offset, long Lag)
{
    /// <summary>Null if there is no offset that could stand still. The member may then have begun at the end.</summary>
    public long? Committed { get; init; }

    /// <summary>Whether the group has had members, and has none now.</summary>
    public bool HasStopped { get; init; }

    /// <summary>Null unless the position has a known lag.</summary>
    public static GroupPlace? Of(string group, TopicPartition partition, int leader, GroupPosition position, bool hasStopped) =>
        position is { Lag: > 0 and long lag, Log.End: { } end } && leader >= 0
            ? new GroupPlace(group, partition, leader, end - lag, lag) { Committed = position.Committed, HasStopped = hasStopped }
            : null;
}
