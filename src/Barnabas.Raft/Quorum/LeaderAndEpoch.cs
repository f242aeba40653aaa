namespace Barnabas.Raft.Quorum;

/// <summary>The quorum's leader, or -1 if it is not known, and the epoch.</summary>
internal readonly record struct LeaderAndEpoch(int LeaderId, int Epoch)
{
    public bool IsLeader(int nodeId) => LeaderId == nodeId;
}
