namespace Barnabas.Simulation.Nodes.Queues;

/// <summary>The ways in which a share group can break its promises.</summary>
internal enum QueueAnomaly
{
    /// <summary>A leader delivered a record, or let a member settle it, while another delivery still had its lock.</summary>
    TwoHolders,

    /// <summary>A record was delivered after its accept or reject had been confirmed.</summary>
    Returned,

    /// <summary>The start offset passed a record that was neither accepted, rejected nor at a limit that the group has set.</summary>
    Skipped,

    /// <summary>A delivery count is above the limit, or above the number of deliveries so far.</summary>
    WrongCount,

    /// <summary>A fetch in <c>record_limit</c> mode acquired more than MaxRecords.</summary>
    TooManyRecords,

    /// <summary>A group with <c>read_committed</c> received a record of an aborted or open transaction.</summary>
    AbortedDelivery,

    /// <summary>A rejected or exhausted record is not in the dead-letter topic.</summary>
    MissingDeadLetter,

    /// <summary>A dead letter belongs to a record that was neither rejected nor exhausted, or has another record's value.</summary>
    WrongDeadLetter,

    /// <summary>The lag does not reach 0 although nothing fails any more.</summary>
    StuckLag,

    /// <summary>A member has no partition although nothing fails any more.</summary>
    IdleMember,

    /// <summary>A valid request got an error that no client can recover from.</summary>
    UnexpectedError,

    /// <summary>A record was neither accepted nor dead-lettered, and no broker has reported that.</summary>
    SilentDrop,
}
