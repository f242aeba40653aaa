using Barnabas.Raft.Consensus;
using Barnabas.Raft.Quorum;

namespace Barnabas.Raft.Voters;

/// <summary>The voters at some point of the log. With <paramref name="KRaftVersion"/> 0 they are configured, from version 1 on the log names them. Immutable.</summary>
internal sealed record VoterState(short KRaftVersion, VoterSet Voters)
{
    public bool IsDynamic => KRaftVersion > 0;

    public VoterState After(VoterChange change) => new(change.KRaftVersion ?? KRaftVersion, change.Voters ?? Voters);

    /// <summary>Converts to the form that snapshots use.</summary>
    public VoterSetState ToRecords() => IsDynamic ? new VoterSetState(KRaftVersion, VoterRecords.Write(Voters)) : VoterSetState.Static;

    /// <summary>The other voter, if this node is one of exactly two.</summary>
    public int? PartnerOf(ReplicaKey self) =>
        Voters.Ids is [var first, var second] && Voters.Contains(self) ? (first == self.Id ? second : first) : null;

    /// <summary>Whether a node at this stage of a replacement may take part in elections.</summary>
    public bool Admits(Replacement stage) => stage == Replacement.None || (stage == Replacement.Joining && IsDynamic);
}
