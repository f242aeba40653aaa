namespace Barnabas.Raft.Quorum;

/// <summary>The replicated metadata log as a state machine sees it: the leader appends, and every node is notified of commits.</summary>
internal interface IQuorum : IDisposable
{
    LeaderAndEpoch Leader { get; }

    /// <summary>The offset that the leader's next record will get.</summary>
    long NextOffset { get; }

    /// <summary>Starts the quorum. The listener receives what is on disk, then learns who leads.</summary>
    void Start(IQuorumListener listener);

    /// <summary>
    /// Appends records as one batch, which is committed as a whole or not at all. It is committed once the high watermark has passed it.
    /// </summary>
    /// <returns>The offset of the last record.</returns>
    /// <exception cref="RaftStorageException">Nothing was appended.</exception>
    long Append(IReadOnlyList<ReadOnlyMemory<byte>> records);

    /// <summary>Asks for everything appended so far to be committed soon. Several appends can share the cost of one flush.</summary>
    void Flush();

    /// <summary>Writes the snapshot of the state after <paramref name="lastOffset"/>. Thread-safe; may be slow.</summary>
    /// <returns>The id to pass to <see cref="CompleteSnapshot"/> on the loop.</returns>
    OffsetAndEpoch WriteSnapshot(long lastOffset, int lastEpoch, long lastTimestamp, IEnumerable<ReadOnlyMemory<byte>> records);

    /// <summary>Puts a written snapshot into effect and deletes whatever it replaces.</summary>
    void CompleteSnapshot(OffsetAndEpoch id);

    /// <summary>Deletes everything beyond retention. Call it periodically.</summary>
    void Clean();

    /// <summary>Thread-safe.</summary>
    QuorumDescription Describe();
}
