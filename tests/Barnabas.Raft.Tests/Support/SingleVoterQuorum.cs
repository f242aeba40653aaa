using Barnabas.Raft.Log;
using Barnabas.Raft.Quorum;
using Barnabas.Raft.Voters;
using Barnabas.Threading;

namespace Barnabas.Raft.Tests.Support;

/// <summary>A quorum with this node as its only voter: each start begins a new epoch with this node as leader, and a flushed record is committed. Owned by one loop.</summary>
internal sealed class SingleVoterQuorum : IQuorum
{
    private readonly ReplicatedQuorum _quorum;

    /// <summary>The quorum takes ownership of the log.</summary>
    public SingleVoterQuorum(int nodeId, Guid directoryId, MetadataLog log, MetadataLogOptions options)
    {
        Voter self = new(new(nodeId, directoryId)) { MaxKRaftVersion = Voter.HighestKRaftVersion };
        // Only timeouts and other nodes post work, and the only voter waits for neither.
        _quorum = new(new() { Node = new(self), Voters = [nodeId], Threads = Threads.System, Network = null, Random = new(nodeId) }, log, options, post: static _ => { });
    }

    public LeaderAndEpoch Leader => _quorum.Leader;

    public long NextOffset => _quorum.NextOffset;

    /// <exception cref="RaftStorageException">The log or the quorum state cannot be read, or belongs to a quorum with several voters.</exception>
    public void Start(IQuorumListener listener) => _quorum.Start(listener);

    public long Append(IReadOnlyList<ReadOnlyMemory<byte>> records) => _quorum.Append(records);

    public void Flush() => _quorum.Flush();

    public OffsetAndEpoch WriteSnapshot(long lastOffset, int lastEpoch, long lastTimestamp, IEnumerable<ReadOnlyMemory<byte>> records) =>
        _quorum.WriteSnapshot(lastOffset, lastEpoch, lastTimestamp, records);

    public void CompleteSnapshot(OffsetAndEpoch id) => _quorum.CompleteSnapshot(id);

    public void Clean() => _quorum.Clean();

    public QuorumDescription Describe() => _quorum.Describe();

    public void Dispose() => _quorum.Dispose();
}
