using Barnabas.Raft.Voters;

namespace Barnabas.Raft.Consensus;

/// <summary>
/// The rules by which one node continues a quorum that has lost its majority (decision 45). It starts over from a snapshot
/// whose epoch and offset lie far beyond those of every other node. Pure.
/// </summary>
internal static class QuorumRecovery
{
    /// <summary>One election a second would take two months to cover half of this.</summary>
    private const int EpochGap = 10_000_000;

    /// <summary>Offsets serve as broker epochs, so those of the lost records must not be used again.</summary>
    private const long OffsetGap = 1_000_000_000;

    /// <param name="end">The end of the survivor's log.</param>
    /// <param name="electionEpoch">The last epoch that it knew of.</param>
    public static OffsetAndEpoch SnapshotAfter(OffsetAndEpoch end, int electionEpoch) =>
        new(end.Offset + OffsetGap, checked(Math.Max(end.Epoch, electionEpoch) + EpochGap));

    /// <summary>The log names the voter, so that no list in a configuration file can bring the others back.</summary>
    public static VoterState VotersOf(Voter survivor) => new(Voter.HighestKRaftVersion, new VoterSet([survivor]));

    /// <summary>Whether a recovery lies between two epochs.</summary>
    public static bool Separates(int known, int reported) => (long)reported - known >= EpochGap / 2;
}
