using Barnabas.Raft.Log;
using Barnabas.Raft.Snapshots;

namespace Barnabas.Raft.Quorum;

/// <summary>The state machine's side of the quorum. The quorum's loop calls it in log order.</summary>
internal interface IQuorumListener
{
    /// <summary>The snapshot replaces everything known so far.</summary>
    void OnSnapshot(Snapshot snapshot);

    /// <summary>A committed batch was read, other than those that this node appended in its current term as leader.</summary>
    void OnCommitted(QuorumBatch batch);

    /// <summary>Every record below the offset is committed, including those that this node appended as leader.</summary>
    void OnHighWatermark(long offset);

    void OnLeaderChange(LeaderAndEpoch leader);
}
