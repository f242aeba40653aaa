namespace Barnabas.Simulation.Nodes.Transactions;

/// <summary>Bugs that can be built into the brokers, to see that the simulation notices them.</summary>
internal enum Mistake
{
    None,

    /// <summary>Fetch responses do not list aborted transactions.</summary>
    ForgetsAborted,

    /// <summary>Commit markers from other brokers are written as aborts.</summary>
    FlipsMarkers,

    /// <summary>Commits are acknowledged, but recorded as aborts.</summary>
    AbortsCommits,

    /// <summary>Markers from other brokers are written again a little later.</summary>
    RepeatsMarkers,

    /// <summary>Markers from other brokers are acknowledged, but not written.</summary>
    DropsMarkers,

    /// <summary>EndTxn ends the producer's current transaction, whatever epoch it names.</summary>
    IgnoresEpochOfEnd,

    /// <summary>OffsetFetch does not wait for pending offsets.</summary>
    IgnoresRequireStable,

    /// <summary>TxnOffsetCommit does not check whether the member still has the partition.</summary>
    IgnoresEpochOfMember,

    /// <summary>Leaders take the records of old clients without asking the coordinator.</summary>
    SkipsVerification,

    /// <summary>Records are not flushed, and all machines lose their power.</summary>
    SkipsFlushes,
}
