namespace Barnabas.Raft.Voters;

/// <summary>The voter change in one batch's control records. A part that they do not change is null. Immutable.</summary>
internal sealed record VoterChange(short? KRaftVersion, VoterSet? Voters);
