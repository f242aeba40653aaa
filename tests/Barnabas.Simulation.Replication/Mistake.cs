namespace Barnabas.Simulation.Replication;

/// <summary>Deliberate mistakes. The simulator has to notice each of them, or it proves nothing.</summary>
internal enum Mistake
{
    None,

    /// <summary>Leaders answer acks=all as soon as they have the records themselves.</summary>
    AcknowledgeEarly,

    /// <summary>A leader counts on the smaller ISR while the controller has not agreed to it.</summary>
    CountSmallerIsr,

    /// <summary>Leaders add every replica to the ISR that they ask for, however little it has.</summary>
    JoinBelowHighWatermark,

    /// <summary>The controller accepts late copies of proposals, whatever epochs they name.</summary>
    TrustStaleEpoch,

    /// <summary>After a restart, everything in the log counts as committed.</summary>
    HighWatermarkFromLogEnd,

    /// <summary>Followers keep records that their leader does not have.</summary>
    ForgetToTruncate,

    /// <summary>The controller fences brokers, but leaves them in the ISR.</summary>
    KeepFencedInIsr,

    /// <summary>Brokers take every end for a clean one, also the loss of power.</summary>
    ForgetUncleanShutdown,

    /// <summary>Consumers get what is not committed yet.</summary>
    ServeUncommitted,

    /// <summary>Any replica may lead when no better one is there.</summary>
    ElectAnyReplica,

    /// <summary>Producers repeat a batch as if it were a new one.</summary>
    ForgetSequence,

    /// <summary>The controller takes the new replicas of a move for in sync at once.</summary>
    TrustNewReplicas,

    /// <summary>A follower that has led an epoch without records moves the start of the epoch before it when more records of that one arrive.</summary>
    MoveEpochStart,

    /// <summary>A process takes its broker epoch from the metadata, and goes on when another process has taken its id.</summary>
    BorrowBrokerEpoch,

    /// <summary>After a truncation, the transactions that were replayed count as undecided until the high watermark rises.</summary>
    ReopenTransactions,

    /// <summary>An append does not reach the fetch sessions of followers.</summary>
    MissWakeUp,

    /// <summary>A follower's session goes on vouching for a partition that has new records.</summary>
    KeepStaleFollower,

    /// <summary>Tombstones and markers expire by time alone, although a replica is away.</summary>
    ExpireWithoutReplicas,

    /// <summary>A leader trusts a sick follower again after a few seconds, without a probation.</summary>
    ForgetSickness,

    /// <summary>With flush.messages=1, a leader commits what its followers have flushed, although its own flush is still running.</summary>
    CommitBeforeFlush,

    /// <summary>A leader lets its followers fetch ahead of their flushes, and takes those fetches for confirmations.</summary>
    CountFetchedAsStored,
}
