namespace Barnabas.Coordination.Groups.Classic;

/// <summary>The states of a classic group, named as in <c>ListGroups</c> and <c>DescribeGroups</c>.</summary>
internal enum ClassicGroupState
{
    /// <summary>The group has no members but may have offsets.</summary>
    Empty,

    /// <summary>Members are joining or are expected to rejoin.</summary>
    PreparingRebalance,

    /// <summary>All members have joined and wait for the leader's assignment.</summary>
    CompletingRebalance,

    /// <summary>All members have their assignments.</summary>
    Stable,

    /// <summary>The shard was unloaded.</summary>
    Dead,
}
