using Barnabas.Protocol.RaftRecords;

namespace Barnabas.Raft.Quorum;

/// <summary>
/// What the control records say about the voters: kraft.version and, from version 1 on, the voter set (KIP-853). With version 0,
/// <c>controller.quorum.voters</c> configures them. Immutable.
/// </summary>
internal sealed record VoterSetState(short KRaftVersion, VotersRecord? Voters)
{
    public static VoterSetState Static { get; } = new(0, null);

    public bool IsDynamic => KRaftVersion > 0;
}
