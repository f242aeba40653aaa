using Barnabas.Raft.Consensus;

namespace Barnabas.ZooKeeper.Ensemble;

/// <summary>
/// Asks the leader of an epoch to append commands, and tells it which sessions are alive. Without either, it checks that the leader is alive.
/// </summary>
internal sealed record Proposal(int Epoch, IReadOnlyList<byte[]> Records, IReadOnlyList<long> Sessions) : QuorumRequest(Epoch);
