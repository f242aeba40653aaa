namespace Barnabas.Broker.Sharing.DeadLetters;

/// <summary>The result of an attempt to write a range of dead letters. If the group no longer names a topic, the whole range counts as done.</summary>
/// <param name="NextOffset">The records of the range below this offset are done, and can be archived.</param>
/// <param name="Failure">Null if the whole range is done. Otherwise the cause and its remedy, for an operator.</param>
internal readonly record struct DeadLetterOutcome(long NextOffset, string? Failure)
{
    /// <summary>How many records at the end of the range have no dead letter, because the group names no topic.</summary>
    public long Dropped { get; init; }
}
