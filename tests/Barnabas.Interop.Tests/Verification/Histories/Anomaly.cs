namespace Barnabas.Interop.Tests.Verification.Histories;

/// <summary>What a history can show. Most names are those of Jepsen's checker for Kafka. <see cref="Finding.IsAllowed"/> says which of them Kafka allows.</summary>
internal enum Anomaly
{
    /// <summary>Two values at one offset.</summary>
    InconsistentOffsets,

    /// <summary>One value at two offsets.</summary>
    Duplicate,

    /// <summary>A value that nobody sent to that partition.</summary>
    UnwrittenRead,

    /// <summary>A committed record that nobody read, although a later one was read.</summary>
    LostWrite,

    /// <summary>A committed record beyond the last one that was read.</summary>
    Unseen,

    /// <summary>Only a part of a transaction was read.</summary>
    TornTransaction,

    /// <summary>A record of an aborted transaction was read (G1a).</summary>
    AbortedRead,

    /// <summary>A transaction read its own record, which cannot have been committed yet.</summary>
    PrecommittedRead,

    /// <summary>Transactions read each other's records (G1c without write-write edges).</summary>
    ReadCycle,

    /// <summary>A consumer skipped a committed record between two operations.</summary>
    PollSkip,

    /// <summary>A consumer went back between two operations.</summary>
    NonmonotonicPoll,

    /// <summary>A consumer skipped a committed record within an operation.</summary>
    InternalPollSkip,

    /// <summary>A consumer went back within an operation.</summary>
    InternalNonmonotonicPoll,

    /// <summary>A producer's later record has an earlier offset.</summary>
    NonmonotonicSend,

    /// <summary>Another producer's record lies between two records of a transaction.</summary>
    InternalSendSkip,

    /// <summary>Each of several transactions wrote both before and after another of them (G0).</summary>
    WriteCycle,

    /// <summary>A transaction read the record of one that wrote after it (G1c with write-write edges).</summary>
    WriteReadCycle,

    /// <summary>A consumer went back or ahead when its group rebalanced.</summary>
    RebalanceJump,
}
