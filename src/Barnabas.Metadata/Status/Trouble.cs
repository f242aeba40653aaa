namespace Barnabas.Metadata.Status;

/// <summary>A partition that lacks a leader or replicas, with one reason for each broker concerned.</summary>
internal sealed record Trouble(string Topic, int Partition, bool IsInternal, PartitionState State, string[] Reasons);

internal enum PartitionState
{
    /// <summary>There is no leader, or the leader is gone and no controller can elect another one.</summary>
    Offline,

    /// <summary>The leader does not respond to this check. Clients may still reach it, or the controller is about to replace it.</summary>
    Unreachable,

    UnderReplicated,
}
