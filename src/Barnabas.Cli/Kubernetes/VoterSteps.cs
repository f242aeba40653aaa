using Barnabas.Client.Administration.Clusters;
using Barnabas.Tools.Balancing;

namespace Barnabas.Cli.Kubernetes;

/// <summary>Chooses the next change of the voters, towards those with an id below <c>controllers</c>. Pure.</summary>
internal static class VoterSteps
{
    /// <summary>A controller that an abandoned upgrade has removed. It does not join again before it restarts.</summary>
    public static QuorumReplica? ToAdd(QuorumDescription quorum, int controllers) => quorum.Observers.FirstOrDefault(
        node => node.Id < controllers && StopCheck.IsCurrent(quorum, node) && quorum.Voters.All(voter => voter.Id != node.Id));

    /// <summary>A removed controller whose pod has gone with its vote. Taking that away never costs the majority.</summary>
    public static QuorumReplica? Departed(QuorumDescription quorum, int controllers, PodStatus[] pods) => quorum.Voters.FirstOrDefault(
        voter => voter.Id >= controllers
            && !StopCheck.IsCurrent(quorum, voter)
            && pods.Any(pod => pod.Id == voter.Id && pod.HasData is null));

    /// <summary>
    /// Null if none is left, or while the voters that stay would have no majority. Those that are down go first, which
    /// keeps a majority at every step, and the leader goes last, which saves elections.
    /// </summary>
    public static QuorumReplica? ToRemove(QuorumDescription quorum, int controllers)
    {
        int current = quorum.Voters.Count(voter => voter.Id < controllers && StopCheck.IsCurrent(quorum, voter));
        var leaving = quorum.Voters.Where(voter => voter.Id >= controllers);
        return current * 2 > controllers ? leaving.MinBy(voter => (StopCheck.IsCurrent(quorum, voter), voter.Id == quorum.LeaderId)) : null;
    }
}
