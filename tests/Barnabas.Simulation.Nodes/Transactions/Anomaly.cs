namespace Barnabas.Simulation.Nodes.Transactions;

/// <summary>The ways in which transactions can break their promises.</summary>
internal enum Anomaly
{
    /// <summary>A reader got a record or an offset of a transaction that was aborted or still open.</summary>
    AbortedRead,

    /// <summary>Readers got one part of a transaction, but not the rest.</summary>
    TornTransaction,

    /// <summary>A commit was acknowledged, but readers got nothing of it.</summary>
    LostCommit,

    /// <summary>A record is in the log twice.</summary>
    Duplicate,

    /// <summary>A repeated marker landed in the middle of a later transaction.</summary>
    DoubledMarker,

    /// <summary>A transaction got no marker of its own in a partition.</summary>
    StuckStableOffset,

    /// <summary>A transaction was committed although its producer never asked for that.</summary>
    LateEnd,

    /// <summary>A group's offset is older than that of an acknowledged commit.</summary>
    StaleOffset,

    /// <summary>A member has committed an offset for a partition that it had lost to another.</summary>
    OverwrittenOffset,

    /// <summary>Two members of a group got the same partition in the same epoch.</summary>
    SharedPartition,

    /// <summary>A group does not give each partition to one member although nothing fails any more.</summary>
    StuckGroup,

    /// <summary>A producer got an error that its protocol version does not have there.</summary>
    UnexpectedError,

    /// <summary>A producer cannot commit although nothing fails any more.</summary>
    NoProgress,
}
