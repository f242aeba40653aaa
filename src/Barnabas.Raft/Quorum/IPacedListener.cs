namespace Barnabas.Raft.Quorum;

/// <summary>A listener that queues committed batches for another thread. While its queue is full, they wait in the log.</summary>
internal interface IPacedListener : IQuorumListener
{
    bool IsFull { get; }

    /// <summary>Runs an action on the quorum's loop once everything queued so far has been taken.</summary>
    void WhenDrained(Action resume);
}
