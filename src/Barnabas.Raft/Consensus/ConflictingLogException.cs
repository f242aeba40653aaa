using Barnabas.Raft.Quorum;

namespace Barnabas.Raft.Consensus;

/// <summary>
/// The other nodes have another history than the one that this node knows to be committed, because a majority has lost its
/// disks. The node must stop, since its log may be the last copy.
/// </summary>
internal sealed class ConflictingLogException(string message) : InvalidOperationException(message)
{
    public static ConflictingLogException OfAnotherHistory(LeaderAndEpoch leader, long committed) => new(
        $"Controller {leader.LeaderId}, which leads epoch {leader.Epoch}, lacks this node's metadata, "
        + $"although everything below offset {committed} was committed.");
}
