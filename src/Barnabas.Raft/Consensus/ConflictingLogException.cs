namespace Barnabas.Raft.Consensus;

/// <summary>
/// The leader does not continue this node's log, which happens only if most voters have lost their disks or have returned from older
/// copies. The log may be the last copy, so the node must not go on with it.
/// </summary>
internal sealed class ConflictingLogException(string message) : InvalidOperationException(message)
{
    /// <summary>Whether both logs have a record in common, so that the leader's history is this node's after a rollback.</summary>
    public required bool HasSameBeginning { get; init; }
}
