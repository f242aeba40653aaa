using Barnabas.Metadata.Images;
using Barnabas.Raft.Quorum;

namespace Barnabas.Broker.Monitoring;

/// <summary>Whether a node has caught up since its start, so that the next one may stop. Returns null if so. Pure.</summary>
internal static class CatchUp
{
    public static string? OfQuorum(QuorumDescription quorum, bool isController, int minVoters)
    {
        if (isController && !quorum.IsCurrentVoter)
        {
            return "the controller is not yet a voter that has all committed metadata";
        }

        return quorum.CommittedVoters < minVoters ? $"the quorum does not have {minVoters} voters yet" : null;
    }

    /// <summary>A partition without a leader cannot be copied, and none depends on a replica that is being added.</summary>
    public static string? OfReplicas(IEnumerable<PartitionRegistration> partitions, int id)
    {
        int behind = partitions.Count(partition => partition.Leader != PartitionRegistration.NoLeader
            && partition.Replicas.Contains(id)
            && !partition.Isr.Contains(id)
            && !partition.AddingReplicas.Contains(id));

        // The page needs no login, so it names no topic.
        return behind > 0 ? $"the broker is not yet in sync for {behind} of its partitions" : null;
    }
}
