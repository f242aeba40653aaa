namespace Barnabas.Broker.Sharing.DeadLetters;

/// <summary>Writes the records that a share group has given up on to the group's dead-letter topic (KIP-1191). Thread-safe, and no call blocks.</summary>
internal interface IDeadLetterWriter
{
    /// <summary>
    /// Makes one attempt, of limited duration, on the leader of the source partition. The task never faults. Retrying is up to the caller, which keeps the
    /// records from <see cref="DeadLetterOutcome.NextOffset"/> on in the state Archiving.
    /// </summary>
    Task<DeadLetterOutcome> WriteAsync(DeadLetterRange range);
}
